import PoolModel

/// The partition rule's decision about the members.
enum PartitionVerdict: BitwiseCopyable, Equatable {
    /// All storage-live members hear each other, or the hear-graph is not settled yet.
    case nothing
    /// These hosts stay, and the others should be removed.
    case keep(HostSet)
    /// The whole network is gone: hold.
    case hold
}

/// Decides partitions and holds ([FAULT-2], [FAULT-3]).
///
/// It watches the hear-graph of the storage-live members until the graph is settled.
struct PartitionRule: BitwiseCopyable {
    /// A snapshot of the members.
    struct Picture: BitwiseCopyable {
        /// All members of the adopted view.
        var members = HostSet()
        /// Those that are storage-live, this host included.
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
        /// No partition is decided before its first loss is this old, even if lost links explain it.
        var timeout = TimeSpan.zero
    }

    /// A hold is in force.
    private(set) var isHolding = false
    private var graph: UInt64 = 0
    private var changedAt = MonotonicInstant.distantPast
    private var firstLossAt: MonotonicInstant?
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
            isHolding = false
            if edges > 0 { reached.insert(.fault3HoldEnded) }
            // Edges return one by one. Any edge that is still missing counts as a new loss and must settle
            // again.
            firstLossAt = nil
        } else if picture.someoneHolds && !mutation.holdEndsByNetOK && edges == 0 && picture.live.count >= 2 {
            isHolding = true
            reached.insert(.fault3HoldPassedOn)
            return .hold
        }
        let pairs = picture.live.count * (picture.live.count - 1) / 2
        guard edges < pairs else {
            if firstLossAt != nil { reached.insert(.fault2Healed) }
            firstLossAt = nil
            return .nothing
        }
        let isClear = isSettled(picture, timing: timing, now: now) || isExplained(picture, mutation)
        guard isClear && now - (firstLossAt ?? now) >= picture.timeout || mutation.unsettledPartition else {
            return .nothing
        }
        let best = CliqueSearch.best(among: picture.members, hosts: picture.hosts, master: picture.master)
        if best.size <= 1 && mustHold(picture, policy: policy) {
            isHolding = true
            reached.insert(.fault3HoldBegun)
            return .hold
        }
        if !best.members.subtracting(picture.live).isEmpty { reached.insert(.fault2StorageLostStays) }
        return best.members == picture.members ? .nothing : .keep(best.members)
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

    /// Whether the hosts without links explain every missing edge, so that nothing is left to settle.
    ///
    /// The others must all have netOK. After a switch has rebooted they do not, and a host whose port comes
    /// back last gets the full wait ([FAULT-11]).
    private mutating func isExplained(_ picture: Picture, _ mutation: Mutation) -> Bool {
        let rest = picture.members.subtracting(picture.withoutLinks)
        guard !picture.withoutLinks.isEmpty, picture.live == picture.members,
            rest.count >= min(2, picture.members.count - 1)
        else { return false }
        for host in picture.withoutLinks where !picture.hears[host].isEmpty { return false }
        for host in rest {
            guard picture.hears[host] == rest.without(host) else { return false }
            guard picture.hosts[host].netOK || mutation.lostLinksAlone else { return false }
        }
        reached.insert(.fault11Explained)
        return true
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
    /// It must be unchanged for Tn, every row must be newer than the last change, and the first loss must be
    /// at least Tn old. The wait ends after 3 Tn in any case.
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
    }
}
