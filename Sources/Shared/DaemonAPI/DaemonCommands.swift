package import PoolModel

/// `status`: everything an operator wants to know of this host.
package struct StatusCommand: AdminQuestion {
    package typealias Reply = StatusReport
    package static let name = "status"
    package init() {}
}

/// `events`: the bounded history of announcements.
package struct EventsCommand: AdminQuestion {
    package typealias Reply = EventsReport
    package static let name = "events"
    /// The first sequence wanted; 0 for all that are kept.
    package var since: UInt64
    /// The maximum number of events wanted; nil for the server's limit.
    package var limit: Int?

    package init(since: UInt64 = 0, limit: Int? = nil) {
        self.since = since
        self.limit = limit
    }
}

/// `fence` ([FAULT-6]): have the pool remove a host.
package struct FenceCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "fence"
    /// The host, by its name in the host table.
    package var host: String
    /// The operator, for the log.
    package var by: String?

    package init(host: String, by: String? = nil) {
        self.host = host
        self.by = by
    }
}

/// `fence-for-guest` ([WRITE-2]): the manager cannot prove that a guest's writes are over.
package struct FenceForGuestCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "fence-for-guest"
    /// This host had lost the guest's disk.
    package var hasLostDisk: Bool

    package init(hasLostDisk: Bool) { self.hasLostDisk = hasLostDisk }
}

/// `confirm-off` ([DEAD-4]): a fence agent or the storage target confirmed that a host is off.
package struct ConfirmOffCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "confirm-off"
    /// The host, by its name in the host table.
    package var host: String
    /// Who or what confirmed it, for the log.
    package var by: String?

    /// Says that `host` is off.
    package init(host: String, by: String? = nil) {
        self.host = host
        self.by = by
    }
}

/// `confirm-dead` ([DEAD-5]): the operator guarantees that a host is dead.
package struct ConfirmDeadCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "confirm-dead"
    /// The host, by its name in the host table.
    package var host: String
    /// The operator's name; required, it goes on record with the time.
    package var by: String

    /// States that `by` confirms that `host` is dead.
    package init(host: String, by: String) {
        self.host = host
        self.by = by
    }
}

/// `leave` ([LEAVE-1]): this host leaves cleanly; refused while guests run here.
package struct LeaveCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "leave"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `stay`: cancels a `leave`.
package struct StayCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "stay"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `rejoin`: a host that has left joins again, in a new run of its daemon; one that is leaving stays.
package struct RejoinCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "rejoin"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `move-master`: make another host the master.
package struct MoveMasterCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "move-master"
    /// The host, by its name in the host table.
    package var host: String
    /// The operator, for the log.
    package var by: String?

    package init(host: String, by: String? = nil) {
        self.host = host
        self.by = by
    }
}

/// `disable` ([LEAVE-2]): high availability off for the whole pool.
package struct DisableCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "disable"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `enable` ([JOIN-3]): high availability on again for a disabled pool.
package struct EnableCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "enable"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `emergency-disable` ([LEAVE-2]): disarms this host alone, without the statefile.
package struct EmergencyDisableCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "emergency-disable"
    /// Must be true: the operator accepts that this host's VMs are not restarted until it is confirmed dead.
    package var isConfirmed: Bool
    /// The operator's name; required, it goes on record with the time.
    package var by: String

    package init(isConfirmed: Bool, by: String) {
        self.isConfirmed = isConfirmed
        self.by = by
    }
}

/// `clear-quarantine` ([FAULT-7], [FAULT-8]): let this host join in spite of its flapping or boot loop.
package struct ClearQuarantineCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "clear-quarantine"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `force-form` ([JOIN-4]): form the liveset although members of the last view are not certified dead.
package struct ForceFormCommand: DaemonOrder {
    package typealias Reply = Accepted
    package static let name = "force-form"
    /// Must be true: the operator guarantees that no other member of the last view runs anything.
    package var isConfirmed: Bool
    /// The operator's name; required, it goes on record with the time.
    package var by: String

    package init(isConfirmed: Bool, by: String) {
        self.isConfirmed = isConfirmed
        self.by = by
    }
}

/// `flight-save`: saves the inputs of this host's engine to disk, for `holdfast-sim replay`.
package struct FlightSaveCommand: AdminCommand {
    package typealias Reply = FlightSaved
    package static let name = "flight-save"
    package init() {}
}

/// A flight recording that was saved.
package struct FlightSaved: Codable, Sendable, Equatable {
    /// The recording's path on the host that was asked.
    package var path: String
    package var byteCount: Int
    /// How far back the recording reaches.
    package var reachMilliseconds: Int

    package init(path: String, byteCount: Int, reachMilliseconds: Int) {
        self.path = path
        self.byteCount = byteCount
        self.reachMilliseconds = reachMilliseconds
    }
}

/// `liveset`: what the manager needs of the daemon, small and fast.
package struct LivesetCommand: AdminQuestion {
    package typealias Reply = LivesetReport
    package static let name = "liveset"
    package init() {}
}

/// `guests`: the manager reports whether any guest runs on this host.
package struct GuestsCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "guests"
    /// Whether any guest runs, is being started, or may be running.
    package var running: Bool
    /// Guests run, but none is a VM of the pool or uses a disk of one ([LEAVE-5]).
    package var hasOnlyOthers = false
    /// The rows of the hosts whose reset would only cost a VM its last current disk ([FAULT-12]).
    package var spared: [Int]?
    /// What this host's slot is to say of the manager; nil leaves it as it is.
    package var beat: ManagerBeat?
    /// The manager has written its record area since it last reported, so the other hosts are told.
    package var hasWritten = false
    /// Where the guests write; nil if that is not known.
    package var routes: WriteRoutes?
    /// Whether the pool's VMs that run or start here pass the gate; nil while the manager does not know them.
    package var passage: GatePassage?

    /// Reports whether guests run.
    package init(running: Bool) { self.running = running }
}

/// `close-gate`: closes this host's gate for a moment, for a test.
package struct CloseGateCommand: AdminCommand {
    package typealias Reply = GateClosed
    package static let name = "close-gate"
    package init() {}
}

/// The time for which the gate is closed, in nanoseconds of the boot clock; it may open a tenth early.
package struct GateClosed: Codable, Sendable, Equatable {
    package var fromNanoseconds: Int64
    package var untilNanoseconds: Int64
    /// The SO_MARK of the packets that still pass.
    package var mark: UInt32

    package init(fromNanoseconds: Int64, untilNanoseconds: Int64, mark: UInt32) {
        (self.fromNanoseconds, self.untilNanoseconds, self.mark) = (fromNanoseconds, untilNanoseconds, mark)
    }
}

/// `wake`: the daemon tells its manager to look at once, and does not wait for the reply.
package struct WakeCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "wake"
    /// The rows whose record areas have changed; empty if the liveset may have.
    package var rows: [Int]

    package init(rows: [Int]) { self.rows = rows }
}

/// `permit-start` ([ACT-1]): asks whether a guest may be started here now, on this order.
package struct PermitStartCommand: AdminCommand {
    package typealias Reply = StartPermit
    package static let name = "permit-start"
    /// The epoch that the order carries.
    package var epoch: UInt64
    /// The master's incarnation number that the order carries.
    package var masterIncarnation: UInt32

    package init(epoch: UInt64, masterIncarnation: UInt32) {
        self.epoch = epoch
        self.masterIncarnation = masterIncarnation
    }
}

/// A permit to start a guest before a deadline; after the deadline the manager must ask again.
package struct StartPermit: Codable, Sendable, Equatable {
    /// The end of this host's lease, in nanoseconds of the boot clock.
    package var leaseUntilNanoseconds: Int64

    /// The permit until this instant.
    package init(leaseUntilNanoseconds: Int64) { self.leaseUntilNanoseconds = leaseUntilNanoseconds }
}
