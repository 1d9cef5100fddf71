import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

/// Runs trials on a pool of emulated hosts and watches the pool from outside.
final class VMDrill {
    let pool: VMPool
    let timing: Timing
    private let writes: WriteLogTail
    private let interrupt: Interrupt
    /// Seconds from power-on until the pool was healthy and ran its VMs; 0 until then.
    var formedAfter = 0.0

    init(_ plan: VMPlan, interrupt: Interrupt) throws(LabError) {
        pool = try VMPool(plan)
        writes = WriteLogTail(directory: plan.lab.directory)
        timing = VMDrill.timing(of: plan.lab.profile)
        self.interrupt = interrupt
    }

    private static func timing(of profile: String) -> Timing {
        switch profile {
        case "fast": Timing(.fast)
        case "conservative": Timing(.conservative)
        default: Timing(.standard)
        }
    }

    private var plan: LabPlan { pool.plan.lab }

    /// The factor for all timeouts.
    ///
    /// Hosts with steady clocks fall behind real time.
    private var timeout: Double { pool.plan.hasSteadyClocks ? 4 : 1 }

    /// The lab time at which a timeout that starts now expires.
    private func deadline(_ seconds: Double) -> Int64 { LabClock.now + Int64(seconds * timeout * 1e9) }

    func host(_ number: Int) -> VMHost { pool.hosts[number - 1] }

    // MARK: Pool state

    /// The status of a host's daemon, or nil if there is no recent one.
    func status(of host: VMHost) -> StatusReport? {
        let oldest = Int64(3 * timeout * 1e9)
        let isFresh = { (host.newestReport?.at ?? 0) > LabClock.now - oldest }
        guard pool.wait(seconds: 3 * timeout, until: isFresh), let report = host.newestReport else {
            return nil
        }
        return try? LabJSON.decode(StatusReport.self, from: report.line)
    }

    /// The end of the lease that the host's daemon last reported, on the host's boot clock.
    func lastLeaseEnd(of host: VMHost) -> Int64? {
        guard let line = host.lastReport else { return nil }
        return (try? LabJSON.decode(StatusReport.self, from: line))?.lease.untilNanoseconds
    }

    /// Why the pool is not healthy, or nil if it is.
    private func obstacle(vms: [String]) -> String? {
        for host in pool.hosts {
            guard let status = status(of: host) else { return "\(host.name) does not answer" }
            guard status.members == plan.hostNames, status.poolState == .active else {
                return "\(host.name) sees members \(status.members), pool \(status.poolState)"
            }
            guard status.fencing.isArmed, status.statefile.isLive, status.lease.leftMilliseconds ?? 0 > 0
            else {
                return "\(host.name) is not armed, has no statefile or no lease"
            }
        }
        _ = writes.more()
        let silent = vms.filter { (writes.newest[$0]?.landed ?? 0) < LabClock.now - LabClock.second }
        return silent.isEmpty ? nil : "not running: \(silent.joined(separator: ", "))"
    }

    /// Waits until every host is a member and every VM runs.
    ///
    /// Returns the remaining problem on timeout, otherwise nil.
    func obstacleAfterWaiting(seconds: Double, vms: [String]? = nil) throws(LabError) -> String? {
        let deadline = deadline(seconds)
        while let obstacle = obstacle(vms: vms ?? self.vms) {
            try interrupt.check()
            try checkPrograms()
            guard LabClock.now < deadline else { return obstacle }
            // An emulated kernel sometimes hangs in timer calibration, before any Holdfast program runs.
            for host in pool.hosts where host.hangsInBoot(longerThan: 90) { host.powerCycle() }
            pool.look(milliseconds: 300)
        }
        return nil
    }

    /// Fails at once if a host cannot load its programs.
    private func checkPrograms() throws(LabError) {
        for host in pool.hosts {
            guard let line = host.text(with: "ended with 127", since: 0) else { continue }
            let cause = host.text(with: "error while loading shared libraries", since: 0) ?? line
            throw LabError("\(host.name) cannot start its programs: \(cause)")
        }
    }

    /// Waits until every host is a member and every VM runs.
    func waitUntilWhole(seconds: Double, vms: [String]) throws(LabError) {
        guard let obstacle = try obstacleAfterWaiting(seconds: seconds, vms: vms) else { return }
        throw LabError("the pool is not healthy after \(Int(seconds)) s: \(obstacle)")
    }

    /// The VMs that the pool manages.
    var vms: [String] { plan.guests.map(\.name) }

    /// Whether every host starts its kernel and init script within the timeout.
    func boots(within seconds: Double) throws(LabError) -> Bool {
        try wait(seconds: seconds) {
            // Reset a host that hangs in timer calibration while others are up.
            if pool.hosts.contains(where: { $0.bootCount > 0 }) {
                for host in pool.hosts where host.hangsInBoot(longerThan: 40) { host.powerCycle() }
            }
            return pool.hosts.allSatisfy { $0.bootCount > 0 }
        }
    }

    /// Makes the pool and starts the VMs.
    func form() throws(LabError) {
        func line(_ words: [String]) -> String {
            "holdfast " + words.map { "'\($0)'" }.joined(separator: " ")
        }
        _ = try boots(within: 300)
        // A host drops commands until it has opened its serial line, which is after its boot mark.
        for host in pool.hosts {
            _ = try wait(seconds: 60) { pool.ask(host, "true", seconds: 2) != nil }
        }
        let created = try order(host(1), line(LabSetup(pool.plan, host: 1).create), seconds: 300)
        let token = try LabSetup.token(in: created)
        for host in pool.hosts.dropFirst() {
            try order(host, line(LabSetup(pool.plan, host: host.number).join(token: token)), seconds: 300)
        }
        try waitUntilWhole(seconds: 300, vms: [])
        for (index, guest) in plan.guests.enumerated() {
            let home = "lab\(index % plan.hostCount + 1)"
            let command =
                "holdfast vm register \(guest.name) --memory \(guest.memoryMebibytes)MiB --host \(home)"
                + " --ha-restart-priority \(guest.restartPriority) --by holdfast-lab"
                + " -- /lab/bin/holdfast-lab-guest {guest} /lab"
            guard let answer = pool.ask(host(1), command, seconds: 40 * timeout), answer.status == 0 else {
                throw LabError("\(guest.name) could not be registered")
            }
        }
        try waitUntilWhole(seconds: 180, vms: vms)
    }

    /// The host on which the VM last wrote.
    func writer(of vm: String) -> String? {
        _ = writes.more()
        return writes.newest[vm]?.path
    }

    /// Resets every host, so that the next trial can run after a failed one.
    func powerCycle() throws(LabError) {
        for host in pool.hosts { host.powerCycle() }
        try waitUntilWhole(seconds: 300, vms: vms)
    }

    // MARK: Actions for trials

    /// Runs a command that has to succeed, and returns its output.
    @discardableResult
    func order(_ host: VMHost, _ command: String, seconds: Double = 60) throws(LabError) -> String {
        guard let answer = pool.ask(host, command, seconds: seconds * timeout) else {
            throw LabError("\(host.name) does not answer")
        }
        guard answer.status == 0 else {
            throw LabError("\(host.name): '\(command)' ended with \(answer.status): \(answer.output)")
        }
        return answer.output
    }

    /// Asks the pool to fence a host.
    func fence(_ host: VMHost) throws(LabError) {
        try order(self.host(1), "holdfast host fence \(host.name) --yes --by holdfast-lab")
    }

    /// Polls until the condition holds; returns false on timeout.
    func wait(seconds: Double, until isSo: () throws(LabError) -> Bool) throws(LabError) -> Bool {
        let deadline = deadline(seconds)
        while try !isSo() {
            try interrupt.check()
            guard LabClock.now < deadline else { return false }
            pool.look()
        }
        return true
    }

    /// Starts a command in the background, because it may hang or kill the host's shell.
    func launch(_ host: VMHost, _ command: String) throws(LabError) {
        try order(host, "(sleep 0.5; echo 'LAB: begins' >/dev/console; \(command)) >/dev/null 2>&1 &")
    }

    /// When the command launched at `since` started, according to the host's console.
    func beginning(of host: VMHost, since: Int64) -> Int64 {
        host.line(with: "LAB: begins", since: since) ?? since
    }

    /// Waits until the host is reset.
    func waitForEnd(of host: VMHost, since: Int64, seconds: Double) throws(LabError)
        -> (how: VMHappening.End, at: Int64)?
    {
        var found: (how: VMHappening.End, at: Int64)?
        let deadline = deadline(seconds)
        while found == nil, LabClock.now < deadline {
            try interrupt.check()
            pool.look()
            found = host.end(since: since)
        }
        return found
    }

    /// Polls for the given time and returns the hosts that were reset.
    func watch(seconds: Double, since: Int64) throws(LabError) -> [String] {
        let deadline = LabClock.now + Int64(seconds * 1e9)
        while LabClock.now < deadline {
            try interrupt.check()
            pool.look()
        }
        return pool.hosts.filter { $0.end(since: since) != nil }.map(\.name)
    }
}
