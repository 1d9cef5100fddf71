import ManagerAPI

extension MoveDisksRequest: MasterRequest {
    var subject: String? { name }
    var words: String { "move its disks to \(target)" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        transaction.record.vm(name).flatMap { obstacle($0, transaction) }.map {
            "the disks of '\(name)' stay where they are: \($0)"
        }
    }

    private func obstacle(_ vm: VMEntry, _ transaction: RecordTransaction) -> String? {
        let liveset = transaction.input.liveset
        if let reason = vm.diskMoveObstacle { return reason.description }
        if let last = vm.storage.move, last.stage != .ended, !last.copies.isEmpty,
            liveset.members[last.host] != nil
        {
            return "\(transaction.name(last.host)) has not finished their last move; try again"
        }
        guard vm.preconditions.holds.isEmpty else { return "it \(vm.held(transaction.name))" }
        guard !vm.hookProvidesDisks else { return "a hook provides them" }
        let isSteady =
            vm.desired.isOn
            ? vm.startOrders.map(\.isRunning) == [true] && !vm.isMoving
            : vm.startOrders.isEmpty
                && transaction.evidence.ownership(of: vm, in: transaction.record).uses.isEmpty
        guard isSteady else { return "it must run or be off, and it \(transaction.message(about: vm))" }
        guard let host = vm.startOrders.first?.host ?? vm.ownership.home?.host, liveset.members[host] != nil,
            transaction.isActive
        else { return "its host does not take part in the pool now; see 'holdfast status'" }
        guard let partner = target.layout?.partner else { return nil }
        guard partner != transaction.name(host) else {
            return "they are on \(partner); name another host for the second copy"
        }
        return transaction.isAway(named: partner)
            ? "\(partner) does not take part in the pool now; see 'holdfast host list'" : nil
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "its disks are being moved to \(target)" }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        let settled = record.mirrors?.filter { mirror in
            target.layout.map {
                mirror.hosts.contains($0.partner) && mirror.layout.volumeGroup == $0.volumeGroup
            } == true
        }
        record.update(name) { vm in
            let order = vm.startOrders.first
            guard let host = order?.host ?? vm.ownership.home?.host else { return }
            vm.storage.move = DiskMove(self, uuid: vm.uuid, host: host, order: order?.orderID.number)
            let own = (settled ?? []).map(\.path).filter { vm.needs?.disks?[$0] != nil }
            vm.storage.move?.settledDisks = own
        }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let vm = transaction.record.vms.first(where: { $0.storage.move?.request.id == id }),
            let move = vm.storage.move
        else {
            return RequestProgress(
                .failed,
                "the pool no longer has this move; see 'holdfast history \(name) --steps'"
            )
        }
        let (reports, isAway) = (transaction.input.reports, transaction.isAway(move.host))
        if move.isOpen, let new = transaction.mirrors(for: move).first(where: { $0.stage == .creating }) {
            return RequestProgress(.working, transaction.status(of: new).words)
        }
        guard move.stage == .ended || move.failure != nil && isAway else {
            let text = isAway ? "\(transaction.name(move.host)) does not report" : move.words(reports)
            return RequestProgress(
                isAway ? .stalled : .working,
                text,
                done: move.percent(reports),
                of: move.copies.isEmpty ? 0 : 100
            )
        }
        return RequestProgress(move.failure == nil ? .done : .failed, vm.outcome(of: move))
    }
}

extension CancelDiskMoveRequest: MasterRequest {
    var subject: String? { name }
    var words: String { "cancel the move of its disks" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard let move = transaction.record.vm(name)?.storage.move, move.isOpen else {
            return "no disk of '\(name)' is being moved"
        }
        let isSafe =
            move.stage != .switching
            || move.order == nil && move.step(transaction.input.reports)?.isOver == true
        return isSafe ? nil : "it is too late: '\(name)' is being switched to its new disks"
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "the move of its disks is cancelled" }

    func apply(to record: inout PoolRecord, by asker: String, wallSeconds: Int64) {
        record.update(name) { $0.storage.move?.fail(.cancelled(by: asker)) }
    }
}
