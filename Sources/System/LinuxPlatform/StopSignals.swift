import CLinux

/// Delivers SIGTERM, SIGINT and SIGHUP through a descriptor instead of a handler.
package final class StopSignals: Sendable {
    /// Readable when a signal came; for a poller.
    package let descriptor: Int32

    /// Blocks the signals in this thread and in all that are started later.
    ///
    /// Call this before any thread starts.
    package init() throws(LocalError) {
        descriptor = ls_stop_signals()
        guard descriptor >= 0 else { throw LocalError("signalfd", result: descriptor) }
    }

    /// The signal that requests a graceful restart.
    package static let handOver = "SIGHUP"

    deinit { _ = ls_close(descriptor) }

    /// The name of the next pending signal, if any.
    package func next() -> String? {
        switch ls_next_signal(descriptor) {
        case 15: "SIGTERM"
        case 2: "SIGINT"
        case 1: StopSignals.handOver
        default: nil
        }
    }
}

/// This process, as the kernel knows it.
package enum OwnProcess {
    /// The PID.
    package static var number: Int32 { ls_own_process() }
    /// The effective user id.
    package static var user: UInt32 { ls_own_user() }

    /// Ends the process without the libraries' exit handlers, which free what other threads still use.
    package static func end(status: Int32) -> Never { ls_end(status) }
}
