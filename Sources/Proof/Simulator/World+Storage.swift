import LivesetEngine
import NodeRuntime
import PoolModel

/// The storage loop of each host over the shared disk: each step of a round, and how long it takes.
extension World {
    // MARK: Rounds

    /// Submits a round from the engine loop; the storage loop must be idle.
    func handOver(_ request: RoundRequest, of host: SimulatedHost, _ shared: RunSharedState) {
        guard shared.round == .idle else {
            return broken("ORDERS", "startRound while a round is under way on \(host.index)")
        }
        shared.request = request
        shared.round = .waiting
        if settings.tracesChatter {
            addToTrace(.roundStarted(id: request.id, ballot: request.ballot != nil), on: host)
        }
        checkRound(host, request)
        shared.woken.insert(.storage)
    }

    /// The storage thread looks for a round.
    func storageIsWoken(_ host: SimulatedHost) {
        guard let run = host.run, run.shared.round == .waiting else { return }
        if run.storage.frozenUntil > time {
            run.storage.isDue = true
            return
        }
        run.shared.round = .underWay
        run.storage.deadline = 0
        let step = run.round.begin(
            run.shared.request,
            into: run.shared.result,
            startedAt: host.now,
            unsettled: unsettled(of: host).subBlocks
        )
        perform(step, host, run)
    }

    /// The round comes to its next step.
    private func perform(_ step: StatefileStep, _ host: SimulatedHost, _ run: DaemonRun) {
        run.storage.step = step
        if step == .readSlots, !host.triggers.isEmpty, strike(host, before: .read) {
            guard host.run === run else { return }
            if run.storage.frozenUntil > time {
                run.storage.hasStepInHand = true
                return
            }
        }
        carryOut(step, host, run)
    }

    private func carryOut(_ step: StatefileStep, _ host: SimulatedHost, _ run: DaemonRun) {
        switch step {
        case .readOwnSlot: perform(readOwnSlot(host, run), host, run)
        case .writeBallot(let subBlock): issueWrite(.ballotWrite, subBlock, host, run)
        case .writeSlot: issueWrite(.slotWrite, 0, host, run)
        case .readSlots: issueRead(.slotRead, host, run)
        case .readBallots: issueRead(.ballotRead, host, run)
        case .end: endRound(host, run)
        }
    }

    /// Reads the host's own slot in zero time.
    ///
    /// The content predates the round, and the other steps model the latency.
    private func readOwnSlot(_ host: SimulatedHost, _ run: DaemonRun) -> StatefileStep {
        guard host.path == .healthy else { return run.round.didRead(false, into: run.shared.result) }
        run.round.withReadArea { record, _ in disk(of: host).readSlot(of: host.index, into: &record) }
        return run.round.didRead(true, into: run.shared.result)
    }

    private func issueWrite(
        _ kind: StorageOperation.Kind,
        _ subBlock: Int,
        _ host: SimulatedHost,
        _ run: DaemonRun
    ) {
        let index = operations.add(
            StorageOperation(
                host: host.index.rawValue,
                machine: UInt8(host.place),
                run: host.runNumber,
                kind: kind,
                subBlock: UInt8(subBlock),
                client: registerClient(of: run)
            )
        )
        run.round.withOwnRecord { record, byteCount in
            operations.setRecord(of: index, record, byteCount: byteCount)
        }
        run.storage.current = index
        travel(index, host)
    }

    private func issueRead(_ kind: StorageOperation.Kind, _ host: SimulatedHost, _ run: DaemonRun) {
        let index = operations.add(
            StorageOperation(
                host: host.index.rawValue,
                machine: UInt8(host.place),
                run: host.runNumber,
                kind: kind
            )
        )
        run.storage.current = index
        travel(index, host)
    }

    /// Sends an I/O on its way to the disk.
    private func travel(_ index: Int, _ host: SimulatedHost) {
        let latency = random.span(settings.storage.latency.lowerBound, settings.storage.latency.upperBound)
        let opening = openSession(host)
        setDeadline(of: host, after: opening)
        switch host.path {
        case .healthy:
            let isLate = host.run.map { exchange(&$0.storage.missesDeadline, with: false) } == true
            let delay = opening + (isLate ? host.timing.ioDeadline * 2 : latency) + failOver(index, of: host)
            queue.schedule(.ioReachesDisk, at: time + delay.nanoseconds, host: host.place, item: index)
        case .stalled: hold(index, host)
        case .erroring:
            queue.schedule(.ioCompletes, at: time + latency.nanoseconds, host: host.place, item: index)
        }
    }

    /// How long a new session takes after a request was given up; each of its requests has a deadline too.
    private func openSession(_ host: SimulatedHost) -> TimeSpan {
        guard host.path == .healthy, let run = host.run, exchange(&run.storage.needsSession, with: false)
        else {
            return .zero
        }
        var (taken, answered) = (TimeSpan.zero, 0)
        let (range, limit) = (settings.storage.latency, host.timing.ioDeadline)
        while answered < settings.storage.sessionRequests {
            let latency = random.span(range.lowerBound, range.upperBound)
            guard latency <= limit else {
                // The I/O gets its deadline from the start of the request that fails, and misses it.
                run.storage.missesDeadline = true
                break
            }
            (taken, answered) = (taken + latency, answered + 1)
        }
        return taken
    }

    /// Gives the next I/O its deadline.
    private func setDeadline(of host: SimulatedHost, after delay: TimeSpan) {
        guard settings.storage.givesUp, let run = host.run else { return }
        let isScheduled = run.storage.deadline != 0
        run.storage.deadline = time + delay.nanoseconds + host.clock.worldLength(of: host.timing.ioDeadline)
        if !isScheduled { scheduleDeadline(host, run) }
    }

    private func scheduleDeadline(_ host: SimulatedHost, _ run: DaemonRun) {
        queue.schedule(
            .roundDeadline,
            at: run.storage.deadline,
            host: host.place,
            run: host.runNumber,
            item: Int(run.shared.request.id & 0x7FFF_FFFF)
        )
    }

    private func hold(_ index: Int, _ host: SimulatedHost) {
        operations[index].isHeld = true
        host.held.append(index)
    }

    private func endRound(_ host: SimulatedHost, _ run: DaemonRun) {
        let unsettled = unsettled(of: host)
        if run.shared.request.restartsLateWriteWait {
            (run.storage.isLateWriteWaitOver, run.storage.logins) = (false, 0)
        }
        let isSettled = settings.storage.blocklists ? takeOver(host, run) : unsettled.staleWrites == 0
        if logIn(host, done: &run.storage.logins), isSettled { run.storage.isLateWriteWaitOver = true }
        run.round.conclude(
            into: run.shared.result,
            unsettled: unsettled.subBlocks,
            formerIncarnationsSettled: run.storage.isLateWriteWaitOver
        )
        run.shared.round = .ended
        run.shared.woken.insert(.engine)
    }

    /// The writes of a host that may still land: its sub-blocks, as bits, and how many are of former runs.
    private func unsettled(of host: SimulatedHost) -> (subBlocks: UInt8, staleWrites: Int) {
        var subBlocks: UInt8 = 0
        var staleWrites = 0
        for operation in operations.operations
        where operation.host == host.index.rawValue && operation.mayLand {
            let isOfThisRun = operation.run == host.runNumber && Int(operation.machine) == host.place
            if !isOfThisRun { staleWrites += 1 }
            // In RADOS, only the blocklist protects from a former run.
            if !isOfThisRun, settings.storage.blocklists { continue }
            // A run cannot know which sub-block another machine writes.
            if operation.kind == .ballotWrite, Int(operation.machine) == host.place {
                subBlocks |= 1 << operation.subBlock
            }
        }
        return (subBlocks, staleWrites)
    }

    // MARK: At the disk

    /// An I/O reaches the disk, if its path still leads there.
    func reachDisk(_ index: Int) {
        guard !operations[index].isDropped else { return completeOperation(index) }
        let host = machine(operations[index].machine)
        let isLate = operations[index].isAbandoned
        if isLate, !operations[index].isDelayed, operations[index].mayLand, random.oneIn(2) {
            return delay(index)
        }
        if !isLate, host.path == .stalled, random.oneIn(2) { return hold(index, host) }
        if !isLate, failsAtDisk(index, host) { return completeOperation(index) }
        if operations[index].isWrite {
            guard land(index) else { return }
        } else {
            sample(index, host)
        }
        if host.path == .stalled, !isLate { return hold(index, host) }
        if isLate || random.below(4) != 0 { return completeOperation(index) }
        let latency = random.span(settings.storage.latency.lowerBound, settings.storage.latency.upperBound)
        queue.schedule(.ioCompletes, at: time + latency.nanoseconds, host: host.place, item: index)
    }

    /// Whether the disk answers this I/O with an error; a write that tears leaves a part of itself behind.
    private func failsAtDisk(_ index: Int, _ host: SimulatedHost) -> Bool {
        if random.oneIn(settings.storage.failsOneIn) { return true }
        guard operations[index].isWrite else {
            defer { host.nextIO.failsRead = false }
            return host.nextIO.failsRead
        }
        defer { (host.nextIO.failsWrite, host.nextIO.tearsWrite) = (false, false) }
        if host.nextIO.tearsWrite { write(index, 0..<1 + random.below(operations[index].byteCount / 2)) }
        return host.nextIO.failsWrite || host.nextIO.tearsWrite
    }

    /// Delays an abandoned write by a random time.
    private func delay(_ index: Int) {
        operations[index].isDelayed = true
        let delay = random.span(.zero, settings.storage.latestLanding)
        queue.schedule(
            .ioReachesDisk,
            at: time + delay.nanoseconds,
            host: Int(operations[index].machine),
            item: index
        )
    }

    /// A write reaches the medium; false when only a part of it does.
    private func land(_ index: Int) -> Bool {
        let operation = operations[index]
        if operation.tears {
            write(index, 0..<1 + random.below(operation.byteCount - 1))
            if random.oneIn(2) {
                let delay = random.span(.zero, settings.storage.latestLanding)
                queue.schedule(
                    .tearMends,
                    at: time + delay.nanoseconds,
                    host: Int(operation.machine),
                    item: index
                )
            } else {
                operations.remove(index)
            }
            return false
        }
        write(index, 0..<operation.byteCount)
        operations[index].hasLanded = true
        if operation.kind == .slotWrite, random.oneIn(settings.storage.repeatsOneIn) { repeatWrite(index) }
        return true
    }

    private func write(_ index: Int, _ part: Range<Int>) {
        let operation = operations[index]
        let host = machine(operation.machine)
        operations.land(index, part, on: disk(of: host))
        if operation.kind == .slotWrite {
            recordSlotLanding(host, isLate: operation.isAbandoned)
        } else {
            recordBallotLanding(host, subBlock: Int(operation.subBlock))
        }
    }

    /// The rest of a torn write arrives.
    func mendTear(_ index: Int) {
        write(index, 0..<operations[index].byteCount)
        operations.remove(index)
    }

    /// The path executes a slot write a second time, later ([DEAD-1]: `pathMayRepeatWrites`).
    private func repeatWrite(_ index: Int) {
        let (place, machine) = (lateCopy(of: index), Int(operations[index].machine))
        let delay = random.span(.zero, settings.storage.latestRepeat)
        queue.schedule(.ioReachesDisk, at: time + delay.nanoseconds, host: machine, item: place)
    }

    /// Adds a second execution of a write, for which nobody waits, and returns its place.
    func lateCopy(of index: Int) -> Int {
        var copy = operations[index]
        (copy.hasLanded, copy.isAbandoned, copy.isHeld, copy.isDelayed) = (false, true, false, true)
        let place = operations.add(copy)
        operations.copyRecord(from: index, to: place)
        return place
    }

    /// Reads the medium now, unless the read was abandoned.
    private func sample(_ index: Int, _ host: SimulatedHost) {
        operations[index].hasLanded = true
        guard let run = host.run, run.storage.current == index, !operations[index].isAbandoned else { return }
        let kind = operations[index].kind
        let disk = disk(of: host)
        run.round.withReadArea { area, _ in disk.read(kind, into: &area) }
    }

    // MARK: Answers

    /// The answer of an I/O reaches its host.
    func completeOperation(_ index: Int) {
        let operation = operations[index]
        let host = machine(operation.machine)
        guard let run = host.run, run.storage.current == index, !operation.isAbandoned else {
            // The I/O has failed or is already done, so it can no longer land.
            return operations.remove(index)
        }
        if host.path == .stalled { return hold(index, host) }
        let succeeded = operation.hasLanded && host.path == .healthy
        if run.storage.frozenUntil > time {
            run.storage.waitingAnswer = succeeded
            return
        }
        deliverAnswer(host, run, succeeded: succeeded)
    }

    private func deliverAnswer(_ host: SimulatedHost, _ run: DaemonRun, succeeded: Bool) {
        guard let index = run.storage.current else { return }
        let operation = operations[index]
        run.storage.current = nil
        operations.remove(index)
        guard operation.isWrite else {
            return perform(
                run.round.didRead(succeeded, into: run.shared.result),
                host,
                run
            )
        }
        if operation.kind == .slotWrite, host.stallsAfterSlot {
            host.stallsAfterSlot = false
            setPath(host, .stalled)
        }
        let outcome: WriteOutcome = succeeded ? .succeeded : (operation.hasLanded ? .unknown : .failed)
        perform(run.round.wrote(outcome, into: run.shared.result), host, run)
    }

    /// The deadline of a round: a loop that gives up does so now.
    func roundDeadline(_ host: SimulatedHost, round: Int32) {
        guard let run = host.run, run.shared.round == .underWay else { return }
        guard Int32(run.shared.request.id & 0x7FFF_FFFF) == round else { return }
        guard run.storage.deadline <= time else { return scheduleDeadline(host, run) }
        if run.storage.frozenUntil > time {
            run.storage.hasWaitingDeadline = run.storage.waitingAnswer == nil
            return
        }
        giveUp(host, run)
    }

    func giveUp(_ host: SimulatedHost, _ run: DaemonRun) {
        guard let index = run.storage.current else { return }
        let isWrite = operations[index].isWrite
        (run.storage.current, run.storage.needsSession, run.storage.deadline) = (nil, true, 0)
        abandon(index)
        let step =
            isWrite
            ? run.round.wrote(.unknown, into: run.shared.result)
            : run.round.didRead(false, into: run.shared.result)
        perform(step, host, run)
    }

    /// The storage thread runs again after a stop.
    func thawStorage(_ host: SimulatedHost) {
        guard let run = host.run else { return }
        if run.storage.isDue {
            run.storage.isDue = false
            return storageIsWoken(host)
        }
        if run.storage.hasStepInHand {
            run.storage.hasStepInHand = false
            return carryOut(run.storage.step, host, run)
        }
        if let succeeded = run.storage.waitingAnswer {
            run.storage.waitingAnswer = nil
            run.storage.hasWaitingDeadline = false
            return deliverAnswer(host, run, succeeded: succeeded)
        }
        guard run.storage.hasWaitingDeadline else { return }
        run.storage.hasWaitingDeadline = false
        giveUp(host, run)
    }
}
