import ManagerAPI
import PoolModel

/// Has the driver do this host's part of each move of disks ([OWN-6]).
final class DiskMover: LoopPart {
    let shared: LoopState
    private let mirrors: MirrorController
    private let reporter: GuestReporter
    /// What the driver was last given.
    private var moves: [DiskMove] = []

    init(_ shared: LoopState, mirrors: MirrorController, reporter: GuestReporter) {
        self.mirrors = mirrors
        self.shared = shared
        self.reporter = reporter
    }

    /// No guest waits for the loop's next turn.
    var isIdle: Bool { !moves.contains { $0.stage == .switching } }

    func work() {
        guard !digest.diskMoves.isEmpty || !moves.isEmpty, view.hasReadAreas, let own = core?.orders.host,
            let liveset = view.liveset
        else { return }
        let recorded = digest.diskMoves.compactMap { vm in
            vm.storage.move.flatMap { next($0, of: vm, own, liveset) }
        }
        // Finish the moves of VMs that have left the pool, so that no job or paused guest remains.
        let orphans = moves.filter { move in
            move.host == own && !digest.diskMoves.contains { $0.storage.move?.request.id == move.request.id }
                && !hypervisor.hasFinished(move)
        }
        moves = recorded + orphans.map { $0.at(.finishing) }
        let steps = driver.advance(moves, on: settings.host)
        hypervisor.diskMoves = steps.isEmpty ? nil : steps
    }

    /// What the driver is to do for a recorded move; nil for nothing.
    private func next(_ recorded: DiskMove, of vm: VMEntry, _ own: Int, _ liveset: LivesetSnapshot)
        -> DiskMove?
    {
        var move = recorded
        guard move.host == own else {
            return [.checking, .planning].contains(move.stage) ? move.at(.checking) : nil
        }
        let former = moves.first { $0.request.id == move.request.id }
        if former?.stage == .finishing { return former }
        // Keep the copies if the VM uses any: somebody may have switched the guest by hand.
        if !vm.movedDisks.isEmpty { move.keepsCopies = true }
        // With high availability off, no master would end the move, so finish it here. No later master
        // restarts the VM before this host has reported ([REC-3]).
        if isOff { return move.at(.finishing) }
        if settings.mutation.diskSwitchNotRecorded, former?.stage == .switching { return move.at(.finishing) }
        if move.isOpen, move.stage != .checking, former?.stage != move.stage,
            digest.mirrors.contains(where: { mirror, user in
                user?.uuid == vm.uuid && (move.order == nil || vm.isFilling(mirror))
                    && !mirrors.isReady(mirror.path)
            })
        {
            return former
        }
        guard move.stage == .switching || move.resumesGuest else { return move }
        guard liveset.isMember, liveset.canReport(own) else { return former }
        guard move.stage == .finishing, let needs = vm.needs else { return move }
        // Resume only with a start permit, because the new disk may not pass the gate ([GATE-1]).
        return (try? reporter.permit([needs], in: liveset)) == nil ? former : move
    }
}

extension DiskMove {
    fileprivate func at(_ stage: Stage) -> DiskMove {
        var move = self
        move.stage = stage
        return move
    }
}
