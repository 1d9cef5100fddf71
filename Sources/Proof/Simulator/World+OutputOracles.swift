import LivesetEngine
import ManagerAPI
import PoolModel

/// Checks everything that a host sends and writes: the order of effects and invariants I4, I6 and I8.
extension World {
    // MARK: Heartbeats

    /// Checks the heartbeat that `host` sends; `oracle.heartbeat` is large, so it is read in place.
    func checkSend(_ host: SimulatedHost) {
        host.number = oracle.heartbeat.incarnation.number
        checkNumber(host, oracle.heartbeat.incarnation.number)
        if let view = oracle.heartbeat.view { checkReported(view, by: host) }
        if oracle.heartbeat.phase.isTombstone { checkTombstone(host, oracle.heartbeat.incarnation.number) }
        let now = host.now
        let areLate = host.run?.shared.ordersAreLate ?? false
        recordEvidence(of: host, at: now)
        if !areLate { checkCarriedMaster(host, at: now) }
        for row in 0..<settings.hostCount where oracle.heartbeat.echoes[HostIndex(row)].kind == .grant {
            let peer = HostIndex(row)
            let standing = host.view.entries[peer]
            if standing.standing != .member || standing.number != oracle.heartbeat.echoes[peer].number {
                broken(
                    "I8",
                    "\(host.index) grants to \(peer), which is no member of its view \(host.view.epoch)"
                )
            }
            if host.acknowledged.vouches[peer] != oracle.heartbeat.echoes[peer].number {
                broken(
                    "LEASE-M",
                    "\(host.index) grants to \(peer), and its slot on disk does not vouch for it"
                )
            }
            if now - host.lastGoodRound > host.timing.storageTimeout, !areLate {
                broken("I8", "\(host.index) grants to \(peer) without a lease by storage of its own")
            }
        }
    }

    /// I4 and [VIEW-2a]: a view that is sent is the only view of its epoch and is on disk.
    private func checkReported(_ view: borrowing View, by host: SimulatedHost) {
        let epoch = view.epoch
        checkHistory(view, reported: host)
        if epoch > oracle.published {
            broken("VIEW-2a", "\(host.index) tells view \(epoch), which stands on no disk")
        }
    }

    /// [INC-1]: a number is in the incarnation file before it is used.
    private func checkNumber(_ host: SimulatedHost, _ number: IncarnationNumber) {
        guard number != .none, !host.isFileSpoilt else { return }
        if let file = host.file, file.number >= number { return }
        broken("INC-1", "\(host.index) uses number \(number), which is not in its own file")
    }

    // MARK: Rounds

    func checkRound(_ host: SimulatedHost, _ request: RoundRequest) {
        guard let slot = request.slot else { return }
        checkNumber(host, slot.incarnation.number)
        if slot.sequence <= host.lastSlotSequence {
            broken("SLOT", "\(host.index) writes its slot with sequence \(slot.sequence) once more")
        }
        host.lastSlotSequence = slot.sequence
        if slot.owner != host.index { broken("SLOT", "\(host.index) writes the slot of \(slot.owner)") }
        if slot.phase.isTombstone { checkTombstone(host, slot.incarnation.number) }
        guard let ballot = request.ballot else { return }
        if ballot.record.owner != host.index {
            broken("VIEW-1", "\(host.index) writes the ballot of another host")
        }
        // A record that repeats what is already on disk is not a new ballot.
        let isPhase =
            ballot.record.instance > ballot.record.decided.epoch && ballot.record.mbal != .none
            && BallotMark(ballot.record) > oracle.newestBallot[host.index.row]
        if isPhase, host.acknowledged.ballotInstance != ballot.record.instance {
            broken("VIEW-1", "\(host.index) ballots on \(ballot.record.instance), its slot shows no flag")
        }
        for operation in operations.operations
        where operation.host == host.index.rawValue && operation.mayLand && operation.kind == .ballotWrite
            && operation.subBlock == ballot.subBlock
        {
            broken(
                "VIEW-3",
                "\(host.index) writes sub-block \(ballot.subBlock), where an older write may land"
            )
        }
    }

    /// [DEAD-2]: a tombstone is issued only when no guest runs and the incarnation file says *spent*.
    private func checkTombstone(_ host: SimulatedHost, _ number: IncarnationNumber) {
        // Check only the first write: in a disabled pool, guests may start after the tombstone.
        guard host.tombstone != number else { return }
        host.tombstone = number
        var guests = host.guests
        // A start by hand can also overtake the tombstone in such a pool. `checkCopies` judges those guests
        // ([LEAVE-2]).
        for domain in host.hypervisor?.running ?? []
        where domain.guest.orderID == nil && host.view.state == .disabled {
            guests &= ~(1 << UInt64(domain.vm))
        }
        if guests != 0 { broken("DEAD-2", "\(host.index) issues a tombstone while guests run") }
        if let file = host.file, file.number == number, file.mark != .spent {
            broken("INC-1", "\(host.index) issues a tombstone of \(number), its file does not say spent")
        }
        if host.dangerous == number { host.dangerous = nil }
    }

    /// [INC-1]: no run holds a lease under a number that is spent.
    func recordSpent(_ host: SimulatedHost, _ number: IncarnationNumber) {
        if host.guests == 0, host.dangerous == number { host.dangerous = nil }
    }

    // MARK: Landing

    func recordSlotLanding(_ host: SimulatedHost, isLate: Bool) {
        if isLate { reviseForecast(atLateWriteOf: host) }
        guard isLate || settings.tracesChatter else { return }
        let landed = disk(of: host).slot(of: host.index).slot
        addToTrace(.slotLanded(sequence: landed.sequence, landed.phase, landed.epoch), on: host)
    }

    /// The bytes of a ballot sub-block have changed on the medium.
    func recordBallotLanding(_ host: SimulatedHost, subBlock: Int) {
        let record = disk(of: host).ballotChanged(of: host.index, subBlock: subBlock)
        checkBallotOnDisk(of: host.index)
        guard let record else { return }
        addToTrace(
            .ballotLanded(
                subBlock: subBlock,
                record.instance,
                record.mbal,
                record.bal,
                decided: record.decided.epoch
            ),
            on: host
        )
        checkHistory(record.decided, reported: host)
        if record.decided.epoch > oracle.published { oracle.published = record.decided.epoch }
        guard record.instance > record.decided.epoch else { return }
        wakeRivals(of: host)
        for row in 0..<settings.hostCount where row != host.index.row && record.bal != .none {
            let rival = disk.newest[row].newest
            guard rival.instance == record.instance, rival.bal != .none else { continue }
            if rival.proposal != record.proposal { rivalProposals += 1 }
        }
    }

    /// I6: a host's ballot state on disk never regresses, unless it was rolled back externally.
    func checkBallotOnDisk(of host: HostIndex) {
        let mark = BallotMark(disk(of: hosts[host.row]).newest[host.row].newest)
        if mark < oracle.newestBallot[host.row] {
            if oracle.isBallotLost[host.row] { return }
            broken(
                "I6",
                "the newest ballot record of \(host) went back: \(oracle.newestBallot[host.row]) to \(mark)"
            )
        }
        oracle.newestBallot[host.row] = mark
        // A record written to a copy is still missing from the shared statefile.
        oracle.isBallotLost[host.row] = hosts[host.row].copy != nil
    }
}
