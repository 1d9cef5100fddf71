import ManagerAPI
import PoolModel

/// A stage of `vm move-disk` that the simulated driver works on; a manager's end takes it along.
struct SimulatedDiskMove {
    var step: DiskMoveStep
    /// When the work is done, in nanoseconds of the world.
    let dueAt: Int64
}

extension SimulatedHypervisor {
    func advance(_ moves: [DiskMove], on _: String) -> [DiskMoveStep] {
        diskMoves = moves.map { move in
            let known = diskMoves.first { $0.step.id == move.request.id && $0.step.stage == move.stage }
            var work = known ?? begin(move)
            if !work.step.isOver, !isDown, work.dueAt <= world.time {
                work.step.isOver = true
                if !complete(move, &work.step) { work.step.failure = "the VM has changed" }
            }
            return work
        }
        return diskMoves.map(\.step)
    }

    private func begin(_ move: DiskMove) -> SimulatedDiskMove {
        var dueAt = world.time
        if move.stage == .copying {
            dueAt += world.managerRandom.span(.zero, .seconds(3)).nanoseconds
            if let index = steadyIndex(of: move.uuid), running[index].mirror == nil, source(of: move) != nil {
                (running[index].mirror, running[index].hasPoolsJob) = (move.generation, true)
            }
        }
        return SimulatedDiskMove(step: DiskMoveStep(of: move), dueAt: dueAt)
    }

    /// The VM's definition, if the VM and its disk are still as the move expects.
    private func source(of move: DiskMove) -> SimulatedDefinition? {
        let domain = index(of: move.uuid).map { running[$0] }
        guard (domain == nil) == (move.order == nil), domain?.unlistedDisk == nil,
            let definition = domain?.definition ?? host.libvirt.definitions[move.uuid],
            move.copies.allSatisfy({
                $0.from == definition.diskName(definition.disk)
                    && $0.modified == world.truth[move.uuid].runCount
            })
        else { return nil }
        return definition
    }

    private func complete(_ move: DiskMove, _ step: inout DiskMoveStep) -> Bool {
        let (name, index) = (move.uuid, index(of: move.uuid))
        let hasJob = index.map { running[$0].mirror == move.generation } == true
        switch move.stage {
        case .checking, .ended: return true
        case .planning:
            guard let definition = source(of: move), move.settledDisks.isEmpty else { return false }
            world.truth[name].diskCount += 1
            step.copies = [
                DiskMove.Copy(
                    device: "vda",
                    from: definition.diskName(definition.disk),
                    to: definition.diskName(world.truth[name].diskCount)
                )
            ]
            step.copies[0].modified = world.truth[name].runCount
            return true
        case .copying:
            step.isGuestRunning = steadyIndex(of: name) != nil
            return source(of: move) != nil && (hasJob || index == nil)
        case .switching:
            if source(of: move) != nil,
                index == nil || hasJob && move.resumesGuest && steadyIndex(of: name) != nil
            {
                switchOver(move)
            }
            let disk = (index.map { running[$0].definition } ?? host.libvirt.definitions[name])?.disk
            step.copies = disk == move.generation ? move.copies : []
            return !step.copies.isEmpty
        case .finishing:
            guard let index else { return true }
            if hasJob { running[index].mirror = nil }
            if move.resumesGuest, running[index].guest.state == .paused {
                (running[index].guest.state, running[index].guest.pause) = (.running, nil)
                world.truth[name].equalDisks = []
            }
            return true
        }
    }

    private func switchOver(_ move: DiskMove) {
        let (name, target) = (move.uuid, move.generation)
        guard var definition = source(of: move) else { return }
        let old = exchange(&definition.disk, with: target)
        if let index = index(of: name) {
            (running[index].guest.state, running[index].guest.pause) = (.paused, .person)
            (running[index].definition, running[index].mirror) = (definition, nil)
            if host.libvirt.definitions[name]?.disk == old, !host.localCopy.isFull {
                host.libvirt.definitions[name]?.disk = target
            }
        } else if !store(definition, as: name) {
            return
        }
        // The pool has made this disk, so the disk counts as seen by the pool.
        if world.truth[name].seenDisks.contains(old) { world.truth[name].seenDisks.insert(target) }
        guard world.truth[name].hasData(on: old) else { return }
        let former = exchange(&world.truth[name].disk, with: target)
        world.truth[name].equalDisks.insert(former)
        world.wakeManagers()
    }
}

extension DiskMove {
    /// The generation of the copy, as in `SimulatedDefinition.disk`.
    fileprivate var generation: Int { copies.first?.to.split(separator: "/").last.flatMap { Int($0) } ?? -1 }
}

extension World {
    /// Whether a VM has been switched to a copy of its disk, and has or has not written to that.
    package func hasSwitchedDisk(isWritten: Bool) -> Bool {
        truth.byName.values.contains { $0.disk > 0 && $0.equalDisks.isEmpty == isWritten }
    }
}
