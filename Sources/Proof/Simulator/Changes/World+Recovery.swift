import LivesetEngine
import ManagerCore
import NodeRuntime
import PoolChange
import PoolModel
import StatefileLayout

/// What happens to the statefile of a created pool, with the words of scenarios.
package enum StatefileFault: String, CaseIterable, Sendable {
    /// Every path fails until the pool is recovered.
    case lose = "lose the statefile"
    /// The lost statefile is back, unless a recovery has replaced it.
    case find = "find the lost statefile"
    /// All hosts lose power, and the newest snapshot comes back.
    case restoreCold = "power off all and restore the snapshot"
    /// An operator runs `pool recover`, and confirms the hosts without power off.
    case recover = "recover the pool"
    /// Like `pool recover`, but the command dies just before it formats the new statefile.
    case recoverHalf = "begin to recover the pool"
    /// An operator runs `statefile move`, so the former statefile works until the new one is formatted.
    case move = "move the statefile"
    /// Like `statefile move`, but the command dies just before it formats the new statefile.
    case moveHalf = "begin to move the statefile"
}

/// One run of `holdfast pool recover`; it follows the shipped `RecoveryRule`.
struct RecoveryRun {
    let host: SimulatedHost
    let boot: BootID
    let pool: PoolConfiguration
    let off: [Int]
    let isMove: Bool
    let formats: Bool
    /// When the recovery gives up, in nanoseconds of the world.
    let deadline: Int64
    var order: RecoveryOrder
}

/// A model of `pool recover` that makes the new statefile at the address of the former one.
extension World {
    /// Applies the fault; does nothing in a pool with a fixed host table.
    package func strike(_ fault: StatefileFault) {
        guard let pool else { return }
        switch fault {
        case .lose, .find:
            pool.isStatefileLost = fault == .lose
            for host in hosts + clones { setPath(host, host.cable) }
        case .restoreCold:
            // Restore only if every host has seen a newer view than the snapshot's
            // (docs/reference/assumptions.md).
            guard let epoch = snapshot?.newest.map(\.newest.decided.epoch).max(),
                hosts.allSatisfy({ $0.changes.map { $0.memory.epoch > epoch.rawValue } ?? true })
            else {
                return pool.log.append(
                    "\(now) no restore: a host could not tell the snapshot from its statefile"
                )
            }
            removeClones(of: all)
            for host in hosts { losePower(host) }
            restoreStatefile()
        case .recover, .recoverHalf: beginRecovery(pool, isMove: false, formats: fault == .recover)
        case .move, .moveHalf: beginRecovery(pool, isMove: true, formats: fault == .move)
        }
    }

    /// Whether a host says that the pool needs `pool recover`.
    package var needsRecovery: Bool {
        pool?.isStatefileLost == true || hosts.contains { $0.isUp && $0.changes?.needsRecovery == true }
    }

    /// Whether a `pool recover` has begun and not ended.
    package var isRecoveryRunning: Bool { pool?.run != nil }

    private func beginRecovery(_ pool: CreatedPool, isMove: Bool, formats: Bool) {
        let running = hosts.filter { $0.isUp && $0.changes != nil }
        guard pool.run == nil, !hosts.indices.contains(where: hasClone),
            let host = running.max(by: { $0.changes?.inUse.epoch ?? 0 < $1.changes?.inUse.epoch ?? 0 }),
            let port = host.changes
        else { return }
        // Two recoveries without each other need two addresses. `RecoveryState` and the lab have those.
        let counts = hosts.compactMap { $0.changes?.inUse.recoveryCount }
        guard port.inUse.recoveryCount == counts.max() else { return }
        let off = port.inUse.hosts.map(\.row).filter { !hosts[$0].hasPower || hosts[$0].changes == nil }
        pool.run = RecoveryRun(
            host: host,
            boot: host.boot,
            pool: port.inUse,
            off: isMove ? [] : off,
            isMove: isMove,
            formats: formats,
            deadline: time + TimeSpan.seconds(40).nanoseconds,
            order: RecoveryOrder(count: port.inUse.recoveryCount + 1, attempt: port.newID(), address: "")
        )
        pursueRecovery()
    }

    private func pursueRecovery() {
        guard let pool, var run = pool.run.take(), run.host.isUp, run.host.boot == run.boot else { return }
        guard time < run.deadline else {
            // A host behind its gate answers nobody, so the operator resets it, as the manual says.
            return hosts.filter { $0.gate?.isClosed == true }.forEach { reset($0, .person) }
        }
        let unreachable = fabric.unreachable(from: run.host.index).without(run.host.index)
        var answers: [Int: RecoveryAnswer] = [:]
        for entry in run.pool.hosts where !unreachable.contains(HostIndex(entry.row)) {
            answers[entry.row] = hosts[entry.row].changes?.answer(run.order, as: entry)
        }
        let step = run.order.step
        let isDone = run.pool.hosts.allSatisfy {
            run.off.contains($0.row) || answers[$0.row]?.done ?? .survey >= step
        }
        if isDone, step == .survey || step == .release,
            let refusal = RecoveryRule.refusal(answers, off: run.off, run.pool, isMove: run.isMove)
        {
            // The operator resets the hosts that are in the way, as the refusal says.
            let rows = answers.filter { $1.obstacle != nil || $1.isIsolated }.keys
            for host in hosts where rows.contains(host.index.row) { reset(host, .person) }
            return pool.log.append("\(now) pool recover: \(refusal.text)")
        }
        if isDone, step == .release {
            guard run.formats else { return }
            // Wait until no write can land. On a real statefile, the new generation makes late writes void.
            let isQuiet = !operations.indices.contains { operations[$0].mayLand }
            if isQuiet, run.host.cable == .healthy { return format(run, answers, pool) }
        } else if isDone, let next = RecoveryOrder.Step(rawValue: step.rawValue + 1) {
            run.order.step = next
        }
        pool.run = run
        at(now + .milliseconds(200)) { $0.pursueRecovery() }
    }

    private func format(_ run: RecoveryRun, _ answers: [Int: RecoveryAnswer], _ pool: CreatedPool) {
        let entry = ChangeEntry(
            epoch: 0,
            ticket: "\(run.order.attempt)",
            text: "recover",
            by: "operator",
            at: 0
        )
        let (configuration, view) = RecoveryRule.outcome(
            of: run.order,
            answers,
            off: run.off,
            run.pool,
            entry: entry,
            mutation: run.host.settings.mutation
        )
        let key = UInt64(configuration.keys.current) ?? 0
        let blank = SharedDisk(
            hostCount: settings.hostCount,
            blockBytes: settings.storage.blockBytes,
            generation: disk.codec.generation,
            key: key,
            largestD: settings.timing.certainlyDead
        )
        for host in hosts {
            var ballot = blank.newest[host.index.row].newest
            ballot.decided = view
            blank.write(ballot, subBlock: Int(blank.newest[host.index.row].newestSubBlock), key: key)
            (host.lateRecordWrites, host.copy) = ([:], nil)
        }
        blank.areas = hostNames.map { _ in .blank }
        var note = ChangeNote()
        note.epoch = configuration.epoch
        blank.changes.decided[run.host.index.row] = configuration
        blank.changes.notes[run.host.index.row] = (note, configuration.keys.current)
        disk.becomeLike(blank)
        let certified = oracle.certifiedUpTo
        oracle = OracleMemory(hostCount: settings.hostCount)
        (oracle.published, oracle.certifiedUpTo, snapshot) = (view.epoch, certified, nil)
        pool.formatCount += 1
        pool.log.append("\(now) pool recover: the new statefile begins with view \(view.epoch)")
        strike(.find)
    }
}

extension SimulatedChangePort {
    /// Like the daemon's `RecoveryService`; nil if this machine is not that host, or is silent.
    func answer(_ order: RecoveryOrder, as entry: PoolHost) -> RecoveryAnswer? {
        guard identity == entry.identity, host.isUp, host.asleepUntil <= world.time,
            !host.isFrozen(.engine),
            host.daemonRuns || isWaiting
        else { return nil }
        let status = status()
        if let status { memory.record(status, rows: inUse.rowsUsed) }
        if order.step >= .abandon, order.count > inUse.recoveryCount, !host.persistsFail {
            (memory.order, host.selfFencesInRow) = (order, 0)
        }
        var answer = RecoveryAnswer()
        answer.isWorking = status?.isMember == true && status?.isStorageLive == true
        answer.isIsolated = status?.isolatedSince != nil
        (answer.configurationEpoch, answer.epoch, answer.numbers) = (
            inUse.epoch, memory.epoch, memory.numbers
        )
        answer.hasAbandoned = memory.pending(for: inUse) != nil
        if let file = host.file, !host.isFileSpoilt, file.boot == host.boot, file.mark == .held {
            answer.heldNumber = file.number.rawValue
        }
        if host.guests != 0, answer.heldNumber == 0 { answer.obstacle = "it runs VMs from before" }
        if memory.order?.attempt == order.attempt { answer.done = pursueOrder() }
        return answer
    }

    /// [RECOVER-4]: a starting host that has missed a recovery believes a recovered peer that it knows.
    ///
    /// All statefiles have one address here. A real host could have another that still works, and would form
    /// the former pool there.
    func checkMissedRecovery() {
        let (mutation, unreachable) = (host.settings.mutation, world.fabric.unreachable(from: host.index))
        let heard = world.hosts.filter { $0.daemonRuns && !unreachable.contains($0.index) }
        let peers = heard.compactMap(\.changes).filter { peer in
            peer.inUse.recoveryCount > inUse.recoveryCount
                && inUse.hosts.contains { peer.hostKeys.contains($0.publicKey) }
        }
        let isBelieved = peers.contains { peer in
            let keys = peer.hostKeys.prefix(mutation.recoveryLacksFormerKey ? 1 : .max)
            let answer = RecoveryAnswer(of: peer.inUse, statefile: "")
            guard peer.inUse.keys.current == inUse.keys.current || !mutation.recoveryNeedsPoolKey,
                let sender = RecoveryRule.sender(peer.identity, in: inUse, hasSigned: keys.contains)
            else { return false }
            return RecoveryRule.response(to: answer, from: sender, inUse, memory) != nil
        }
        guard !isBelieved, !peers.isEmpty, memory.pending(for: inUse) == nil else { return }
        let name = world.hostNames[host.index.row]
        world.broken("RECOVER-4", "\(name) believes no peer, and could form the former pool")
    }

    /// Acts on the order that this host has recorded, and returns the step that is complete.
    @discardableResult
    func pursueOrder() -> RecoveryOrder.Step? {
        guard let order = memory.pending(for: inUse) else { return nil }
        let isArmed = host.run?.fenceLink.phase.isDisarmed == false
        switch RecoveryRule.action(at: order.step, status(), isArmed: isArmed) {
        case .ask(let request): _ = world.request(request, of: host)
        case .restart: world.restart(host)
        case .done(let step): return step
        }
        return nil
    }
}

extension World {
    /// How often any VM has been started.
    package var guestStartCount: Int { vmRuns.reduce(0) { $0 + Int($1) } }

    /// The host loses its copy of the pool record.
    package func loseLocalCopy(of row: Int) { hosts[row].localCopy.inherited = nil }
}
