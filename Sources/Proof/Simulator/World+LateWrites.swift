import PoolModel
import StatefileLayout

/// Abandoned I/O and stalled storage paths.
extension World {
    /// Abandons an I/O; a write may still land, up to `latestLanding` after its path allows it.
    func abandon(_ index: Int) {
        let operation = operations[index]
        operations[index].isAbandoned = true
        if !operation.mayLand {
            // A queued or held answer frees its entry when it arrives.
            if operation.isHeld { release(held: index) }
        }
    }

    private func release(held index: Int) {
        machine(operations[index].machine).held.removeAll { $0 == index }
        operations.remove(index)
    }

    /// Abandons all I/O of a daemon that has ended.
    func leaveOperationsBehind(_ host: SimulatedHost, _ run: DaemonRun) {
        if run.storage.waitingAnswer != nil, let answered = run.storage.current {
            // The answer arrived but was not consumed, so the I/O is no longer in flight.
            operations.remove(answered)
        }
        for index in operations.indices {
            let operation = operations[index]
            guard operation.isInUse, Int(operation.machine) == host.place, !operation.isAbandoned else {
                continue
            }
            abandon(index)
        }
    }

    /// A host loses power or is reset: what it had sent is dropped, torn, or lands later.
    func tearOperations(of host: SimulatedHost) {
        let manners = settings.storage
        // A write to a RADOS object is atomic.
        if manners.blocklists { return }
        for index in operations.indices {
            let operation = operations[index]
            guard Int(operation.machine) == host.place, operation.mayLand else { continue }
            if random.oneIn(manners.tearsOneIn) { operations[index].tears = true }
        }
    }

    /// The state of a host's path changes.
    func setPath(_ host: SimulatedHost, _ cable: PathState) {
        host.cable = cable
        let isOpen = reachesPortal(host) && host.gate?.cutsPath != true
        let state = pool?.isStatefileLost == true ? .erroring : isOpen ? cable : .stalled
        guard host.path != state else { return }
        host.path = state
        let word: FaultWord =
            switch state {
            case .healthy: .storageBack
            case .stalled: .storageStalls
            case .erroring: .storageErrors
            }
        addToTrace(.fault(word, nil), on: host)
        guard state != .stalled else { return }
        let waiting = host.held
        host.held.removeAll(keepingCapacity: true)
        for index in waiting { resume(index, host) }
    }

    /// An I/O that hung in the path continues, in any order with the others.
    private func resume(_ index: Int, _ host: SimulatedHost) {
        let operation = operations[index]
        operations[index].isHeld = false
        if operation.isAbandoned {
            guard operation.mayLand, random.oneIn(settings.storage.lateWriteLandsOneIn) else {
                return operations.remove(index)
            }
            operations[index].isDelayed = true
            let delay = random.span(.zero, settings.storage.latestLanding)
            return queue.schedule(
                .ioReachesDisk,
                at: time + delay.nanoseconds,
                host: host.place,
                item: index
            )
        }
        let latency = random.span(
            settings.storage.latency.lowerBound,
            settings.storage.latency.upperBound * 4
        )
        let kind: SimulatedEventKind =
            operation.hasLanded || host.path == .erroring ? .ioCompletes : .ioReachesDisk
        queue.schedule(kind, at: time + latency.nanoseconds, host: host.place, item: index)
    }

    /// The I/O in flight gets no answer any more; its thread learns that at once, or when it thaws.
    func abandonCurrent(of host: SimulatedHost) {
        guard let run = host.run, run.storage.current != nil, run.storage.waitingAnswer == nil else { return }
        if run.storage.frozenUntil > time {
            run.storage.hasWaitingDeadline = true
        } else {
            giveUp(host, run)
        }
    }

    // MARK: The medium

    /// Corrupts a slot.
    func spoil(_ host: SimulatedHost, _ verdict: SlotReading.Verdict) {
        let place = disk.codec.geometry.slot(of: host.index)
        let bits = UInt8(truncatingIfNeeded: random.next())
        switch verdict {
        case .valid: break
        // Damage at the fence reason invalidates the checksum.
        case .torn: disk.spoil(place.lowerBound + 200..<place.lowerBound + 208, with: bits)
        // Damage to the magic number makes the block unrecognisable.
        case .foreign: disk.spoil(place.lowerBound..<place.lowerBound + 4, with: bits)
        }
    }

    /// Corrupts a ballot sub-block that does not hold the newest record.
    func spoilOldSubBlock(_ host: SimulatedHost) {
        let newest = Int(disk.newest[host.index.row].newestSubBlock)
        let subBlock =
            (newest + 1 + random.below(StatefileShape.ballotSubBlocks - 1)) % StatefileShape.ballotSubBlocks
        let place = disk.codec.geometry.ballot(of: host.index, subBlock: subBlock)
        disk.spoil(
            place.lowerBound + 40..<place.lowerBound + 48,
            with: UInt8(truncatingIfNeeded: random.next())
        )
        disk.ballotChanged(of: host.index, subBlock: subBlock)
        checkBallotOnDisk(of: host.index)
    }
}
