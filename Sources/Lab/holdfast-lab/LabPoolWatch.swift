import Config
import DaemonAPI
import LabPlatform
import LabWorld
import ManagerAPI
import PoolChange

/// Collects the state and events of a lab's pool and reports the events in time order.
final class LabPoolWatch {
    let session: LabSession
    let hosts: [HostWatch]
    private let writes: WriteLogTail
    private let incidents: IncidentTail
    private let consoles: [(host: String, tail: ConsoleTail)]
    private var ledgerNumber: UInt64 = 0
    /// What identifies the newest run of each VM.
    private(set) var lastRun: [String: String] = [:]
    private var reported: [TimelineEntry] = []
    private var lastManagerLook: Int64 = 0
    private(set) var hardware: LabStatus?

    init(_ session: LabSession) {
        self.session = session
        hosts = session.plan.hostNames.map { HostWatch($0, paths: session.paths) }
        writes = WriteLogTail(directory: session.plan.directory)
        incidents = IncidentTail(directory: session.plan.directory)
        consoles = session.plan.hostNames.map { ($0, ConsoleTail(host: session.paths.host($0))) }
    }

    /// Polls every source once.
    func look() throws(LabError) {
        for host in hosts {
            for event in host.lookAtDaemon() where !isBesideThePoint(event, host) {
                reported.append(TimelineEntry(event, host: host.name))
            }
        }
        let now = LabClock.now
        if now - lastManagerLook > 150 * LabClock.millisecond {
            lastManagerLook = now
            for host in hosts { host.lookAtManager() }
            let status = try session.status()
            if let first = status.broken.first { throw LabError("the lab itself is broken: \(first)") }
            hardware = status
        }
        lookAtLedger(at: now)
        lookAtConsoles()
        for incident in incidents.more() { reported.append(TimelineEntry(incident)) }
        lookAtWrites()
    }

    /// A host that is alone in its view also has LEASE-A, even though its storage works.
    private func isBesideThePoint(_ event: EventReport, _ host: HostWatch) -> Bool {
        event.name == "living-on-all-lost" && host.status?.statefile.isLive == true
    }

    /// Reads the reason for a self-fence from the console, because the host resets before it can be asked.
    private func lookAtConsoles() {
        for (host, tail) in consoles {
            for line in tail.more() where line.text.hasPrefix("this host stops itself") {
                var entry = TimelineEntry(
                    at: line.at,
                    host: host,
                    kind: .fence,
                    text: TimelineEntry.first(line.text)
                )
                entry.plain =
                    "stops its VMs and resets itself, because it is no longer in touch with the pool"
                reported.append(entry)
            }
        }
    }

    private func lookAtLedger(at now: Int64) {
        guard let report = (actingMaster ?? hosts.first { $0.vms != nil })?.ledger(since: ledgerNumber)
        else { return }
        for entry in report.entries where entry.number > ledgerNumber {
            ledgerNumber = entry.number
            let host = entry.host.flatMap { report.hosts.indices.contains($0) ? report.hosts[$0] : nil }
            reported.append(TimelineEntry(entry, host: host ?? "", at: now))
        }
    }

    private func lookAtWrites() {
        for write in writes.more() {
            let record = write.record
            let key = write.path + record.boot + record.run
            guard lastRun[record.vm] != key else { continue }
            lastRun[record.vm] = key
            reported.append(
                TimelineEntry(
                    // A guest with its own clock does not record when it wrote.
                    at: record.issued == 0 ? write.arrived : record.issued,
                    host: write.path,
                    kind: .running,
                    text: "\(record.vm) is running and writes to its disk (write \(record.counter))",
                    vm: record.vm
                )
            )
        }
    }

    /// The entries since the last call, in time order.
    func takeNews() -> [TimelineEntry] {
        defer { reported = [] }
        return reported.sorted { $0.at < $1.at }
    }

    /// The host that reports itself as the acting master.
    var actingMaster: HostWatch? { hosts.first { $0.status?.isActingMaster == true } }

    func host(_ name: String) -> HostWatch? { hosts.first { $0.name == name } }

    /// Where a VM wrote last, and how long ago.
    func writer(of vm: String) -> (host: String, age: Int64)? {
        writes.newest[vm].map { ($0.path, LabClock.now - $0.landed) }
    }

    /// The host of each VM that wrote within the last second (three seconds under libvirt).
    var running: [String: String] {
        var running: [String: String] = [:]
        let limit = LabClock.second * (session.plan.driver == .libvirt ? 3 : 1)
        for guest in session.plan.guests {
            if let writer = writer(of: guest.name), writer.age < limit {
                running[guest.name] = writer.host
            }
        }
        return running
    }

    /// D in seconds, as the daemons report it.
    var certainlyDeadSeconds: Double? {
        hosts.compactMap { $0.status?.timing.largestCertainlyDeadMilliseconds }.max().map {
            Double($0) / 1000
        }
    }

    /// Tm in seconds, as the daemons report it.
    var majorityLeaseSeconds: Double {
        Double(hosts.compactMap { $0.status?.timing.majorityLeaseMilliseconds }.max() ?? 0) / 1000
    }

    /// The reasons why the pool is not healthy; empty if it is.
    ///
    /// In a healthy pool all hosts are members of one view, storage-live, netOK and guarded. There is one
    /// acting master, and every VM runs and writes.
    func obstacles(vms: [GuestPlan]) -> [String] {
        var obstacles: [String] = []
        let names = session.plan.hostNames
        for host in hosts {
            guard let status = host.status else {
                obstacles.append("\(host.name): its daemon does not answer")
                continue
            }
            obstacles += hostObstacles(host.name, status, names)
        }
        obstacles += (hardware?.openChanges ?? []).map { "a command has not ended: \($0)" }
        let masters = hosts.filter { $0.status?.isActingMaster == true }
        if masters.count != 1 { obstacles.append("\(masters.count) hosts act as master") }
        if Set(hosts.compactMap { $0.status?.epoch }).count > 1 {
            obstacles.append("hosts show different epochs")
        }
        obstacles += vmObstacles(vms)
        return obstacles.isEmpty ? configurationObstacles : obstacles
    }

    private var configurationObstacles: [String] {
        let reports = hosts.compactMap(\.configuration)
        let isSettled =
            reports.count == hosts.count && Set(reports.map(\.configuration.id)).count == 1
            && reports.allSatisfy { $0.configuration.work == nil && $0.waitingFor.isEmpty }
        return isSettled ? [] : ["a change of the pool configuration is not in force on every host"]
    }

    private func hostObstacles(_ name: String, _ status: StatusReport, _ names: [String]) -> [String] {
        var obstacles: [String] = []
        if status.phase != .member {
            obstacles.append(
                "\(name): is \(status.phase.rawValue) (\(status.joinObstacle?.sentence ?? "no obstacle"))"
            )
        }
        // The timing was changed and is not yet restored.
        if !status.timing.choice.contains("\"\(session.plan.profile)\"") {
            obstacles.append("\(name): runs with \(status.timing.choice)")
        }
        if status.members.sorted() != names { obstacles.append("\(name): members are \(status.members)") }
        if status.liveset.sorted() != names { obstacles.append("\(name): liveset is \(status.liveset)") }
        if status.poolState != .active {
            obstacles.append("\(name): the pool is \(status.poolState.rawValue)")
        }
        if !status.netOK { obstacles.append("\(name): netOK is false") }
        if status.hold { obstacles.append("\(name): holds") }
        if !status.statefile.isLive { obstacles.append("\(name): is storage-lost") }
        if status.lease.ground != .storage {
            obstacles.append("\(name): lease by \(status.lease.ground.rawValue)")
        }
        if !status.fencing.isArmed { obstacles.append("\(name): its watchdog is not armed") }
        return obstacles
    }

    private func vmObstacles(_ vms: [GuestPlan]) -> [String] {
        guard let list = actingMaster?.vms else {
            return vms.isEmpty ? [] : ["the master's manager does not answer"]
        }
        return vms.compactMap { vm in
            guard let report = list.vms.first(where: { $0.name == vm.name }) else {
                return "\(vm.name): is not in the pool record"
            }
            guard report.state == "running" else {
                return "\(vm.name): is \(report.state) (\(report.note))"
            }
            guard let host = running[vm.name] else { return "\(vm.name): does not write" }
            return host == report.host
                ? nil : "\(vm.name): writes on \(host), but is recorded on \(report.host ?? "none")"
        }
    }
}
