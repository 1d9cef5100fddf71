import AdminProtocol
import LabPlatform
import LabWorld

/// A lab that is up, watched, and told step by step: what the demonstration and the storm are made of.
final class Drill {
    let session: LabSession
    let watch: PoolWatch
    let timeline: Timeline
    private let interrupt: Interrupt
    private let checker: Checker
    /// What went wrong so far; `BadEnd` tells which exit status follows.
    private(set) var failures: [String] = []
    /// The checker found a machine with two writers, or could not tell.
    private(set) var isInDoubt = false

    init(_ session: LabSession, interrupt: Interrupt, style: Timeline.Style) {
        self.session = session
        self.interrupt = interrupt
        watch = PoolWatch(session)
        checker = Checker(directory: session.plan.directory)
        timeline = Timeline(style: style)
    }

    var plan: LabPlan { session.plan }

    /// How long is waited for what has to come but has no promised time; a busy machine may need much of it.
    static let patienceSeconds = 300.0

    /// Looks, prints what is new, and rests a moment.
    func step() throws(LabError) {
        try interrupt.check()
        try watch.look()
        timeline.take(watch.takeNews())
        Poller.wait(for: 60)
    }

    /// Looks on until something is so; false when the time is over.
    func wait(seconds: Double, until isSo: () -> Bool) throws(LabError) -> Bool {
        let deadline = LabClock.now + Int64(seconds * 1e9)
        while true {
            try step()
            if isSo() { return true }
            if LabClock.now >= deadline { return false }
        }
    }

    /// Looks on for a while.
    func watch(seconds: Double) throws(LabError) {
        _ = try wait(seconds: seconds) { false }
    }

    /// Notes what has to be so.
    @discardableResult
    func expect(_ isSo: Bool, _ sentence: String, else problem: String = "") -> Bool {
        if isSo {
            timeline.note("✓", sentence)
        } else {
            let text = "NOT SO: \(sentence)" + (problem.isEmpty ? "" : " — \(problem)")
            timeline.note("✗", text)
            failures.append(text)
        }
        return isSo
    }

    /// Waits until the pool is whole again; what was missing is told when it does not get so in time.
    func waitUntilWhole(seconds: Double, vms: [GuestPlan]) throws(LabError) -> Bool {
        var calm: Int64?
        return try wait(seconds: seconds) {
            guard watch.obstacles(vms: vms).isEmpty else {
                calm = nil
                return false
            }
            // Whole twice in a row, half a second apart: not a moment between two views.
            if let since = calm { return LabClock.now - since > 500 * LabClock.millisecond }
            calm = LabClock.now
            return false
        }
    }

    /// Waits for the first view and puts the VMs under the pool's care.
    func form(home: [String: String]) throws(LabError) {
        timeline.told = [.decision, .master, .running]
        let isFormed = try waitUntilWhole(seconds: Drill.patienceSeconds, vms: [])
        guard isFormed else {
            throw LabError(
                "the pool did not form within \(Timeline.short(Drill.patienceSeconds)): "
                    + "\(watch.obstacles(vms: []).joined(separator: "; "))"
            )
        }
        for guest in plan.guests { try register(guest, host: home[guest.name]) }
        let isRunning = try waitUntilWhole(seconds: Drill.patienceSeconds, vms: plan.guests)
        guard isRunning else {
            throw LabError(
                "the VMs did not start: "
                    + "\(watch.obstacles(vms: plan.guests).joined(separator: "; "))"
            )
        }
        timeline.flush()
    }

    private func register(_ guest: GuestPlan, host: String?) throws(LabError) {
        var command = VMRegisterCommand(vm: guest.name, memoryMiB: guest.memoryMebibytes)
        switch plan.driver {
        case .process:
            command.command = [plan.binaries + "/holdfast-lab-guest", "{guest}", plan.directory + "/{host}"]
        case .libvirt: command.definition = plan.libvirtGuests.first { $0.name == guest.name }?.definition
        }
        command.host = host
        command.haRestartPriority = guest.restartPriority
        command.order = guest.order
        command.start = true
        command.by = "holdfast-lab"
        do {
            try request(command)
        } catch {
            // The answer to a request that was carried out may have been lost on a busy machine.
            let isKnown = try wait(seconds: 2) {
                watch.actingMaster?.vms?.vms.contains { $0.name == guest.name } ?? false
            }
            guard isKnown else { throw error }
        }
    }

    /// Asks the master's manager, and again until it has taken the request.
    func request<Command: AdminCommand>(_ command: Command) throws(LabError)
    where Command.Reply == RequestStatus {
        var last = "no master acts"
        for _ in 0..<60 {
            try step()
            guard let master = watch.actingMaster else { continue }
            do {
                var status = try master.ask(command)
                for _ in 0..<60 where status.state == .pending {
                    try step()
                    status = try master.ask(VMRequestCommand(id: status.id))
                }
                if status.state == .accepted { return }
                last = status.message
            } catch {
                last = "\(error)"
            }
            try watch(seconds: 0.3)
        }
        throw LabError("\(Command.name) was not carried out: \(last)")
    }

    /// Stops a machine and starts it on another host: there is no migration in a lab of processes.
    func move(_ vm: String, to host: String) throws(LabError) {
        guard watch.running[vm] != host else { return }
        var stop = VMStopCommand(vm: vm)
        stop.by = "holdfast-lab"
        try request(stop)
        _ = try wait(seconds: plan.guestSeconds + 20) {
            watch.actingMaster?.vms?.vms.first { $0.name == vm }?.state == "off"
        }
        var start = VMStartCommand(vm: vm)
        start.host = host
        start.by = "holdfast-lab"
        try request(start)
        guard try wait(seconds: plan.guestSeconds + 20, until: { watch.running[vm] == host }) else {
            throw LabError("\(vm) did not move to \(host) for the next scenario")
        }
    }

    /// Carries out `body` with the checker's word at the end, whatever ended it.
    ///
    /// An error says that something did not come in time, which may be tried again: it must not hide a
    /// machine that ran twice before it.
    func judged(_ body: () throws(LabError) -> Void) throws(LabError) {
        do {
            try body()
        } catch {
            if error.description == Interrupt.sentence { throw error }
            fail("\(error)")
        }
        guard !isInDoubt else { return }
        do {
            judge(try wholeReading(), says: false)
        } catch {
            isInDoubt = true
            fail("the checker gives no verdict: \(error)")
        }
    }

    /// The verdict of the checker, which reads what was written since it was asked last.
    func askChecker(says: Bool = true) -> CheckReport {
        let report = checker.report()
        judge(report, says: says)
        return report
    }

    /// The verdict after reading everything from the beginning, in a process of its own: the last word.
    private func wholeReading() throws(LabError) -> CheckReport {
        guard let program = FileTree.link("/proc/self/exe") else {
            throw LabError("cannot read /proc/self/exe")
        }
        let start = ProgramStart(program, ["check", "--json", "--directory", plan.directory])
        let (_, output) = try Processes.outcome(start)
        return try LabJSON.decode(CheckReport.self, from: output)
    }

    private func judge(_ report: CheckReport, says: Bool) {
        if report.isInDoubt { isInDoubt = true }
        if says {
            let runs = report.runs.count
            expect(
                report.isClean,
                "checker: \(report.writeCount) writes in \(runs) runs: never two writers",
                else: report.findings.map(\.sentence).joined(separator: "; ")
            )
        } else if !report.isClean, !plan.guests.isEmpty {
            failures += report.findings.map(\.sentence)
            if report.findings.isEmpty {
                failures.append("the checker had nothing to judge, or could not read its logs")
            }
        }
    }

    /// Something went wrong that `expect` does not tell.
    func fail(_ sentence: String) {
        timeline.note("✗", sentence)
        failures.append(sentence)
    }
}

/// Ctrl-C and SIGTERM: noticed between two steps, so that a lab is always taken down.
final class Interrupt {
    private let signals: Signals

    init() throws(LabError) {
        signals = try Signals()
    }

    func check() throws(LabError) {
        while let signal = signals.next() {
            if signal == .stop { throw LabError(Interrupt.sentence) }
        }
    }

    static let sentence = "interrupted"
}
