import PoolModel

// A host that flaps or self-fences repeatedly stays out, unless that would keep the whole pool down
// ([FAULT-7], [FAULT-8]).
extension Engine {
    /// Discounts the former incarnation's end if it was part of a whole-pool outage.
    ///
    /// That is the case if no view recorded its removal and no member of the last view is alive.
    mutating func judgeFormerEnd(now: MonotonicInstant, into orders: inout Orders) {
        guard start.endedUncleanly, !mutation.poolEndsCount else { return }
        let entry = known.entries[own]
        let hasPoolEnded =
            entry.standing == .member ? liveMembers(now: now).isEmpty : entry.reason == .formedWithout
        guard hasPoolEnded else { return }
        mark(.fault8Forgiven)
        isQuarantined = start.earlierQuarantine != nil
        orders.append(.announce(.formerEndForgiven))
    }

    /// Ends the quarantine when no member has been alive for the certainly-dead time D, because the pool then
    /// has no better host.
    mutating func reconsiderQuarantine(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .joining, isQuarantined, isStorageLive(at: now), known.state != .disabled,
            !isAnyMemberAlive(now: now)
        else {
            aloneSince = nil
            return
        }
        let since = aloneSince ?? now
        aloneSince = since
        guard now - since >= settings.largestD else { return }
        mark(.fault8GaveWay)
        isQuarantined = false
        aloneSince = nil
        round.isWanted = true
        orders.append(.announce(.quarantineGaveWay))
    }

    private func isAnyMemberAlive(now: MonotonicInstant) -> Bool {
        if !liveMembers(now: now).isEmpty { return true }
        return others.contains {
            peers[$0.row].isHeard(at: now, timing) && peers[$0.row].heartbeatPhase == .member
        }
    }
}
