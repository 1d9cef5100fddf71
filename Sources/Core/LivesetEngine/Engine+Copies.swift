import PoolModel

// One statefile for all, and one that keeps what was written (section 10).
extension Engine {
    /// For Ts after the statefile went back this host decides nothing: its peers may still have to write
    /// again what it lost ([COPY-2]).
    func isRestoring(at now: MonotonicInstant) -> Bool { now - round.wentBackAt <= timing.storageTimeout }

    /// The peers that read and write another copy, as far as they live or count.
    func elsewhere(at now: MonotonicInstant) -> HostSet {
        var set = HostSet()
        for host in others where peers[host.row].copy.isElsewhere {
            if peers[host.row].isHeard(at: now, timing) || isOfTheView(host) { set.insert(host) }
        }
        return set
    }

    /// Judges what this round showed of the peers' copies ([COPY-1]).
    ///
    /// The smaller side of a divided pool says that it lost its storage, and then the larger one goes on.
    /// No other host does: each side could decide against the other.
    mutating func judgeCopies(now: MonotonicInstant) {
        let view = life == .member ? adopted : known
        let isMember = view.includes(own, incarnation.number)
        let all = view.members.isEmpty ? HostSet(first: settings.hostCount) : view.members
        var side = all.contains(own) ? 1 : 0
        var isAnyElsewhere = false
        var isAnyDoubtful = false
        for host in all where host != own {
            let record = peers[host.row]
            // To a member a new life of another is nobody yet; it joins when it is on the same copy.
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
        // A slot that a path writes again and again looks like one on another copy: this would hide that
        // mutant.
        let isBlind = mutation.copiesUncompared || mutation.repeatsIgnored
        round.isDivided = !isBlind && (isAnyDoubtful || isAnyElsewhere && !isLarger)
        if round.isDivided { mark(.copy1Divided) }
        if isAnyElsewhere && !round.isDivided { mark(.copy1LargerSide) }
    }

    private func isOfTheView(_ host: HostIndex) -> Bool {
        adopted.includes(host, peers[host.row].newest.number)
    }

    /// What the own slot was before this round wrote it ([COPY-2]).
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
            return noteWentBack(
                found: found.sequence,
                expected: round.acknowledgedSlot,
                now: now,
                into: &orders
            )
        }
        // A write of a former life may land late, but not for ever.
        guard round.isQuarantineOver, now - startedAt > settings.largestD else { return }
        let isFormer =
            found.incarnation.number < incarnation.number
            || found.incarnation.number == incarnation.number && found.incarnation.boot == incarnation.boot
        if isFormer {
            noteWentBack(found: found.sequence, expected: round.acknowledgedSlot, now: now, into: &orders)
        } else if told.otherWriter != found.incarnation.nonce {
            told.otherWriter = found.incarnation.nonce
            orders.append(.announce(.readBackMismatch(.otherWriter(found.incarnation))))
        }
    }

    /// The statefile is older than what this host wrote there: it says so, and writes its newest ballot
    /// record again.
    mutating func noteWentBack(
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
        if !mutation.lossUnmended { book.rewrite() }
    }
}
