package import PoolModel

/// A guest that runs, is being started or stopped, or may be.
package struct Guest: Hashable, Sendable {
    /// How far it is; the words stand in the pool record.
    package enum State: String, Codable, Hashable, Sendable {
        /// Its start was begun.
        case starting
        /// It runs.
        case running
        /// It was paused by somebody, holds its memory and does nothing.
        case paused
        /// It was told to stop, or what it left behind is being cleared away.
        case stopping
        /// It comes from another host: everything but its last step is prepared, nothing of it runs.
        case incoming
        /// It is being handed over to another host; until `GuestEnd.Cause.handedOver` it runs here.
        case leaving
    }
    /// The VM's name.
    package var name: String
    /// How far it is.
    package var state: State
    /// The memory it takes, in MiB.
    package var memoryMiB: Int
    /// The order by which it was started; nil when the driver found it without one.
    package var orderID: String?
    /// The host's incarnation in which it was started; `.none` when that is not known.
    package var incarnation: IncarnationNumber
    /// What the hypervisor calls it: `pid 4711`.
    package var detail: String
    /// For one that comes in: where its present host has to send it, in the driver's own words; nil while it
    /// is not ready.
    package var address: String?
    /// Why it cannot be handed over to another host (a local disk, a device passed through); nil when it can.
    package var migrationBlocker: String?

    /// The guest with these fields.
    package init(
        name: String,
        state: State,
        memoryMiB: Int,
        orderID: String?,
        incarnation: IncarnationNumber,
        detail: String
    ) {
        self.name = name
        self.state = state
        self.memoryMiB = memoryMiB
        self.orderID = orderID
        self.incarnation = incarnation
        self.detail = detail
    }
}

/// A guest that runs no more: everything of it is gone from this host.
package struct GuestEnd: Hashable, Sendable {
    /// Why it ended.
    package enum Cause: Hashable, Sendable {
        /// Somebody here told it to.
        case stopped
        /// It shut itself down, as somebody inside wanted.
        case shutDown
        /// It crashed, or nobody knows why it ended.
        case crashed
        /// Somebody took it away, its memory in a file or on a host of his own choice; it is left alone.
        case saved
        /// All of it was handed over to the other host, and this one can never run it on.
        case migratedOut
    }
    /// The VM's name.
    package var name: String
    /// The order by which it had been started.
    package var orderID: String?
    /// Why it ended.
    package var cause: Cause
    /// How long it ran.
    package var ran: TimeSpan
    /// How it ended, in words: `ended with exit status 1`.
    package var text: String

    /// The end with these fields.
    package init(name: String, orderID: String?, cause: Cause, ran: TimeSpan, text: String) {
        self.name = name
        self.orderID = orderID
        self.cause = cause
        self.ran = ran
        self.text = text
    }
}

/// A handover that did not come about: the guest runs on here as if nothing had been.
package struct FailedMigration: Hashable, Sendable {
    /// The VM's name.
    package var name: String
    /// What went wrong, in words.
    package var text: String

    /// The failure with these fields.
    package init(name: String, text: String) {
        self.name = name
        self.text = text
    }
}
