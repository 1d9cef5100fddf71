/// The daemon's exit statuses, as in sysexits(3); the unit does not restart it after `configuration`.
enum DaemonExitStatus: Int32 {
    /// The daemon stopped when it was asked to, with nothing left to guard.
    case stopped = 0
    /// Only for `--check-config`: the file is valid but does not match this host or the pool.
    case unfit = 3
    case usage = 64
    /// Another daemon runs on this host.
    case alreadyRuns = 69
    /// A bug or a broken machine.
    case failed = 70
    /// The system refused an essential resource: a thread, a socket or a signal.
    case system = 71
    /// A directory or file of its own cannot be made or written.
    case cannotCreate = 73
    /// The configuration or the key file is invalid, or does not match the statefile's header.
    case configuration = 78
}

/// Why the daemon cannot run, and its exit status.
struct StartFailure: Error, CustomStringConvertible {
    var status: DaemonExitStatus
    var description: String

    init(_ status: DaemonExitStatus, _ description: String) {
        self.status = status
        self.description = description
    }
}
