import LivesetEngine
import PoolModel

/// The transitions of the core model.
///
/// The production deciders (`CoreDeciders`, `FenceDecisions`) apply the rules. This type only models what can
/// happen to messages, I/O and programs. No reduction hides a violation; each is explained where it is made.
struct CoreModel {
    let plan: CorePlan
    let fence: FenceDecisions
    var deciders: CoreDeciders
    let timing: Timing
    /// The successor states, refilled by each `expand`.
    var next: [(move: CoreMove, state: CoreState)] = []
    /// Whether the expanded state allows a death certificate while the victim is still alive.
    var isViolated = false

    /// The length of a tick.
    ///
    /// The millisecond resolution of grant ages and the allowance for clock errors are much smaller.
    static let tick = TimeSpan.seconds(1)
    static let now = MonotonicInstant(nanoseconds: 1_000_000_000_000)
    /// A margin that makes comparisons of whole ticks exact.
    ///
    /// The margin is less than a tick, and more than the clock error allowed over the longest lease (G + Tm).
    private static let sliver = TimeSpan.milliseconds(20)

    init(_ plan: CorePlan) {
        precondition(plan.grace >= 2 && plan.grace <= 6, "G is 2 to 6 ticks")
        precondition(plan.watchdog >= 1 && plan.watchdog <= 6, "W is 1 to 6 ticks")
        precondition(plan.oldest <= 15, "D + Tm + G + 1 is at most 15 ticks")
        precondition(plan.storageTimeout <= plan.grace, "Ts is at most G")
        self.plan = plan
        // Only `Timing.check` validates times, so a search may use any number of ticks.
        var timing = Timing(.fast)
        timing.grace = CoreModel.tick * plan.grace
        timing.watchdog = CoreModel.tick * plan.watchdog
        timing.storageTimeout = CoreModel.tick * plan.storageTimeout
        timing.networkTimeout = CoreModel.tick * plan.grace
        self.timing = timing
        fence = FenceDecisions(
            timing: timing,
            tick: CoreModel.tick,
            longestLease: plan.grace,
            longestStop: plan.watchdog
        )
        deciders = CoreDeciders(
            timing: timing,
            bound: CoreModel.tick * plan.bound - CoreModel.sliver,
            majorityLease: CoreModel.tick * plan.majorityLease,
            pathMayRepeatWrites: plan.pathMayRepeatWrites
        )
    }

    /// The initial state: all hosts have just completed and seen a good round, and no promise exists.
    var start: CoreState {
        var state = CoreState()
        state.lease = UInt8(plan.grace)
        state.limit = UInt8(plan.grace + plan.majorityLease)
        state.dog = UInt8(plan.watchdog)
        state.heard = UInt8(plan.grace)
        state.promise = UInt8(plan.oldest)
        state.ownPromise = UInt8(plan.oldest)
        state.gapEnd = UInt8(plan.oldest)
        state.voucherDisk.rank = 0
        state.voucherSeen.rank = 0
        // Adopting at once lets the certifier certify earliest. Its own promises must precede the adoption.
        if plan.isReduced, !plan.certifierGrants, !plan.victimReadsViews { state.removal = 1 }
        return canonical(state)
    }

    /// Fills `next` with everything that can follow `state`.
    mutating func expand(_ state: CoreState) {
        next.removeAll(keepingCapacity: true)
        isViolated = false
        moveVictim(state)
        moveVictimDisk(state)
        if plan.hasVoucher {
            moveVoucher(state)
            moveVoucherDisk(state)
        }
        moveCertifier(state)
        pass(state)
    }

    mutating func add(_ move: CoreMove, _ state: CoreState) { next.append((move, canonical(state))) }

    /// Advances one tick; the branch ends if the watchdog resets the victim during it.
    private mutating func pass(_ state: CoreState) {
        guard state.dog > 1 else { return }
        var state = state
        state.dog -= 1
        if state.lease > 0 { state.lease -= 1 }
        if state.limit > 0 { state.limit -= 1 }
        grow(&state.check)
        grow(&state.round)
        grow(&state.voucherRound)
        grow(&state.grant)
        grow(&state.allLost)
        grow(&state.majorityEnd)
        grow(&state.read)
        grow(&state.pendingGrant)
        grow(&state.removal)
        grow(&state.departure)
        grow(&state.promise, to: plan.oldest)
        grow(&state.seenAge, to: plan.oldest)
        grow(&state.voucherSeenAge, to: plan.oldest)
        grow(&state.ownPromise, to: plan.oldest)
        grow(&state.gapEnd, to: plan.oldest)
        grow(&state.heard, to: plan.grace)
        grow(&state.good, to: plan.storageTimeout)
        grow(&state.lastRead, to: plan.storageTimeout + 1)
        expire(&state)
        // Feeding never shortens the victim's incarnation, so a reduced search feeds at every tick.
        if plan.isReduced, state.lease > 0, state.isLatched == 0, state.check == 0 {
            state.dog = UInt8(plan.watchdog)
        }
        add(.tick, state)
    }

    /// Increments an age, up to `limit`.
    private func grow(_ field: inout UInt8, to limit: Int) { field = min(field + 1, UInt8(limit)) }

    /// Increments a field that holds 1 + an age, unless it is 0.
    private func grow(_ field: inout UInt8) {
        if field > 0 { grow(&field, to: plan.oldest + 1) }
    }

    /// Drops everything that is too old to matter.
    private func expire(_ state: inout CoreState) {
        let grace = UInt8(plan.grace)
        // Neither a write nor an echoed heartbeat gives a lease once it is older than the grace period G.
        if state.round > grace { giveUpRound(&state) }
        if state.voucherRound > UInt8(plan.storageTimeout) { giveUpVoucherRound(&state) }
        if state.grant > grace {
            state.grant = plan.slips.contains(.grantDatedAtReceipt) ? grace : 0
        }
        if state.allLost > grace { state.allLost = 0 }
        // The certifier's read fails sooner or later; another one follows.
        if state.read > UInt8(plan.longestRead) { dropRead(&state) }
        // A program that stops for the watchdog timeout W is reset by its own watchdog.
        if state.pendingGrant > UInt8(plan.watchdog) { state.pendingGrant = 0 }
    }

    func dropRead(_ state: inout CoreState) {
        state.read = 0
        state.sample = CoreState.none
        state.voucherSample = .nothing
    }

    /// A write that did not land may land later; the older one of two such writes is forgotten.
    func giveUpRound(_ state: inout CoreState) {
        if plan.lateWrites, state.roundHasLanded == 0 { state.late = state.write }
        (state.round, state.roundHasLanded, state.write) = (0, 0, CoreState.none)
    }

    func giveUpVoucherRound(_ state: inout CoreState) {
        if plan.lateWrites, state.voucherRoundHasLanded == 0 { state.voucherLate = state.voucherWrite }
        (state.voucherRound, state.voucherRoundHasLanded, state.voucherWrite) = (0, 0, .nothing)
    }
}
