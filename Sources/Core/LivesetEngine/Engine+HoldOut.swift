import PoolModel

// A host that flaps or fences itself again and again stays out, but never at the price of the whole pool
// ([FAULT-7], [FAULT-8]).
extension Engine {
    /// The end of the former life does not count against this host when the pool ended with it: no view
    /// recorded its removal, and nobody of the last view lives.
    mutating func judgeFormerEnd(now: MonotonicInstant, into orders: inout Orders) {
        guard start.endedUncleanly, !mutation.poolEndsCount else { return }
        let entry = known.entries[own]
        let hasPoolEnded =
            entry.standing == .member ? liveMembers(now: now).isEmpty : entry.reason == .formedWithout
        guard hasPoolEnded else { return }
        mark(.fault8Forgiven)
        isHeldOut = start.earlierHoldOut != nil
        orders.append(.announce(.formerEndForgiven))
    }

    /// A host that is held out joins after all when no member has lived for D: then it is the pool's best.
    mutating func reconsiderHoldOut(now: MonotonicInstant, into orders: inout Orders) {
        guard life == .joining, isHeldOut, isStorageLive(at: now), known.state != .disabled,
            !isAnyMemberAlive(now: now)
        else {
            aloneSince = nil
            return
        }
        let since = aloneSince ?? now
        aloneSince = since
        guard now - since >= settings.largestD else { return }
        mark(.fault8GaveWay)
        isHeldOut = false
        aloneSince = nil
        round.isWanted = true
        orders.append(.announce(.holdOutGaveWay))
    }

    private func isAnyMemberAlive(now: MonotonicInstant) -> Bool {
        if !liveMembers(now: now).isEmpty { return true }
        return others.contains {
            peers[$0.row].isHeard(at: now, timing) && peers[$0.row].heartbeatPhase == .member
        }
    }
}
