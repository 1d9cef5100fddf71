import PoolModel

/// What the engine knows of this host's gate.
struct GateState: BitwiseCopyable, StateCodable {
    /// The daemon's report on whether all traffic of the pool's VMs passes the gate.
    enum Proof: UInt8, BitwiseCopyable { case unknown, holds, lacking }

    var proof = Proof.unknown
    /// The newest view for which this run has proposed to change its gated mark.
    var changeIn = Epoch.zero
    /// The end of the last lease, while this host waits for a new lease.
    var isolatedSince: MonotonicInstant?
    var returnedAt = MonotonicInstant.distantPast
    /// When the last proof before `returnedAt` was issued; the distant past if the host had withdrawn.
    var cutOffAt = MonotonicInstant.distantPast
    /// Until when the fence loop may feed without a lease.
    var permitUntil = MonotonicInstant.distantPast
    /// Until when the gate is open without a lease, because this host is empty ([GATE-6]).
    var openUntil = MonotonicInstant.distantPast

    mutating func code(in coder: inout StateCoder) {
        coder.code(&proof)
        coder.code(&changeIn)
        coder.code(&isolatedSince, blank: .distantPast)
        coder.code(&returnedAt)
        coder.code(&cutOffAt)
        coder.code(&permitUntil)
        coder.code(&openUntil)
    }
}

extension Slot {
    /// Whether the owner's gate was in force when the slot was written.
    ///
    /// The flag is stored as the owner's own entry of `grantAges`, which has no other use.
    var isGateInForce: Bool {
        get { grantAges[owner] != .none }
        set { grantAges[owner] = newValue ? GrantAge(milliseconds: 0) : .none }
    }
}

// A fence that can be taken back ([GATE-1] to [GATE-6], decision 0240).
extension Engine {
    // MARK: The mark

    /// Whether a ballot of this host may yet decide a view that changes this host's gated mark.
    private var isMarkInDoubt: Bool {
        gate.changeIn > adopted.epoch
            || book.record.bal != .none && book.record.proposal.epoch > adopted.epoch
                && changesMark(book.record.proposal)
    }

    private func changesMark(_ view: View) -> Bool {
        view.includes(own, incarnation.number) && view.entries[own].isGated != adopted.entries[own].isGated
    }

    /// Whether peers may rely on this host's gate, so that it must stay in place.
    var mayBeGated: Bool {
        switch lifecycle {
        // Until a good round follows the late-write wait, a ballot of the former run may still mark this
        // host.
        case .member:
            gate.proof == .holds || adopted.entries[own].isGated || isMarkInDoubt
                || !round.hadGoodAfterLateWriteWait
        case .resuming, .fencing, .departing: watchdog != .closed || lifecycle == .resuming
        case .surveying, .numbering, .joining, .holding, .arming, .renouncing, .gone, .disabled, .unguarded:
            false
        }
    }

    /// Remembers that phase 2 of a ballot begins with `view`.
    mutating func recordProposal(_ view: View) {
        if lifecycle == .member, changesMark(view) { gate.changeIn = view.epoch }
    }

    /// Sets or clears this host's gated mark in `view`, and returns whether that is a reason to propose the
    /// view.
    mutating func markGate(in view: inout View) -> Bool {
        Self.dropIdleGates(in: &view)
        guard view.state == .active else { return false }
        switch gate.proof {
        case .unknown: break
        case .holds: if watchdog.isOpen, !isLeaving { view.entries[own].isGated = true }
        case .lacking: view.entries[own].isGated = false
        }
        if changesMark(view) { mark(view.entries[own].isGated ? .gate1Marked : .gate1Cleared) }
        return changesMark(view) || isMarkInDoubt
    }

    /// Clears the gated marks of absent hosts, and those of members if the pool is not active.
    static func dropIdleGates(in view: inout View) {
        for host in view.entries.hosts(where: \.isGated) {
            let standing = view.entries[host].standing
            view.entries[host].isGated = standing == .removed || standing == .member && view.state == .active
        }
    }

    /// How long this host waits before it proposes only its gated mark, so that the hosts of a new pool take
    /// turns.
    var markingTurn: TimeSpan {
        guard gate.proof == .holds else { return .zero }
        return timing.ballotBackoffStep
            * members.subtracting(adopted.entries.hosts(where: \.isGated)).rank(of: own)
    }

    // MARK: Isolation

    /// Whether this host waits behind its gate when it has no lease, instead of resetting.
    func mayIsolate(at now: MonotonicInstant) -> Bool {
        guard gate.proof == .holds, lifecycle == .member, adopted.state == .active, watchdog.isOpen,
            adopted.entries[own].isGated && !isMarkInDoubt || mutation.isolatedUnmarked,
            round.hadGoodAfterLateWriteWait, !fence.isUnguarding, !givesWayToStorage(at: now)
        else { return false }
        if mayWithdraw, isLeaving || mutation.spareWithdraws { return false }
        return now - (gate.isolatedSince ?? now) < settings.isolationLimit
    }

    /// Begins or continues the wait after the end of the lease; false if the host has to stop instead.
    mutating func staysIsolated(now: MonotonicInstant, into orders: inout Orders) -> Bool {
        guard mayIsolate(at: now) else {
            if now - (gate.isolatedSince ?? now) >= settings.isolationLimit { mark(.gate2Limit) }
            return false
        }
        guard gate.isolatedSince == nil else { return true }
        mark(.gate2Isolated)
        gate.isolatedSince = lease.until
        let end = lease.until + settings.isolationLimit
        orders.append(.announce(.isolated(until: end, isEmpty: mayWithdraw)))
        return true
    }

    /// Whether every other member has written in this view since this host's rounds work again.
    ///
    /// Then none of them uses another copy of the statefile ([GATE-3]).
    var doAllWriteHere: Bool {
        members.without(own).allSatisfy { host in
            let record = peers[host.row]
            return record.freshAt > round.goodSince && record.slot.epoch == adopted.epoch
                && record.slot.incarnation.number == adopted.entries[host].number
        }
    }

    /// Ends the wait if a proof has given a lease again.
    mutating func recordReturn(now: MonotonicInstant, into orders: inout Orders) {
        guard let since = gate.isolatedSince.take() else { return }
        mark(lease.ground == .storage ? .gate3ByStorage : .gate3ByPromise)
        (gate.cutOffAt, gate.returnedAt, wantsHeartbeat) = (since - timing.grace, now, true)
        orders.append(.announce(.isolationEnded(now - gate.cutOffAt)))
    }

    /// Renews the fence loop's permit to feed without a lease; if the engine hangs, the permit expires
    /// ([SAFE-4]).
    mutating func permitIsolation(now: MonotonicInstant, into orders: inout Orders) {
        guard gate.proof == .holds, lease.hasStarted, lease.until - now < timing.shortLease,
            gate.permitUntil - now < timing.isolationPermit * 3 / 4, mayIsolate(at: now)
        else { return }
        gate.permitUntil = now + timing.isolationPermit
        orders.append(.permitIsolation(until: gate.permitUntil))
    }

    /// Keeps the gate of an isolated host open while the host runs no VM of the pool, for its other VMs and
    /// its statefile.
    ///
    /// The lease is over by then, so no VM of the pool can start ([GATE-6]).
    mutating func keepGateOpen(now: MonotonicInstant, into orders: inout Orders) {
        guard gate.isolatedSince != nil, gate.openUntil < gate.permitUntil,
            mayWithdraw || mutation.openWithGuests, mayIsolate(at: now)
        else { return }
        mark(.gate6Open)
        gate.openUntil = gate.permitUntil
        orders.append(.keepGateOpen(until: gate.openUntil))
    }

    // MARK: The others

    /// Whether the incarnation that `entry` names has the shorter certainly-dead time D: it is marked as
    /// gated, and has no slower times.
    func hasGatedBound(_ host: HostIndex, _ entry: ViewEntry) -> Bool {
        let record = peers[host.row]
        return entry.isGated && record.verdict == .valid && record.newest.number == entry.number
            && record.slot.incarnation.number == entry.number && record.slot.isGateInForce
            && record.largestD <= timing.certainlyDead && record.largestG <= timing.grace
    }

    /// Whether `host` may be behind its gate, and this host has itself only just returned.
    func isAwaitedBack(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        guard adopted.entries[host].isGated, !peers[host.row].gaveNotice, !mutation.returnersNotAwaited
        else { return false }
        return gate.isolatedSince != nil
            || now - gate.returnedAt < settings.returnWait
                && (peers[host.row].heardAt <= gate.returnedAt || peers[host.row].isolatedSince != nil)
    }

    /// Whether this host has just come back from a withdrawal, and `view` would leave a gated member out.
    func awaitsMember(outside view: View, at now: MonotonicInstant) -> Bool {
        guard now - gate.returnedAt < settings.returnWait, formsByForceAfter != known.epoch,
            !mutation.returnersNotAwaited
        else { return false }
        return known.members.intersection(view.removed).contains { known.entries[$0].isGated }
    }

    /// Whether `host` is heard, but has said for long that it gets no lease.
    func isIsolatedInVain(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        guard let since = peers[host.row].isolatedSince, !mutation.isolatedHeardStays else { return false }
        return hearsMember(host, at: now) && now - since >= timing.networkTimeout
            && stillness(of: host, at: now) >= timing.gatedRemovalWait
    }
}
