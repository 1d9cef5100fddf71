/// What one host knows of one row of the host table.
package struct HostReport: Codable, Sendable, Equatable {
    package var name = ""
    /// The host's row.
    package var index = 0
    /// Whether the host is the host that answers.
    package var isOwn = false
    /// What the adopted view says of the host.
    package var standing = StandingWord.absent
    /// Why a view left the host out last.
    package var removedFor: RemovalWord?
    /// In which view the host was left out last.
    package var removedIn: UInt64?
    /// In the liveset: a member, or removed and not certified dead.
    package var isInLiveset = false
    /// What the host says it is doing.
    package var phase = PhaseWord.empty
    /// The newest incarnation seen.
    package var incarnation = IncarnationReport()
    /// The epoch that the host shows.
    package var epoch: UInt64 = 0
    /// Age of the last heartbeat; nil for never.
    package var heartbeatAgeMilliseconds: Int?
    /// Age of the last seen change of its slot; nil for never.
    package var slotAgeMilliseconds: Int?
    /// Heartbeat within the network timeout Tn.
    package var isHeard = false
    /// The slot changed within the storage timeout plus one round interval (Ts + r).
    package var isStorageLive = false
    /// The host has been unable to give or take a lease without the storage for some time; nil for false.
    package var cannotPromise: Bool?
    /// The host waits behind its gate when it is cut off, instead of resetting; nil for false.
    package var isGated: Bool?
    /// If the host died now: the time until its VMs may restart, in milliseconds.
    package var restartAfterMilliseconds = 0
    /// The host is not heard, and its last write may be older than its death; nil for false.
    package var mayBeOff: Bool?
    /// Whether the host reports its network links as healthy.
    package var netOK = false
    /// Whether the host reports guests.
    package var hasGuests = false
    /// Who the host says it hears: its row of the matrix.
    package var hears: [String] = []
    /// Whom the host says it vouches for.
    package var vouches: [String] = []
    /// How the host's slot was last read.
    package var slotVerdict = SlotVerdictWord.torn
    /// The proof that the host's removed incarnation is over, if this host has one.
    package var certificate: CertificateReport?
    /// How much longer the host's certificate can take; nil unless it may live on in a majority without
    /// storage.
    package var majorityWaitMilliseconds: Int?
    /// Removals within the last hour, as its slot says.
    package var recentRemovals = 0
    /// Self-fences in a row, as its slot says.
    package var selfFences = 0
    /// Why the host's last incarnation fenced itself.
    package var lastFence: SelfFenceWord?
    package var fenceReason = ""

    package init() {}
}
