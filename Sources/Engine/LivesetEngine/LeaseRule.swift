import PoolModel

/// This host's lease: how long it may run, and on which proof (protocol.md, section 5).
///
/// A lease never has to be shortened. The other hosts wait out every renewal before they certify a death
/// ([DEAD-1] (b) and (c)).
struct LeaseRule: BitwiseCopyable {
    /// Until when this host may run.
    private(set) var until = MonotonicInstant.distantPast
    /// What the newest lease rests on.
    private(set) var ground = LeaseGround.none
    /// The latest end that LEASE-S, LEASE-M or LEASE-A gave; [LEASE-Q] counts from it.
    private(set) var baseEnd = MonotonicInstant.distantPast
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    /// A lease with these ends; by default none.
    init(until: MonotonicInstant = .distantPast, baseEnd: MonotonicInstant = .distantPast) {
        (self.until, self.baseEnd) = (until, baseEnd)
    }

    /// Whether any lease was ever given to this run.
    var hasStarted: Bool { until != .distantPast }

    /// Whether the lease has expired.
    func hasEnded(at now: MonotonicInstant) -> Bool { hasStarted && now >= until }

    /// Forgets everything: the host took a new number.
    mutating func reset() {
        let passed = reached
        self = LeaseRule()
        reached = passed
    }

    /// Extends the lease after a good round issued at `issue` ([LEASE-S]).
    mutating func applyRound(issuedAt issue: MonotonicInstant, grace: TimeSpan) {
        extend(issue + grace, .storage, .leaseSRound)
    }

    /// Extends the lease by the grant that answered the heartbeat issued at `issue` ([LEASE-M]).
    mutating func applyGrant(issuedAt issue: MonotonicInstant, grace: TimeSpan) {
        if issue != .distantPast { extend(issue + grace, .vouched, .leaseMLease) }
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
    mutating func applyAllLost(
        oldest: MonotonicInstant,
        isAlone: Bool,
        now: MonotonicInstant,
        grace: TimeSpan
    ) {
        guard oldest != .distantPast, oldest + grace > now else { return }
        extend(oldest + grace, .allLost, isAlone ? .leaseAAlone : .leaseAAll)
    }

    /// Extends the lease while this host and those that promise are a majority of the view ([LEASE-Q]).
    ///
    /// `others` are the other members. The lease ends at most `limit`, which is Tm, after the other leases.
    mutating func applyMajority(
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
        let promised = kthNewest(needed, of: others) { peers[$0].newestPromise }
        guard let promised else { return }
        until = max(
            until,
            min(promised + grace, mutation.majorityUnlimited ? .distantFuture : baseEnd + limit)
        )
        // Name the majority as the ground only on a recent promise. A promise that came just after the other
        // leases' last proof does not show a living majority.
        guard now >= baseEnd, now < until, now - promised < grace / 2 else { return }
        reached.insert(.leaseQTaken)
        ground = .majority
    }

    private mutating func extend(_ instant: MonotonicInstant, _ ground: LeaseGround, _ clause: Clause) {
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
    }
}
