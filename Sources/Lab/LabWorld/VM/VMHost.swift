package import LabPlatform

/// One emulated host: its emulator, console, control connection and shell.
package final class VMHost {
    /// Its name, `lab1`.
    package let name: String
    /// The host number, from 1.
    package let number: Int
    /// All events observed so far, in order.
    package private(set) var happenings: [VMHappening] = []
    package private(set) var bootCount = 0
    private let process: Int32
    private let console: LineConnection
    private let log: LabDescriptor
    private let sockets: (monitor: String, shell: String, reports: String)
    private var monitor: QemuMonitor?
    private var shell: LineConnection?
    private var reports: LineConnection?
    /// The daemon's latest status as a JSON line, with its time; nil after a reset.
    package private(set) var newestReport: (line: String, at: Int64)?
    /// The daemon's latest status, kept across a reset.
    package private(set) var lastReport: String?
    private var answers: [String] = []
    private var nextCommand = 1
    private let disk: BenchProcess
    private let hasStorageCable: Bool
    /// When the current boot began; nil once the init script has reported.
    private var bootingSince: Int64?

    /// Starts the emulator with the disks of the disk service.
    init(_ number: Int, plan: VMPlan, kernel: VMKernel, initrd: String, disk: BenchProcess) throws(LabError) {
        self.number = number
        self.disk = disk
        hasStorageCable = plan.links.contains(.stor)
        name = "lab\(number)"
        let paths = LabPaths(root: plan.lab.directory).host(name)
        sockets = (paths.run + "/monitor.sock", paths.run + "/shell.sock", paths.run + "/reports.sock")
        log = try LabDescriptor(path: paths.logs + "/console.log", flags: OpenFlags.appendToLog)
        let errors = try LabDescriptor(path: paths.logs + "/qemu.log", flags: OpenFlags.appendToLog)
        let from = try LabDescriptor.pipe()
        let arguments = VMArguments(plan: plan, kernel: kernel, host: number, initrd: initrd)
        let start = ProgramStart(
            "/usr/bin/qemu-system-x86_64",
            arguments.words(monitor: sockets.monitor, shell: sockets.shell, reports: sockets.reports)
        )
        process = try Processes.start(start, output: from.writing, errors: errors)
        bootingSince = LabClock.now
        from.writing.close()
        console = LineConnection(from.reading)
    }

    /// The descriptors to poll.
    var numbers: [Int32] {
        [console.number] + [monitor?.number, shell?.number, reports?.number].compactMap { $0 }
    }

    /// Connects to the sockets that the emulator has opened so far.
    func connect() {
        if monitor == nil { monitor = try? QemuMonitor(path: sockets.monitor) }
        if shell == nil { shell = try? LineConnection(path: sockets.shell) }
        if reports == nil { reports = try? LineConnection(path: sockets.reports) }
    }

    /// Reads from one of the descriptors in `numbers`.
    func take(_ ready: Int32) {
        let now = LabClock.now
        switch ready {
        case console.number: takeConsole(now)
        case monitor?.number:
            for kind in monitor?.receive() ?? [] { note(VMHappening(at: now, kind: kind)) }
            if monitor?.isClosed == true { monitor = nil }
        case shell?.number:
            answers += shell?.receive() ?? []
            if shell?.isClosed == true { shell = nil }
        case reports?.number:
            if let line = reports?.receive().last {
                newestReport = (line, now)
                lastReport = line
            }
            if reports?.isClosed == true { reports = nil }
        default: break
        }
    }

    private func takeConsole(_ now: Int64) {
        for line in console.receive() {
            // The serial line ends lines with a carriage return as well.
            let text = String(line.filter { $0 != "\r" && $0 != "\r\n" })
            log.write(text: "\(now) \(text)\n")
            if text.hasPrefix(VMInit.bootMark) {
                bootCount += 1
                bootingSince = nil
            }
            note(VMHappening(at: now, kind: .line(text)))
        }
    }

    private func note(_ happening: VMHappening) {
        happenings.append(happening)
        // A reset drops the host's in-flight requests and repairs its path for the next boot.
        if happening.end != nil { dropRequests() }
        if happening.kind == .reset || happening.end != nil {
            bootingSince = happening.at
            newestReport = nil
        }
    }

    private func dropRequests() {
        _ = disk.command("drop")
        _ = disk.command("healthy")
        if hasStorageCable { monitor?.setLink(.stor, isUp: true) }
    }

    /// The cause and time of the host's first reset at or after `since`.
    package func end(since: Int64) -> (how: VMHappening.End, at: Int64)? {
        for happening in happenings where happening.at >= since {
            if let how = happening.end { return (how, happening.at) }
        }
        // The kernel says nothing when it resets after a panic.
        guard line(with: "Kernel panic", since: since) != nil else { return nil }
        return happenings.last { $0.kind == .reset && $0.at >= since }.map { (.panic, $0.at) }
    }

    /// When a line with this text came at or after `since`.
    package func line(with text: String, since: Int64) -> Int64? {
        for happening in happenings where happening.at >= since {
            if case .line(let line) = happening.kind, line.contains(text) { return happening.at }
        }
        return nil
    }

    /// The newest line with this text since then.
    package func text(with text: String, since: Int64) -> String? {
        for happening in happenings.reversed() where happening.at >= since {
            if case .line(let line) = happening.kind, line.contains(text) { return line }
        }
        return nil
    }

    /// Seconds from a line of the daemon's log to one of the kernel, by the host's own clocks.
    ///
    /// Returns nil if either line, or the output of `VMPool.markClock`, has not appeared since `since`.
    package func seconds(from log: String, toKernel kernel: String, since: Int64) -> Double? {
        guard let clock = text(with: "LAB: clock", since: since).flatMap({ VMClock($0) }),
            let from = text(with: log, since: since).flatMap({ clock.logSeconds($0) }),
            let to = text(with: kernel, since: since).flatMap({ VMClock.kernelSeconds($0) })
        else { return nil }
        return to - from
    }

    /// Seconds from an instant of the host's boot clock to a line of its kernel; nil as above.
    package func seconds(fromBootTime nanoseconds: Int64, toKernel kernel: String, since: Int64) -> Double? {
        guard let clock = text(with: "LAB: clock", since: since).flatMap({ VMClock($0) }),
            let to = text(with: kernel, since: since).flatMap({ VMClock.kernelSeconds($0) })
        else { return nil }
        return to - clock.kernelSeconds(ofBootTime: nanoseconds)
    }

    /// Sends a shell command to the host and returns the number that identifies its answer.
    func ask(_ command: String) -> Int? {
        guard let shell else { return nil }
        defer { nextCommand += 1 }
        return shell.send("LAB \(nextCommand) \(command)") ? nextCommand : nil
    }

    /// The answer to the command with this number, once it is complete.
    func answer(_ number: Int) -> (status: Int, output: String)? {
        let mark = "LAB-DONE \(number) "
        guard let end = answers.firstIndex(where: { $0.hasPrefix(mark) }) else { return nil }
        let output = answers[..<end].filter { !$0.hasPrefix("LAB-DONE ") }.joined(separator: "\n")
        let status = Int(answers[end].dropFirst(mark.count).prefix { $0.isNumber }) ?? -1
        answers.removeFirst(end + 1)
        return (status, output)
    }

    /// Sets the state of the host's path to the shared disk.
    package func setPath(_ path: DiskPath) throws(LabError) {
        let line = path == .healthy ? "heal in-order" : path.words
        guard disk.command(line)?.hasPrefix("ok") == true else {
            throw LabError("the disk service of \(name) rejected '\(line)'")
        }
    }

    /// Makes the host's path to the statefile hang until the next reset.
    package func hangStatefile() throws(LabError) {
        if hasStorageCable { monitor?.setLink(.stor, isUp: false) } else { try setPath(.stalled) }
    }

    /// Resets the host from outside and repairs its path to the shared disk.
    package func powerCycle() {
        dropRequests()
        bootingSince = LabClock.now
        monitor?.send("system_reset")
    }

    /// Whether the kernel has been booting for longer than `seconds` without reaching the init script.
    package func hangsInBoot(longerThan seconds: Double) -> Bool {
        bootingSince.map { Double(LabClock.now - $0) / 1e9 > seconds } ?? false
    }

    /// Ends the emulator.
    func stop() {
        Processes.end(process)
        _ = Processes.waitForEnd(of: process)
    }
}
