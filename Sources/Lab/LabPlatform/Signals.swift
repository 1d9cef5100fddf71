import CLab
import Glibc

/// The signals of a lab process, as input of its loop.
package final class Signals {
    private let descriptor: LabDescriptor

    /// Blocks SIGCHLD, SIGTERM, SIGINT and SIGHUP for this process, and ignores SIGPIPE.
    package init() throws(LabError) {
        let number = clab_signal_descriptor()
        guard number >= 0 else { throw LabError("signalfd", errorNumber: number) }
        descriptor = LabDescriptor(owning: number)
    }

    /// The descriptor to poll.
    package var number: Int32 { descriptor.number }

    /// What a signal asks for.
    package enum Kind: Sendable {
        /// A child ended: reap.
        case childEnded
        /// Shut down cleanly.
        case stop
    }

    /// The next signal, nil when there is none.
    package func next() -> Kind? {
        let signal = clab_next_signal(descriptor.number)
        guard signal > 0 else { return nil }
        return signal == SIGCHLD ? .childEnded : .stop
    }
}
