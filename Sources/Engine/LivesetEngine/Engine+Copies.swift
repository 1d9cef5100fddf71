import PoolModel

// Checks that all hosts use the same statefile and that it keeps what was written (section 10).
extension Engine {
    /// Whether the statefile rolled back within the last storage timeout Ts ([COPY-2]).
    ///
    /// This host decides nothing during that time, because its peers may still have to rewrite lost records.
    func isRestoring(at now: MonotonicInstant) -> Bool { now - round.wentBackAt <= timing.storageTimeout }

    /// The peers that use another copy and are either heard or members.
    func elsewhere(at now: MonotonicInstant) -> HostSet {
        var set = HostSet()
        for host in others where peers[host.row].copy.isElsewhere {
            if peers[host.row].isHeard(at: now, timing) || isOfTheView(host) { set.insert(host) }
        }
        return set
    }

    /// Evaluates what this round showed about the peers' copies ([COPY-1]).
    ///
    /// The larger side of a divided pool continues once the smaller side reports that it lost its storage. No
    /// other host continues, because each side could decide against the other.
    mutating func judgeCopies(now: MonotonicInstant) {
        let view = lifecycle == .member ? adopted : known
        let isMember = view.includes(own, incarnation.number)
        let all = view.members.isEmpty ? configuredHosts : view.members
        var side = all.contains(own) ? 1 : 0
        var isAnyElsewhere = false
        var isAnyDoubtful = false
        for host in all where host != own {
            let record = peers[host.row]
            // A member ignores a peer's new incarnation. That incarnation can join once it uses the same
            // copy.
            guard !isMember || record.newest.number == view.entries[host].number else { continue }
            if record.copy.isElsewhere {
                isAnyElsewhere = true
                if !record.saysStorageLost { isAnyDoubtful = true }
            } else if record.copy.isDoubtful {
                isAnyDoubtful = true
            } else if isStorageLive(host, at: now) {
                side += 1
            }
        }
        let isLarger = side * 2 > all.count
        // A slot that a path rewrites repeatedly looks like a slot on another copy, so this check would hide
        // the `repeatsIgnored` mutant.
        let isBlind = mutation.copiesUncompared || mutation.repeatsIgnored
        round.isDivided = !isBlind && (isAnyDoubtful || isAnyElsewhere && !isLarger)
        if round.isDivided { mark(.copy1Divided) }
        if isAnyElsewhere && !round.isDivided { mark(.copy1LargerSide) }
    }

    private func isOfTheView(_ host: HostIndex) -> Bool {
        adopted.includes(host, peers[host.row].newest.number)
    }

    /// Checks what this host's slot held before this round wrote it ([COPY-2]).
    mutating func judgeOwnSlot(_ result: RoundResult, now: MonotonicInstant, into orders: inout Orders) {
        if let found = result.ownSlotBefore { meet(found, now: now, into: &orders) }
        guard let found = result.ownSlotBefore, round.acknowledgedSlot > 0, let written = round.slot else {
            return
        }
        if found.incarnation.nonce == incarnation.nonce && found.incarnation.boot == incarnation.boot {
            let age = written.sequence &- found.sequence
            guard found.sequence < round.acknowledgedSlot,
                !round.history.mayLand(age: age, repeats: settings.pathMayRepeatWrites)
            else { return }
            return recordWentBack(
                found: found.sequence,
                expected: round.acknowledgedSlot,
                now: now,
                into: &orders
            )
        }
        // A write of a former incarnation may land late, but only for a limited time.
        guard round.isLateWriteWaitOver, now - startedAt > settings.largestD else { return }
        let isFormer =
            found.incarnation.number < incarnation.number
            || found.incarnation.number == incarnation.number && found.incarnation.boot == incarnation.boot
        if isFormer {
            recordWentBack(found: found.sequence, expected: round.acknowledgedSlot, now: now, into: &orders)
        } else if reported.otherWriter != found.incarnation.nonce {
            reported.otherWriter = found.incarnation.nonce
            orders.append(.announce(.readBackMismatch(.otherWriter(found.incarnation))))
        }
    }

    /// Reports a statefile rollback and schedules a rewrite of this host's newest ballot record.
    mutating func recordWentBack(
        found: UInt64,
        expected: UInt64,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        if !isRestoring(at: now) {
            mark(.copy2WentBack)
            orders.append(.announce(.readBackMismatch(.wentBack(found: found, expected: expected))))
        }
        round.wentBackAt = now
        round.isWanted = true
        if !mutation.lossUnrepaired { book.rewrite() }
    }
}
