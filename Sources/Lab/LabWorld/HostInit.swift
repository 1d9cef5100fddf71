package import LabPlatform

/// The first process of a host, which starts the daemon and the manager and restarts them when they exit.
///
/// This process is PID 1 of its own PID namespace, so reboot(2) there ends only this host. It refuses to
/// start anything without that isolation.
package struct HostInit {
    private let boot: HostBoot
    private var running: [Int32: HostService] = [:]
    private var due: [(at: Int64, service: HostService)] = []

    /// Boots the host of this directory; returns when it is asked to stop.
    package static func run(directory: String) throws(LabError) {
        guard let text = FileTree.text(directory + "/boot.json") else {
            throw LabError("no \(directory)/boot.json")
        }
        var host = HostInit(boot: try LabJSON.decode(HostBoot.self, from: text))
        try host.fenceIn()
        try host.serve()
    }

    private init(boot: HostBoot) {
        self.boot = boot
    }

    private func fenceIn() throws(LabError) {
        // Check before /proc is remounted. A pid other than 1 already shows that the host is not isolated.
        guard Processes.ownPid == 1 else {
            throw LabError(
                "this is process \(Processes.ownPid) and not PID 1 of a host: reboot(2) could reach the "
                    + "machine"
            )
        }
        try Namespaces.mountProc()
        guard let own = FileTree.link("/proc/self/ns/pid"), own != boot.machinePidNamespace else {
            throw LabError(
                "this host would run in the machine's own PID namespace: reboot(2) could reach the machine"
            )
        }
        // The real /proc/sysrq-trigger works in any namespace, so mount the lab's file over it.
        if FileTree.exists("/proc/sysrq-trigger") {
            try Namespaces.bind(boot.directory + "/dev/sysrq", over: "/proc/sysrq-trigger")
        }
        for name in FileTree.names(in: "/dev") where name.hasPrefix("watchdog") {
            try Namespaces.bind("/dev/null", over: "/dev/" + name)
        }
    }

    private mutating func serve() throws(LabError) {
        let signals = try Signals()
        due = boot.services.map { (LabClock.now, $0) }
        while true {
            startDue()
            let next =
                due.map(\.at).min().map { max(0, ($0 - LabClock.now) / LabClock.millisecond + 1) } ?? 60_000
            _ = LabPoller.readable([signals.number], milliseconds: Int(next))
            while let signal = signals.next() {
                switch signal {
                case .childEnded: break
                case .stop: return
                }
            }
            while let (pid, end) = Processes.reap() { ended(pid, end) }
        }
    }

    private mutating func startDue() {
        let now = LabClock.now
        let ready = due.filter { $0.at <= now }
        due.removeAll { $0.at <= now }
        for (_, service) in ready {
            guard service.condition.map(FileTree.exists) != false else {
                restart(service)
                continue
            }
            do {
                running[try start(service)] = service
                writeLog("started \(service.name)")
            } catch {
                writeLog("cannot start \(service.name): \(error)")
                restart(service)
            }
        }
    }

    private func start(_ service: HostService) throws(LabError) -> Int32 {
        var start = ProgramStart(service.path, service.arguments)
        start.diesWithParent = true
        start.hasOwnSession = true
        start.environment = [
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
            // A crashing program must not spend time on a backtrace while the watchdog runs.
            "SWIFT_BACKTRACE=enable=no",
            "HOLDFAST_LAB_HOST=\(boot.host)", "HOLDFAST_LAB_SELF=\(boot.directory)",
            "LD_PRELOAD=\(boot.clockLibrary)", "HOLDFAST_LAB_CLOCK=\(boot.directory)/clock",
        ]
        let log = try LabDescriptor(
            path: boot.directory + "/log/\(service.name).log",
            flags: OpenFlags.appendToLog
        )
        return try Processes.start(start, output: log, errors: log)
    }

    private mutating func ended(_ pid: Int32, _ end: ProcessEnd) {
        guard let service = running.removeValue(forKey: pid) else { return }
        writeLog("\(service.name) ended: \(end)")
        // A removed host exits with 78 each time. Five tries a second would cost more than a whole lab.
        restart(service, afterMilliseconds: end == .exited(78) ? 3000 : service.restartMilliseconds)
    }

    private mutating func restart(_ service: HostService, afterMilliseconds delay: Int = 200) {
        due.append((LabClock.now + Int64(delay) * LabClock.millisecond, service))
    }

    private func writeLog(_ text: String) {
        LabDescriptor(duplicating: 1).write(text: "\(LabClock.now) \(boot.host): \(text)\n")
    }
}
