import FoundationEssentials
package import LabPlatform

/// The process that runs a lab: it boots hosts, handles their resets and serves requests.
///
/// One single-threaded loop handles requests, signals, events of the bench processes and scheduled boots.
/// Every process that it starts ends with it.
package final class Supervisor {
    let plan: LabPlan
    let paths: LabPaths
    var hosts: [LabHost] = []
    /// All clones, whether on or off.
    var clones: [LabHost] = []
    /// The disk service behind the NBD servers.
    private var array: BenchProcess?
    /// The scheduled actions.
    var duties: [(due: Int64, duty: Duty)] = []
    var network = NetworkFaults()
    var broken: [String] = []
    let topology: Topology
    /// The real server of the statefile, if the lab has one.
    var server: StorageServer?
    /// The names of Ceph's processes that run on no host, by pid.
    var cephProcesses: [Int32: String] = [:]
    /// Hosts whose storage cable is slow.
    var slowed: Set<Int> = []
    private let incidents: LabDescriptor
    private let control: LineSocket
    private var clients: [LineConnection] = []
    private let signals: Signals
    private var isEnding = false

    /// Runs the lab in this directory until it is asked to stop.
    package static func run(directory: String) throws(LabError) {
        let plan = try LabPlan.load(directory: directory)
        let supervisor = try Supervisor(plan: plan)
        do {
            try supervisor.build()
            supervisor.loop()
        } catch {
            supervisor.logIncident("", "lab", "the lab could not be built: \(error)")
            supervisor.tearDown()
            throw error
        }
        supervisor.tearDown()
    }

    private init(plan: LabPlan) throws(LabError) {
        self.plan = plan
        paths = LabPaths(root: plan.directory)
        signals = try Signals()
        topology = try Topology(NetworkPlan(plan))
        incidents = try LabDescriptor(path: paths.incidents, flags: OpenFlags.appendToLog)
        control = try LineSocket(listeningAt: paths.control)
    }

    /// Appends to the incident log.
    func logIncident(_ host: String, _ kind: String, _ message: String, at: Int64? = nil) {
        let incident = LabIncident(at: at ?? LabClock.now, host: host, kind: kind, message: message)
        incidents.write(text: LabJSON.line(incident) + "\n")
    }

    private func build() throws(LabError) {
        if let cgroup = plan.cgroup { try FileTree.makeDirectory(cgroup + "/bench") }
        try topology.buildSwitch()
        array = try startBench("disk", of: LabDisk.array)
        for index in 1...plan.hostCount {
            hosts.append(try makeHost(index, name: "lab\(index)"))
        }
        try buildStatefile()
        for host in hosts { host.power = .booting(due: LabClock.now) }
    }

    /// Starts a host's bench processes: its hardware and its disk service.
    func makeHost(_ index: Int, name: String) throws(LabError) -> LabHost {
        if let cgroup = plan.cgroup { try FileTree.makeDirectory("\(cgroup)/\(name)/guests") }
        let (hardware, disk) = (try startBench("hardware", of: name), try startBench("disk", of: name))
        return LabHost(index: index, name: name, plan: plan, hardware: hardware, disk: disk)
    }

    private func startBench(_ role: String, of name: String) throws(LabError) -> BenchProcess {
        try BenchProcess(
            "\(role) of \(name)",
            program: plan.binaries + "/holdfast-lab-host",
            arguments: [role, plan.directory, name],
            cgroup: plan.cgroup.map { $0 + "/bench" },
            log: paths.supervisorLog
        )
    }

    private func loop() {
        while !isEnding {
            bootDue()
            doDuties()
            let boots = machines.compactMap { host -> Int64? in
                if case .booting(let due) = host.power { due } else { nil }
            }
            let next = (boots + duties.map(\.due)).min()
            let wait = next.map { max(0, ($0 - LabClock.now) / LabClock.millisecond + 1) } ?? 1000
            let benches = machines.flatMap { [$0.hardware, $0.disk] }
            let fixed = [signals.number, control.number]
            let watched = fixed + benches.map(\.number) + clients.map(\.number)
            let ready = Set(LabPoller.readable(watched, milliseconds: Int(min(wait, 1000))))
            for host in machines { heed(host) }
            if ready.contains(signals.number) { heedSignals() }
            if ready.contains(control.number), let client = control.accept() { clients.append(client) }
            for client in clients where ready.contains(client.number) { serve(client) }
            clients.removeAll { $0.isClosed }
        }
    }

    private func heedSignals() {
        while let signal = signals.next() {
            if signal == .stop { isEnding = true }
        }
        while let (pid, end) = Processes.reap() {
            if let host = machines.first(where: { $0.power == .on(launcher: pid) }) {
                firstProcessEnded(host, end)
            } else if let bench = machines.flatMap({ [$0.hardware, $0.disk] }).first(where: { $0.pid == pid }
            ),
                !isEnding
            {
                broken.append("\(bench.name) ended: \(end)")
                logIncident(
                    "",
                    "lab",
                    "\(bench.name) ended: \(end); the lab is broken, end it with 'holdfast-lab down'"
                )
            } else if let name = cephProcesses.removeValue(forKey: pid), !isEnding {
                broken.append("\(name) ended: \(end); see \(paths.serverLog)")
            } else if let error = server?.recordEnd(of: pid, end), !isEnding {
                broken.append(error)
                logIncident("", "lab", error)
            }
        }
    }

    private func firstProcessEnded(_ host: LabHost, _ end: ProcessEnd) {
        // The hardware kills first and reports afterwards, so wait for it to report the cause.
        if case .signalled = end {
            _ = LabPoller.readable([host.hardware.number], milliseconds: 200)
            heed(host)
        }
        guard case .on = host.power else { return }
        switch end {
        case .exited(129): hostEnded(host, cause: "reboot(2)", staysOff: false)
        case .exited(130): hostEnded(host, cause: "power off by reboot(2)", staysOff: true)
        case .exited, .signalled: hostEnded(host, cause: "its first process ended: \(end)", staysOff: false)
        }
    }

    private func heed(_ host: LabHost) {
        for event in host.hardware.consumeEvents() {
            switch event {
            case "reset watchdog": hostEnded(host, cause: "watchdog", staysOff: false)
            case "reset sysrq": hostEnded(host, cause: "sysrq", staysOff: false)
            case "off sysrq": hostEnded(host, cause: "sysrq", staysOff: true)
            default: logIncident(host.name, "watchdog", event)
            }
        }
        _ = host.disk.consumeEvents()
    }

    private func serve(_ client: LineConnection) {
        for line in client.receive() {
            client.send(LabJSON.line(answer(line)))
        }
    }

    private func answer(_ line: String) -> LabReply {
        do {
            switch try LabJSON.decode(LabRequest.self, from: line) {
            case .status:
                return LabReply(ok: true, message: "", at: LabClock.now, status: status)
            case .fault(let fault):
                let at = LabClock.now
                try apply(fault)
                return LabReply(ok: true, message: fault.message, at: at)
            case .down:
                isEnding = true
                return LabReply(ok: true, message: "the lab ends", at: LabClock.now)
            }
        } catch {
            return LabReply(ok: false, message: "\(error)", at: LabClock.now)
        }
    }

    private var status: LabStatus {
        LabStatus(
            id: plan.id,
            directory: plan.directory,
            hosts: hosts.map(\.status) + clones.filter { $0.power != .off }.map(\.status),
            networkFaults: network.messages,
            serverFaults: server?.faults.map(\.message).sorted() ?? [],
            broken: broken
        )
    }

    /// Stops every host, then the bench processes.
    ///
    /// `LabCleanup` removes the rest.
    private func tearDown() {
        for host in machines {
            host.stop.now()
            _ = host.disk.command("drop")
        }
        for _ in 0..<200 where machines.contains(where: { $0.stop.isAnyoneLeft }) {
            for host in machines { host.stop.now() }
            LabPoller.wait(for: 10)
        }
        server?.end()
        array?.finish()
        for pid in cephProcesses.keys { Processes.end(pid) }
        LoopDevices.detach(below: plan.directory)
        for bench in machines.flatMap({ [$0.hardware, $0.disk] }) {
            bench.finish()
        }
        for _ in 0..<200 where machines.contains(where: { Processes.startTicks($0.disk.pid) != nil }) {
            _ = Processes.reap()
            LabPoller.wait(for: 10)
        }
        LabCleanup.remove(plan)
        logIncident("", "lab", "the lab is down")
    }
}
