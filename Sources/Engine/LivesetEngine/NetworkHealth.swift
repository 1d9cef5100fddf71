import PoolModel

/// netOK: whether this host's links are healthy (section 6, [FAULT-3]).
///
/// netOK turns false as soon as a carrier or ping target fails. It turns true only after all carriers and
/// targets have been up for `Timing.netOKDelay` without a break. A reconnected cable therefore never decides
/// a partition before a heartbeat has crossed it.
struct NetworkHealth: BitwiseCopyable {
    private var isUp = true
    private var upSince: MonotonicInstant
    /// What the slot and the heartbeats say.
    private(set) var isPublishedOK = false
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    /// Starts observing the links at `now`.
    init(now: MonotonicInstant) { upSince = now }

    /// Records the raw state of the carriers and ping targets.
    mutating func observe(allUp: Bool, now: MonotonicInstant) {
        if allUp && !isUp { upSince = now }
        isUp = allUp
        guard !allUp else { return }
        reached.insert(isPublishedOK ? .fault3NetOKLost : .fault3NetOKBroken)
        isPublishedOK = false
    }

    /// Publishes OK once the links have been up long enough.
    mutating func advance(now: MonotonicInstant, timing: Timing, _ mutation: Mutation = Mutation()) {
        let hold = mutation.netOKAtOnce ? .zero : timing.netOKDelay
        guard isUp, !isPublishedOK, now - upSince >= hold else { return }
        reached.insert(.fault3NetOKGained)
        isPublishedOK = true
    }
}

extension NetworkHealth: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&isUp)
        coder.code(&upSince)
        coder.code(&isPublishedOK)
    }
}
