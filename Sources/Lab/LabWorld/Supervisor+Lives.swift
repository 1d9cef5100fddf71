import Glibc
import LabPlatform

/// Faults in the state that a host inherits across restarts: lost files, changed timing and paused programs.
extension Supervisor {
    /// The delay between hosts in a rolling restart.
    ///
    /// One restart takes a few seconds.
    static let rollingPause = 8 * LabClock.second

    /// A scheduled action.
    enum Duty {
        /// Resumes a paused process, if the pid still has this start time.
        case goOn(pid: Int32, ticks: UInt64)
        /// Restarts a host's daemon gracefully.
        case restartDaemon(LabHost)
        /// Applies a later part of a fault.
        case fault(LabFault)
    }

    /// Runs the actions that are due.
    func doDuties() {
        let now = LabClock.now
        let due = duties.filter { $0.due <= now }
        duties.removeAll { $0.due <= now }
        for (_, duty) in due {
            switch duty {
            case .goOn(let pid, let ticks):
                if Processes.startTicks(pid) == ticks { Processes.signal(pid, SIGCONT) }
            case .restartDaemon(let host): restartDaemon(host)
            case .fault(let fault):
                do { try apply(fault) } catch { broken.append("\(fault.sentence): \(error)") }
            }
        }
    }

    /// Pauses a program for the given time.
    func stop(_ program: String, on hosts: [LabHost], milliseconds: Int) throws(LabError) {
        let due = LabClock.now + Int64(milliseconds) * LabClock.millisecond
        for host in hosts {
            let targets = host.stop.processes.filter { Processes.programName($0) == program }
            guard !targets.isEmpty else { throw LabError("no \(program) runs on \(host.name)") }
            for pid in targets {
                guard let ticks = Processes.startTicks(pid) else { continue }
                Processes.signal(pid, SIGSTOP)
                duties.append((due, .goOn(pid: pid, ticks: ticks)))
            }
        }
    }

    /// Resumes all paused programs.
    func endStops() {
        for (index, entry) in duties.enumerated() {
            if case .goOn = entry.duty { duties[index].due = LabClock.now }
        }
        doDuties()
    }

    /// Empties a host's state directory while its daemon cannot write there.
    ///
    /// The daemon is then restarted, or the host is reset.
    func loseState(of host: LabHost, withReset: Bool) throws(LabError) {
        if withReset {
            hostEnded(host, cause: "reset", staysOff: false)
            return try emptyState(of: host)
        }
        let daemons = host.stop.processes.filter { Processes.programName($0) == "holdfastd" }
        guard !daemons.isEmpty else { throw LabError("no holdfastd runs on \(host.name)") }
        // Pause before killing, so that the next run cannot start before the directory is empty.
        for pid in daemons { Processes.signal(pid, SIGSTOP) }
        defer { for pid in daemons { Processes.end(pid) } }
        try emptyState(of: host)
    }

    private func emptyState(of host: LabHost) throws(LabError) {
        FileTree.removeAll(host.paths.state)
        try FileTree.makeFolder(host.paths.state, mode: 0o700)
    }

    /// Changes `[timing]` on every host and schedules a rolling restart of the daemons.
    func changeTiming(to profile: String) throws(LabError) {
        duties.removeAll { if case .restartDaemon = $0.duty { true } else { false } }
        timing = profile
        var due = LabClock.now
        for host in hosts {
            guard let text = FileTree.text(host.paths.configuration) else {
                throw LabError("cannot read \(host.paths.configuration)")
            }
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
                line.hasPrefix("profile = ") ? "profile = \"\(profile)\"" : String(line)
            }
            try FileTree.write(lines.joined(separator: "\n"), to: host.paths.configuration)
            duties.append((due, .restartDaemon(host)))
            due += Supervisor.rollingPause
        }
        restartingUntil = due
    }

    /// Sends SIGHUP, as 'systemctl restart' does.
    ///
    /// The host's first process starts the new run.
    private func restartDaemon(_ host: LabHost) {
        guard isOn(host) else { return }
        note(host.name, "fault", "holdfastd of \(host.name) is restarted")
        for pid in host.stop.processes where Processes.programName(pid) == "holdfastd" {
            // Skip a process that only checks the configuration.
            let words = FileTree.text("/proc/\(pid)/cmdline")?.split(separator: "\0") ?? []
            if !words.contains("--check-config") { Processes.hangUp(pid) }
        }
    }
}
