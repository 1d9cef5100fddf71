import PoolModel

/// This host's lease: how long it may run, and on which proof (section 5).
///
/// A lease never has to be shortened. Every promise behind it is counted before this host is certified dead
/// ([DEAD-1] (b) and (c)).
struct LeaseRule: BitwiseCopyable {
    /// Until when this host may run.
    private(set) var until = MonotonicInstant.distantPast
    /// What the newest lease rests on.
    private(set) var ground = LeaseGround.none
    /// When LEASE-A last gave a lease.
    private var allLostHeldAt = MonotonicInstant.distantPast
    /// The largest view size, and all members seen, since storage was lost.
    private var largestView = 0
    private var seenMembers = HostSet()
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    /// Whether any lease was ever given to this run.
    var hasStarted: Bool { until != .distantPast }

    /// Whether the lease has expired; no later proof renews it.
    func hasEnded(at now: MonotonicInstant) -> Bool { hasStarted && now >= until }

    /// Forgets everything: the host took a new number.
    mutating func reset() {
        let passed = reached
        self = LeaseRule()
        reached = passed
    }

    /// Tracks the view for the majority of [LEASE-M] (a), which uses the largest view since storage was lost.
    mutating func follow(members: HostSet, isStorageLost: Bool) {
        if isStorageLost {
            seenMembers = seenMembers.union(members)
            largestView = max(largestView, members.count)
        } else {
            seenMembers = members
            largestView = members.count
        }
    }

    /// Whether [LEASE-M] (a) is waived, because this host recently had a LEASE-A lease.
    private func isWaived(at now: MonotonicInstant, _ timing: Timing) -> Bool {
        now - allLostHeldAt < max(timing.networkTimeout, .seconds(30))
    }

    /// Whether a grant could help; if not, the host asks for none, so that its certificate comes sooner.
    func couldUseGrant(
        at now: MonotonicInstant,
        members: HostSet,
        policy: StorageLossPolicy,
        _ timing: Timing
    ) -> Bool {
        guard policy != .fence else { return false }
        return policy == .stayThroughStall || isWaived(at: now, timing) || largestView > 2
            || needed(members) <= 0
    }

    /// k of [LEASE-M]: how many peers must echo, not counting the hosts that left the view.
    private func needed(_ members: HostSet) -> Int {
        largestView / 2 + 1 - seenMembers.subtracting(members).count
    }

    /// Extends the lease after a good round issued at `issue` ([LEASE-S]).
    mutating func takeRound(issuedAt issue: MonotonicInstant, grace: TimeSpan) {
        take(issue + grace, .storage, .leaseSRound)
    }

    /// Extends the lease from vouches ([LEASE-M]).
    ///
    /// `peers` holds the issue times of the heartbeats that peers echoed. `granted` is that of the newest
    /// grant.
    mutating func takeVouches(
        peers: [PeerRecord],
        members: HostSet,
        granted: MonotonicInstant,
        policy: StorageLossPolicy,
        timing: Timing,
        now: MonotonicInstant
    ) {
        guard policy != .fence, granted != .distantPast else { return }
        let needed = needed(members)
        if policy == .stayThroughStall || isWaived(at: now, timing) || needed <= 0 {
            take(granted + timing.grace, .vouched, needed <= 0 ? .leaseMDeparted : .leaseMWaived)
        } else if let echoed = kthNewestEcho(needed, peers: peers) {
            take(min(echoed, granted) + timing.grace, .vouched, .leaseMEchoes)
        } else {
            reached.insert(.leaseMTooFew)
        }
    }

    /// The k-th newest issue time that peers echoed; nil if fewer than k peers echoed.
    private func kthNewestEcho(_ k: Int, peers: [PeerRecord]) -> MonotonicInstant? {
        var ceiling = MonotonicInstant.distantFuture
        var found = 0
        while true {
            var best = MonotonicInstant.distantPast
            var count = 0
            for index in peers.indices where peers[index].newestEcho < ceiling {
                let echo = peers[index].newestEcho
                if echo > best { (best, count) = (echo, 1) } else if echo == best { count += 1 }
            }
            if best == .distantPast { return nil }
            found += count
            if found >= k { return best }
            ceiling = best
        }
    }

    /// Extends the lease when every other member sends all-lost in this epoch ([LEASE-A]).
    ///
    /// `oldest` is the oldest of their newest echoes, or `now` if this host is the only member.
    mutating func takeAllLost(oldest: MonotonicInstant, isAlone: Bool, now: MonotonicInstant, grace: TimeSpan)
    {
        guard oldest != .distantPast, oldest + grace > now else { return }
        if !isAlone { allLostHeldAt = now }
        take(oldest + grace, .allLost, isAlone ? .leaseAAlone : .leaseAAll)
    }

    private mutating func take(_ instant: MonotonicInstant, _ ground: LeaseGround, _ clause: Clause) {
        guard instant > until else { return }
        reached.insert(clause)
        until = instant
        self.ground = ground
    }
}

extension LeaseRule: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&until)
        coder.code(&ground)
        coder.code(&allLostHeldAt)
        coder.code(&largestView)
        coder.code(&seenMembers)
    }
}
