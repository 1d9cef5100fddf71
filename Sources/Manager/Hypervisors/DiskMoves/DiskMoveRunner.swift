import LinuxPlatform
package import ManagerAPI
import PoolModel
import Synchronization

/// Runs the stages of one move of disks, one after the other, on a thread of its own.
final class DiskMoveRunner: Sendable {
    private let queue: CallQueue
    private let monitor: LibvirtMonitor
    /// The progress of the wanted stage; nil if no stage is wanted.
    private let step = Mutex<DiskMoveStep?>(nil)
    /// When the last stage was over.
    let overAt = Mutex(MonotonicInstant.distantPast)
    private let inspector: Inspector
    private let first: DiskMove
    private let host: String

    init(_ move: DiskMove, on host: String, monitor: LibvirtMonitor, inspector: Inspector) throws(SystemError)
    {
        queue = try CallQueue(threadCount: 1)
        (first, self.host, self.monitor, self.inspector) = (move, host, monitor, inspector)
    }

    func advance(_ move: DiskMove) -> DiskMoveStep {
        step.withLock { step in
            if let step, step.stage == move.stage { return step }
            step = DiskMoveStep(of: move)
            queue.add { [self] in run(move) }
            return DiskMoveStep(of: move)
        }
    }

    func close() {
        step.withLock { $0 = nil }
        queue.add { [self] in
            guard let connection = monitor.connection else { return }
            (try? TargetDirectory(first.request, connection))?.removeTestFile(of: host)
        }
        queue.close()
    }

    /// Returns whether the stage is still wanted.
    private func report(_ stage: DiskMove.Stage, _ change: (inout DiskMoveStep) -> Void = { _ in }) -> Bool {
        step.withLock { step in
            guard var changed = step, changed.stage == stage else { return false }
            change(&changed)
            step = changed
            return true
        }
    }

    /// Repeats the stage for as long as libvirt is away, because the jobs outlive libvirtd.
    private func run(_ move: DiskMove) {
        while report(move.stage) {
            if let connection = monitor.connection, var result = attempt(move, connection) {
                result.isOver = true
                overAt.withLock { $0 = BootClock().now() }
                _ = report(move.stage) { $0 = result }
                return monitor.refresh()
            }
            BootClock().sleep(until: BootClock().now() + .seconds(1))
        }
    }

    /// Nil if the outcome is not known.
    private func attempt(_ move: DiskMove, _ connection: LibvirtConnection) -> DiskMoveStep? {
        var result = DiskMoveStep(of: move)
        let copier = DiskCopier(move: move, connection: connection)
        do {
            switch move.stage {
            case .checking: try TargetDirectory(move.request, connection)?.writeTestFile(of: host)
            case .planning: result.copies = try copier.plan { inspector.knowledge(connection) }
            case .copying:
                var time = RemainingTime()
                try copier.copy { percent in
                    report(.copying) {
                        $0.percent = max($0.percent, percent)
                        $0.minutesLeft = time.minutes(at: $0.percent, now: BootClock().now())
                    }
                }
                result.percent = 100
                result.isGuestRunning = try connection.domain(move.uuid)?.state == .running
            case .switching: try copier.switchOver()
            case .finishing: result.copies = try copier.finish()
            case .ended: break
            }
        } catch {
            // Test the connection: the error does not tell a broken connection from a refusal by QEMU.
            guard (try? connection.allUUIDs()) != nil else { return nil }
            // Repeat a failed finish, or the guest would stay paused, or a useless copy would remain.
            if move.stage == .finishing, error is LibvirtError { return nil }
            result.failure = "\(error)".singleLine(limit: 600)
        }
        guard move.stage == .switching else { return result }
        // End the jobs before reporting, because a disk with a job could still switch.
        guard let copies = try? copier.endJobs() else { return nil }
        result.copies = copies
        return result
    }
}

extension LibvirtDriver {
    package func advance(_ moves: [DiskMove], on host: String) -> [DiskMoveStep] {
        for id in diskMoves.keys where !moves.contains(where: { $0.request.id == id }) {
            diskMoves.removeValue(forKey: id)?.close()
        }
        return moves.compactMap { move in
            let id = move.request.id
            if diskMoves[id] == nil {
                diskMoves[id] = try? DiskMoveRunner(move, on: host, monitor: monitor, inspector: inspector)
            }
            guard let runner = diskMoves[id] else { return nil }
            var step = runner.advance(move)
            // Wait for a newer list, so that the report that ends the move does not show the guest paused.
            if step.stage == .finishing, step.isOver {
                step.isOver = listedAt >= runner.overAt.withLock { $0 }
            }
            return step
        }
    }
}
