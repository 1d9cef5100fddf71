package import PoolModel

/// What the manager needs of the daemon: small, taken from one published state, fast to answer.
///
/// Hosts are rows of `hosts`.
package struct LivesetReport: Codable, Sendable, Equatable {
    /// The header's host table: names by row.
    package var hosts: [String] = []
    /// This host's row.
    package var own = 0
    /// What this host is doing.
    package var phase = PhaseWord.empty
    /// What the adopted view says the pool does.
    package var poolState = PoolStateWord.enabling
    /// The adopted view's position in the chain.
    package var epoch: UInt64 = 0
    /// This run's incarnation.
    package var incarnation = IncarnationReport()
    /// Members and removed hosts not certified dead.
    package var liveset: [Int] = []
    /// The members of the adopted view.
    package var members: [Int] = []
    /// Per member: the incarnation number that the view admits.
    package var memberNumbers: [Int: UInt32] = [:]
    /// Members seen storage-live: the only targets for restarts ([FAULT-4]).
    package var storageLive: [Int] = []
    /// The master of the adopted view.
    package var master: Int?
    /// The incarnation number of the master in the adopted view.
    package var masterIncarnation: UInt32?
    /// This host acts as master now ([VIEW-6]).
    package var isActingMaster = false
    /// What this host certified, with the figures.
    package var certificates: [CertificateReport] = []
    /// The end of this host's lease in nanoseconds of the boot clock; nil without one.
    package var leaseUntilNanoseconds: Int64?
    /// When this was taken, in nanoseconds of the boot clock.
    package var takenAtNanoseconds: Int64 = 0
    /// A good round within the storage timeout Ts.
    package var isStorageLive = false
    /// A hold of [FAULT-3] is in force.
    package var hold = false
    package var statefilePath = ""
    /// The pool generation's UUID.
    package var generation = ""
    /// How often `pool recover` has given the pool a new statefile; nil for never.
    package var recoveries: Int?
    /// The last recovery was made without any host that was still in the pool; nil otherwise.
    package var recoveryMayLackChanges: Bool?
    /// A self-fence or the watchdog has ended this host's former boot.
    package var wasFenced = false
    /// The incarnation that failed in this host's former boot; nil after a clean end.
    package var failedNumber: UInt32?
    /// The present or the last time behind the closed gate; nil if this run of the daemon has had none.
    package var cutOff: CutOff?
    /// By row: what the slots say of the managers.
    package var beats: [ManagerBeat?]?
    /// A service that restarts now would wait for a portal of the statefile.
    package var isPortalDown = false
    /// This host has adopted no view since its start, and waits because high availability is off.
    package var awaitsEnabling = false
    /// This host is stopping itself: every guest here must be stopped at once, and `guests` reported.
    package var isFencing = false
    /// Peers that reach the statefile keep this host alive without it ([LEASE-M]).
    package var isVouched = false
    /// The pool may be about to remove this host, because it has lost its heartbeats; nil for no.
    package var isApart: Bool?
    /// The rows of the hosts that are outside the liveset and still send heartbeats; nil for none.
    package var heardOutside: [Int]?
    /// The newest loss of each host that this run of the daemon saw; nil for none.
    package var losses: [LossReport]?
    /// The incarnations that a view removed as failed, and that are not certified dead yet; nil for none.
    package var failed: [FailedIncarnation]?

    package init() {}
}

/// An incarnation that a decided view has removed because it failed.
package struct FailedIncarnation: Codable, Hashable, Sendable {
    package var row: Int
    package var number: UInt32
    /// The view that removed it.
    package var removedIn: UInt64
    /// The host was removed for a partition, so it may still write to the statefile.
    package var isPartitioned: Bool

    package init(row: Int, number: UInt32, removedIn: UInt64, isPartitioned: Bool = false) {
        (self.row, self.number, self.removedIn, self.isPartitioned) = (row, number, removedIn, isPartitioned)
    }
}

/// A time in which a host had neither storage nor peers, in nanoseconds of its boot clock.
package struct CutOff: Codable, Hashable, Sendable {
    package var sinceNanoseconds: Int64
    /// When the cut-off ended; nil while it lasts.
    package var untilNanoseconds: Int64?

    package init(sinceNanoseconds: Int64, untilNanoseconds: Int64?) {
        (self.sinceNanoseconds, self.untilNanoseconds) = (sinceNanoseconds, untilNanoseconds)
    }
}
