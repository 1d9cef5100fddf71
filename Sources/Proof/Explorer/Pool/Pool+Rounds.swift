import LivesetEngine
import PoolModel

// Statefile rounds. In each part of a step, all hosts with a round write first and then read.
extension Pool {
    /// The `number`th round of each host in this step.
    func doRounds(_ number: Int) {
        pass(to: Moment.write(number))
        for row in state.hosts.indices { write(row) }
        pass(to: Moment.read(number))
        for row in state.hosts.indices { read(row) }
        for row in state.hosts.indices { endRound(row) }
    }

    private func write(_ row: Int) {
        let host = state.hosts[row]
        guard host.runs, let round = host.round, round.written == nil else { return }
        let order = round.order
        guard order.request.slot != nil || order.request.ballot != nil else {
            state.hosts[row].round?.written = .notAsked
            return
        }
        checkRound(row, order.request)
        guard !host.pathIsLost else {
            state.hosts[row].round?.written = .failed
            return
        }
        let options: [Deviation] = [
            .writeFails(host.row), .writeLate(host.row), .answerLost(host.row), .roundWaits(host.row),
        ]
        switch pick(options) {
        case .writeFails: state.hosts[row].round?.written = .failed
        case .writeLate:
            state.hosts[row].round?.written = .unknown
            state.lateWrites.append(
                LateWrite(order: order, host: host.row, run: host.run, landsAt: now + Pool.late)
            )
        case .answerLost:
            state.hosts[row].round?.written = .unknown
            land(order.request, of: host.row)
        case .roundWaits: break
        default:
            state.hosts[row].round?.written = .succeeded
            land(order.request, of: host.row)
        }
    }

    private func read(_ row: Int) {
        let host = state.hosts[row]
        guard host.runs, let round = host.round, let written = round.written, round.sight == nil else {
            return
        }
        // An abandoned write means that the round has timed out.
        let fails = host.pathIsLost || written == .unknown
        let deviation = fails ? nil : pick([.readFails(host.row), .roundHeld(host.row)])
        let sight = RoundUnderWay.Sight(
            readIssuedAt: now,
            succeeded: !fails && deviation != .readFails(host.row),
            slots: state.slots,
            ballots: state.ballots,
            endsAt: deviation == .roundHeld(host.row) ? now + PoolTimes.step : now
        )
        state.hosts[row].round?.sight = sight
    }

    /// Delivers the result of a round to the engine.
    private func endRound(_ row: Int) {
        let host = state.hosts[row]
        guard host.thinks, let round = host.round, let written = round.written, let sight = round.sight,
            sight.endsAt <= now
        else { return }
        let request = round.order.request
        let result = results[row]
        result.id = request.id
        (result.issuedAt, result.readIssuedAt, result.completedAt) = (
            round.order.issuedAt, sight.readIssuedAt, now
        )
        result.slotWrite = request.slot == nil ? .notAsked : written
        result.ballotWrite = request.ballot == nil ? .notAsked : written
        result.slotsRead = sight.succeeded
        result.ballotsRead = sight.succeeded && request.readsBallots
        (result.slots, result.ballots) = (sight.slots, sight.ballots)
        // Rows that were not read show what a new statefile has, however much has happened there.
        for unread in result.slots.indices.dropFirst(Int(request.rowLimit)) {
            (result.slots[unread], result.ballots[unread]) = (
                formatted.slots[unread], formatted.ballots[unread]
            )
        }
        (result.unsettledSubBlocks, result.formerIncarnationsSettled) = (0, true)
        for write in state.lateWrites where write.host == host.row {
            if write.run != host.run { result.formerIncarnationsSettled = false }
            if let ballot = write.order.request.ballot { result.unsettledSubBlocks |= 1 << ballot.subBlock }
        }
        state.hosts[row].round = nil
        if result.slotWrite == .succeeded, sight.succeeded {
            state.hosts[row].lastGoodRound = max(host.lastGoodRound, result.issuedAt)
        }
        step(row) { engine, now, orders in engine.roundCompleted(result, now: now, into: &orders) }
    }

    // MARK: the disk

    /// Writes that were given up land.
    func landLateWrites() {
        guard !state.lateWrites.isEmpty else { return }
        for write in state.lateWrites where write.landsAt <= now {
            report("a late write of \(write.host) lands")
            land(write.order.request, of: write.host)
        }
        let now = now
        state.lateWrites.removeAll { $0.landsAt <= now }
    }

    private func land(_ request: RoundRequest, of host: HostIndex) {
        if let ballot = request.ballot { land(ballot, of: host) }
        guard let slot = request.slot else { return }
        // A sequence identifies one content, so it detects a changed block as well as a hash does.
        state.slots[host.row] = SlotReading(verdict: .valid, fingerprint: slot.sequence, slot: slot)
    }

    private func land(_ write: BallotWrite, of host: HostIndex) {
        let base = host.row * StatefileShape.ballotSubBlocks
        let places = base..<base + StatefileShape.ballotSubBlocks
        state.subBlocks[base + Int(write.subBlock)] = write.record
        var best = base
        for place in places where state.subBlocks[place].isNewer(than: state.subBlocks[best]) { best = place }
        state.ballots[host.row].newest = state.subBlocks[best]
        state.ballots[host.row].newestSubBlock = UInt8(best - base)
        checkBallot(write.record, of: host)
    }
}
