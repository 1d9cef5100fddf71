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
    /// The latest end that LEASE-S, LEASE-M or LEASE-A gave; [LEASE-Q] counts from it.
    private(set) var baseEnd = MonotonicInstant.distantPast
    /// When LEASE-A last gave a lease.
    private var allLostHeldAt = MonotonicInstant.distantPast
    /// The largest view size, and all members seen, since storage was lost.
    private var largestView = 0
    private var seenMembers = HostSet()
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    /// A lease with these ends; by default none.
    init(until: MonotonicInstant = .distantPast, baseEnd: MonotonicInstant = .distantPast) {
        (self.until, self.baseEnd) = (until, baseEnd)
    }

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
        now - allLostHeldAt < timing.unevenStallWindow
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
        } else if let echoed = kthNewest(needed, of: HostSet(first: peers.count), { peers[$0].newestEcho }) {
            take(min(echoed, granted) + timing.grace, .vouched, .leaseMEchoes)
        } else {
            reached.insert(.leaseMTooFew)
        }
    }

    /// The k-th newest of the instants that `instant` gives for the rows of `hosts`; nil if fewer have one.
    private func kthNewest(_ k: Int, of hosts: HostSet, _ instant: (Int) -> MonotonicInstant)
        -> MonotonicInstant?
    {
        var ceiling = MonotonicInstant.distantFuture
        var found = 0
        while true {
            var best = MonotonicInstant.distantPast
            var count = 0
            for host in hosts {
                let next = instant(host.row)
                guard next < ceiling else { continue }
                if next > best { (best, count) = (next, 1) } else if next == best { count += 1 }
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

    /// Extends the lease while this host and those that promise are a majority of the view ([LEASE-Q]).
    ///
    /// `others` are the other members. The lease ends at most `limit`, which is Tm, after the other leases.
    mutating func takeMajority(
        peers: [PeerRecord],
        others: HostSet,
        limit: TimeSpan,
        grace: TimeSpan,
        now: MonotonicInstant,
        _ mutation: Mutation = Mutation()
    ) {
        guard hasStarted, limit > .zero, var needed = MajorityRule.partnersNeeded(inViewOf: others.count + 1)
        else { return }
        if mutation.halfIsMajority { needed = others.count / 2 }
        let promised = kthNewest(needed, of: others) {
            mutation.onlyAllLostCounts ? peers[$0].newestAllLost : peers[$0].newestPromise
        }
        guard let promised else { return }
        until = max(
            until,
            min(promised + grace, mutation.majorityUnlimited ? .distantFuture : baseEnd + limit)
        )
        // A promise that came just after the last one of the other leases does not show a living majority.
        guard now >= baseEnd, now < until, now - promised < grace / 2 else { return }
        reached.insert(.leaseQTaken)
        ground = .majority
    }

    private mutating func take(_ instant: MonotonicInstant, _ ground: LeaseGround, _ clause: Clause) {
        guard instant > baseEnd else { return }
        reached.insert(clause)
        (baseEnd, until) = (instant, max(until, instant))
        self.ground = ground
    }
}

extension LeaseRule: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&until)
        coder.code(&ground)
        coder.code(&baseEnd)
        coder.code(&allLostHeldAt)
        coder.code(&largestView)
        coder.code(&seenMembers)
    }
}
