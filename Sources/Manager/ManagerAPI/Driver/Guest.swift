package import PoolModel

/// A guest that runs, is starting or stopping, or may be running.
package struct Guest: Hashable, Sendable {
    /// The state of a guest; the pool record stores the raw values.
    package enum State: String, Codable, Hashable, Sendable {
        /// The guest's start has begun.
        case starting
        case running
        /// The guest was paused by somebody, holds its memory and does nothing.
        case paused
        /// The guest was asked to stop, or its remains are being cleaned up.
        case stopping
        /// The guest is migrating to this host and does not run here yet.
        case incoming
        /// The guest is migrating to another host, and counts as running here until
        /// `GuestEnd.Cause.migratedOut`.
        case leaving
    }
    package var name: String
    package var state: State
    /// The memory the guest takes, in MiB.
    package var memoryMiB: Int
    /// The order by which the guest was started; nil when the driver found it without one.
    package var orderID: String?
    /// The host's incarnation in which the guest was started; `.none` when that is not known.
    package var incarnation: IncarnationNumber
    /// What the hypervisor calls the guest: `pid 4711`.
    package var detail: String
    /// The driver-specific address to which the source sends an incoming guest; nil until it is ready.
    package var address: String?
    /// Why the guest cannot migrate to another host (a local disk, a device passed through); nil when it can.
    package var migrationBlocker: MigrationObstacle?
    /// What the guest uses now, with the devices that were plugged in; nil if the driver has not read that.
    package var liveNeeds: GuestNeeds?
    /// Nil while libvirt does not answer, if its files give only the guest's name.
    package var uuid: String?
    /// The driver ends the guest's start if that stops making progress, so no other limit is needed.
    package var isWatched = false
    /// Why the guest is paused, or was a moment ago.
    package var pause: Pause?
    /// Nil unless a migration that the pool has not ordered has paused it or split it over two hosts.
    package var migration: Migration?
    /// The guest got an error from a disk, so its file systems may refuse writes.
    package var hadDiskErrors = false
    /// The last disk error that paused the guest was not a lack of space.
    package var hasFailedIO = false
    /// Why the host cannot prove that the ended guest's writes are over ([WRITE-1]).
    package var lateWrites: LateWriteRisk?
    /// Where the guest could leave late writes.
    package var routes = WriteRoutes()
    /// Nil unless the guest has RBD disks, and this host has found its clients.
    package var cephClients: [CephClients]?
    /// An RBD disk of the guest that this host cannot read.
    package var lostDisk: String?
    /// Why the guest's emulator can never write again, such as `Ceph has blocklisted its client of rbd/web`.
    package var writeBan: String?
    /// A mirror of the guest whose disk hangs on this host, so that its emulator is not expected to end.
    package var hungDisk: String?

    /// Why a guest is paused.
    package enum Pause: String, Codable, Sendable { case diskError, asleep, person }

    /// How far a migration has come.
    package enum Migration: String, Codable, Sendable {
        /// The source is paused, and still has all of the memory.
        case paused
        /// The destination runs, and fetches memory from the paused source. The guest needs both emulators.
        case postCopy
        case postCopyInterrupted
    }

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

/// A guest that has ended and left nothing on this host.
package struct GuestEnd: Hashable, Sendable {
    package enum Cause: Hashable, Sendable {
        /// The guest was stopped on a request from this host.
        case stopped
        /// The guest was shut down from inside.
        case shutDown
        /// The guest crashed, or nobody knows why it ended.
        case crashed
        /// An operator stopped the guest through the hypervisor.
        case destroyed
        /// Somebody saved the guest to a file or migrated it manually; the pool leaves it alone.
        case saved
        /// The guest has migrated completely and can never resume on this host.
        case migratedOut
    }
    package var name: String
    /// The order by which the guest had been started.
    package var orderID: String?
    package var cause: Cause
    /// How long the guest ran.
    package var ran: TimeSpan
    /// How the guest ended, as text: `ended with exit status 1`.
    package var text: String
    /// How long ago the driver last saw the guest, if it ended while nobody watched.
    package var unwatched: TimeSpan?

    package init(name: String, orderID: String?, cause: Cause, ran: TimeSpan, text: String) {
        self.name = name
        self.orderID = orderID
        self.cause = cause
        self.ran = ran
        self.text = text
    }
}

/// A migration that failed; the guest keeps running here.
package struct FailedMigration: Hashable, Sendable {
    package var uuid: String
    /// What went wrong, as text.
    package var text: String

    package init(uuid: String, text: String) {
        self.uuid = uuid
        self.text = text
    }
}
