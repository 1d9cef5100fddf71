import ManagerAPI
import PoolModel

/// The master takes a move of disks from stage to stage ([OWN-6]).
extension RecordTransaction {
    mutating func advanceDiskMoves() {
        for vm in record.vms {
            guard var move = vm.storage.move, move.stage != .ended else { continue }
            let hadFailed = move.failure != nil
            advance(&move, of: vm)
            for var mirror in mirrors(for: move)
            where !move.isOpen && !move.keepsCopies && mirror.stage != .removing && vm.movedDisks.isEmpty {
                mirror.stage = .removing
                add(.mirror(path: mirror.path, mirror))
            }
            let hasOutcome = move.stage == .ended || !hadFailed && move.failure != nil && isAway(move.host)
            amend(vm.name, hasOutcome ? vm.outcome(of: move) : nil) { $0.storage.move = move }
        }
    }

    func mirrors(for move: DiskMove) -> [DiskMirror] { move.copies.compactMap { record.mirror($0.to) } }

    /// Whether no report of the host can be expected now.
    func isAway(_ host: Int) -> Bool { input.liveset.members[host] == nil || input.silent.contains(host) }

    private mutating func advance(_ move: inout DiskMove, of vm: VMEntry) {
        if vm.startOrders.first?.orderID.number != move.order { move.resumesGuest = false }
        if move.isOpen, let reason = interruption(of: move, vm) { return move.fail(reason) }
        guard move.stage != .checking else { return evaluateChecks(&move) }
        guard let step = move.step(input.reports), step.isOver else { return }
        // Wait until the new disks are recorded, or until the VM is on hold because its definition cannot be
        // recorded. Either way, no host starts the VM from the old disk.
        if step.stage == .switching, !step.copies.allSatisfy(vm.movedDisks.contains),
            !vm.preconditions.holds.contains(where: { $0.ends(with: .definitionFits) })
        {
            return
        }
        if let failure = step.failure, step.stage != .finishing {
            return move.fail(.onHost(host: name(move.host), error: failure))
        }
        switch step.stage {
        case .planning:
            if let reason = addMirrors(step.copies, for: move, of: vm) {
                return move.fail(.mirrorRefused(refusal: reason))
            }
            (move.stage, move.copies) = (.copying, step.copies)
        case .copying:
            (move.stage, move.keepsCopies, move.resumesGuest) = (.switching, true, step.isGuestRunning)
        case .switching: move.stage = .finishing
        case .finishing:
            if move.isOpen { move.fail(.switchedOff) }
            move.stage = .ended
            move.failure = move.failure ?? step.failure.map { .onHost(host: name(move.host), error: $0) }
        case .checking, .ended: break
        }
    }

    private func evaluateChecks(_ move: inout DiskMove) {
        let rows = input.liveset.members.keys.sorted()
        for row in rows {
            let step = move.step(input.reports, on: row)
            guard step?.stage != .finishing else { return move.fail(.switchedOff) }
            let isMute = isAway(row) || input.reports[row]?.hypervisor?.isDown == true
            guard !isMute else { return move.fail(.hostSilent(host: name(row))) }
            if let error = step?.failure { return move.fail(.onHost(host: name(row), error: error)) }
        }
        guard rows.allSatisfy({ move.step(input.reports, on: $0)?.isOver == true }) else { return }
        (move.stage, move.witnesses) = (.planning, rows.map(name))
    }

    /// How the VM has changed since the move began, so that the move must end; nil if it has not.
    private func interruption(of move: DiskMove, _ vm: VMEntry) -> DiskMoveFailure? {
        for mirror in mirrors(for: move) where mirror.stage == .creating {
            if let reason = refusal(ofStage: mirror) { return .mirrorRefused(refusal: reason) }
        }
        if let order = move.order {
            return vm.startOrders.first?.orderID.number == order
                ? nil : .runEnded(host: name(move.host))
        }
        if vm.desired.isOn || !vm.startOrders.isEmpty { return .vmStarted }
        if vm.ownership.home?.host != move.host { return .newHome }
        return input.liveset.liveset.contains(move.host) ? nil : .hostLeft(host: name(move.host))
    }
}

extension DiskMove {
    mutating func fail(_ reason: DiskMoveFailure) { (stage, failure) = (.finishing, reason) }

    /// What a host reports of the present stage, or of an end that it has made by itself.
    func step(_ reports: [Int: ManagerReport], on row: Int? = nil) -> DiskMoveStep? {
        reports[row ?? host]?.hypervisor?.diskMoves?.first {
            $0.id == request.id && ($0.stage == stage || $0.stage == .finishing)
        }
    }

    func percent(_ reports: [Int: ManagerReport]) -> Int { keepsCopies ? 100 : step(reports)?.percent ?? 0 }

    func words(_ reports: [Int: ManagerReport]) -> String {
        switch stage {
        case .checking, .planning: "checking the free space and every host's access"
        case .copying:
            "\(percent(reports)) % copied" + RemainingTime.suffix(minutes: step(reports)?.minutesLeft)
        case .switching: "switching to the copy"
        case .finishing, .ended: "finishing"
        }
    }
}

extension VMEntry {
    /// Says which disks the VM has after a move.
    func outcome(of move: DiskMove) -> String {
        let moved = movedDisks.map {
            "\($0.device) is \($0.to) now; the old disk \($0.from) stays until you remove it"
        }
        guard let failure = move.failure else { return moved.joined(separator: "; ") }
        let unused = move.copies.filter { !movedDisks.contains($0) }.map(\.to).joined(separator: ", ")
        var parts = ["the move of its disks has ended early: \(failure)"] + moved
        if move.keepsCopies, !unused.isEmpty {
            parts.append(
                "keep \(unused) until the VM has run, and 'virsh domblklist' shows which disks it has"
            )
        } else if moved.isEmpty {
            parts.append(
                "'\(name)' keeps its disks"
                    + (unused.isEmpty || move.stage == .ended ? "" : ", and does not need \(unused)")
            )
        }
        return parts.joined(separator: "; ")
    }
}
