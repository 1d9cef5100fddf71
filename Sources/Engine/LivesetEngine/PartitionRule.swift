import PoolModel

/// The partition rule's decision about the members.
enum PartitionVerdict: BitwiseCopyable, Equatable {
    /// All storage-live members hear each other, or no host has been apart for long enough.
    case nothing
    /// These hosts stay, and the others should be removed.
    case keep(HostSet)
    /// The whole network is gone: hold.
    case hold
}

/// Decides partitions and holds ([FAULT-2], [FAULT-3]).
///
/// The rule watches the hear-graph of the storage-live members until the graph is settled.
struct PartitionRule: BitwiseCopyable {
    /// A snapshot of the members.
    struct Picture: BitwiseCopyable {
        /// All members of the adopted view.
        var members = HostSet()
        /// The members that are storage-live, this host included.
        var live = HostSet()
        /// Per host: links, weight and whom it hears, as its row says (only of live hosts).
        var hosts = PerHost<PartitionHost>(repeating: PartitionHost())
        /// Per live host: the members that it hears.
        var hears = PerHost<HostSet>(repeating: HostSet())
        /// The live members whose rows say that none of their heartbeat ports has a carrier.
        var withoutLinks = HostSet()
        /// A live member's row says that a hold is in force.
        var someoneHolds = false
        /// The oldest moment at which a live member's row was last seen changed.
        var oldestRow = MonotonicInstant.distantFuture
        /// The master of the adopted view.
        var master: HostIndex?
        /// How long a host may be outside the best clique.
        var limit = TimeSpan.zero
        /// The limit for a host without links ([FAULT-11]).
        var limitWithoutLinks = TimeSpan.zero
    }

    /// A hold is in force.
    private(set) var isHolding = false
    private var graph: UInt64 = 0
    private var changedAt = MonotonicInstant.distantPast
    private var firstLossAt: MonotonicInstant?
    private var holdEndedAt = MonotonicInstant.distantPast
    /// The best clique, and a hash of the search's inputs; the search is too costly for every tick.
    private var best = HostSet()
    private var bestKey: UInt64 = 0
    /// Since when each host is outside the best clique, and without links; `distantFuture` if it is not.
    private var apartSince = PerHost<MonotonicInstant>(repeating: .distantFuture)
    private var withoutLinksSince = PerHost<MonotonicInstant>(repeating: .distantFuture)
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    /// No hold is in force, and no lost connection is being watched.
    var isIdle: Bool { !isHolding && firstLossAt == nil }

    /// Forgets the hold and the hear-graph, but keeps the reached clauses.
    mutating func reset() {
        let passed = reached
        self = PartitionRule()
        reached = passed
    }

    /// Fills in the edges of `picture` and decides what to do.
    mutating func judge(
        _ picture: inout Picture,
        policy: EvenPartitionPolicy,
        timing: Timing,
        now: MonotonicInstant,
        _ mutation: Mutation = Mutation()
    ) -> PartitionVerdict {
        let edges = connect(&picture)
        if isHolding {
            let endsByNetOK = mutation.holdEndsByNetOK && netOKCount(picture) > 0
            guard edges > 0 || picture.live.count < 2 || endsByNetOK else { return .hold }
            if edges > 0 { reached.insert(.fault3HoldEnded) }
            // Edges return one by one. Any edge that is still missing counts as a new loss.
            let began = firstLossAt
            reset()
            holdEndedAt = now
            if mutation.limitCountsInHold { (holdEndedAt, firstLossAt) = (.distantPast, began) }
        } else if picture.someoneHolds && !mutation.holdEndsByNetOK && edges == 0 && picture.live.count >= 2 {
            isHolding = true
            reached.insert(.fault3HoldPassedOn)
            return .hold
        }
        let pairs = picture.live.count * (picture.live.count - 1) / 2
        guard edges < pairs else {
            if firstLossAt != nil { reached.insert(.fault2Healed) }
            reset()
            return .nothing
        }
        let isClear = isSettled(picture, timing: timing, now: now)
        // Date the loss back, because it is noticed only after the network timeout Tn.
        let lostAt = max(changedAt - timing.networkTimeout, holdEndedAt)
        for host in picture.members {
            let since = min(withoutLinksSince[host], firstLossAt == now ? lostAt : now)
            withoutLinksSince[host] = picture.withoutLinks.contains(host) ? since : .distantFuture
        }
        guard isClear || mutation.unsettledPartition else { return .nothing }
        chooseBest(picture)
        if best.count <= 1 && mustHold(picture, policy: policy) {
            isHolding = true
            reached.insert(.fault3HoldBegun)
            return .hold
        }
        if !best.subtracting(picture.live).isEmpty { reached.insert(.fault2StorageLostStays) }
        let since = mutation.limitCountsInHold ? firstLossAt ?? lostAt : lostAt
        let overdue = overdueHosts(picture, lostAt: since, now: now, mutation)
        return overdue.isEmpty ? .nothing : .keep(picture.members.subtracting(overdue))
    }

    private mutating func chooseBest(_ picture: Picture) {
        let netOK = picture.hosts.hosts { $0.netOK }
        let key = (graph ^ netOK.bits) &* 0x9e37_79b9_7f4a_7c15 &+ UInt64(picture.master?.rawValue ?? .max)
        guard key != bestKey || best.isEmpty else { return }
        best = CliqueSearch.best(among: picture.members, hosts: picture.hosts, master: picture.master).members
        bestKey = key
    }

    /// The hosts that have been outside the best clique for their limit; a host that is newly outside counts
    /// from `lostAt`.
    private mutating func overdueHosts(
        _ picture: Picture,
        lostAt: MonotonicInstant,
        now: MonotonicInstant,
        _ mutation: Mutation
    ) -> HostSet {
        var overdue = HostSet()
        for host in HostSet(first: HostIndex.limit) {
            let isApart = picture.members.contains(host) && !best.contains(host)
            apartSince[host] = isApart ? min(apartSince[host], lostAt) : .distantFuture
            guard isApart else { continue }
            let darkSince = max(apartSince[host], withoutLinksSince[host])
            if now - apartSince[host] >= picture.limit || mutation.channelLimitSkipped {
                overdue.insert(host)
            } else if darkSince != .distantFuture, now - darkSince >= picture.limitWithoutLinks {
                reached.insert(.fault11NoLinks)
                overdue.insert(host)
            } else {
                reached.insert(.fault2Waits)
            }
        }
        return overdue
    }

    /// Derives mutual edges from the rows; returns the number of edges between storage-live members.
    ///
    /// A storage-lost member counts as connected to the hosts that hear it, and to other storage-lost
    /// members.
    private func connect(_ picture: inout Picture) -> Int {
        var edges = 0
        for left in picture.members {
            for right in picture.members where right > left {
                let leftLive = picture.live.contains(left)
                let rightLive = picture.live.contains(right)
                let connected =
                    (!leftLive || picture.hears[left].contains(right))
                    && (!rightLive || picture.hears[right].contains(left))
                guard connected else { continue }
                picture.hosts[left].connected.insert(right)
                picture.hosts[right].connected.insert(left)
                if leftLive && rightLive { edges += 1 }
            }
        }
        return edges
    }

    /// [FAULT-3]: every clique is a single host, and nothing tells the sides apart.
    private mutating func mustHold(_ picture: Picture, policy: EvenPartitionPolicy) -> Bool {
        guard picture.members.count == 2 else { return picture.members.count > 2 }
        let netOK = netOKCount(picture)
        if netOK == 1 {
            reached.insert(.fault3NetOKDecides)
        } else if policy == .tieBreak {
            reached.insert(.fault3TieBreak)
        }
        return netOK != 1 && policy == .hold
    }

    private func netOKCount(_ picture: Picture) -> Int {
        var count = 0
        for host in picture.members where picture.hosts[host].netOK { count += 1 }
        return count
    }

    /// Whether the hear-graph is *settled* ([FAULT-2]).
    ///
    /// The graph must be unchanged for the network timeout Tn, every row must be newer than the last change,
    /// and the first loss must be at least Tn old. The wait ends after 3 Tn in any case.
    private mutating func isSettled(_ picture: Picture, timing: Timing, now: MonotonicInstant) -> Bool {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        func mix(_ word: UInt64) { hash = (hash ^ word) &* 0x9e37_79b9_7f4a_7c15; hash ^= hash >> 29 }
        mix(picture.members.bits)
        mix(picture.live.bits)
        for host in picture.live { mix(picture.hears[host].bits) }
        guard let firstLoss = firstLossAt else {
            firstLossAt = now
            changedAt = now
            graph = hash
            return false
        }
        if hash != graph {
            graph = hash
            changedAt = now
            reached.insert(.fault2Anew)
        }
        let isStill =
            now - changedAt >= timing.networkTimeout && now - firstLoss >= timing.networkTimeout
            && picture.oldestRow > changedAt
        let isLate = now - firstLoss >= timing.partitionWaitLimit
        if isStill || isLate { reached.insert(isStill ? .fault2Settled : .fault2Bound) }
        return isStill || isLate
    }
}

extension PartitionRule: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&isHolding)
        coder.code(&graph)
        coder.code(&changedAt)
        coder.code(&firstLossAt, blank: .distantPast)
        coder.code(&holdEndedAt)
        coder.code(&best)
        coder.code(&bestKey)
        coder.code(&apartSince)
        coder.code(&withoutLinksSince)
    }
}
