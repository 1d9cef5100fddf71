import Glibc
import LabPlatform

/// Faults in the state that a host inherits across restarts: lost files and paused programs.
extension Supervisor {
    /// A scheduled action.
    enum Duty {
        /// Resumes a paused process, if the pid still has this start time.
        case goOn(pid: Int32, ticks: UInt64)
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
            case .fault(let fault):
                do { try apply(fault) } catch { broken.append("\(fault.message): \(error)") }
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

    func emptyState(of host: LabHost) throws(LabError) {
        FileTree.removeAll(host.paths.state)
        try FileTree.makeDirectory(host.paths.state, mode: 0o700)
    }
}
