import DaemonAPI
import ManagerAPI
import PoolModel

/// Which VMs can start early, and when a new master may begin with that (docs/decisions/0142).
extension Evidence {
    /// The fences that together end all writes of the guest of `order`, according to its host's last report.
    func fences(of order: StartOrder, on vm: VMEntry) throws(EarlyStartObstacle) -> [DiskFence] {
        if let reason = obstacle(of: vm) { throw EarlyStartObstacle(reason) }
        guard let report = reports[order.host], report.number == order.number,
            let guest = report.guest(of: vm), guest.orderID == order.orderID, let found = guest.diskFences,
            let disks = vm.needs?.disks
        else {
            throw EarlyStartObstacle("\(liveset.name(order.host)) has not reported how it holds the disks")
        }
        if let reason = found.obstacle { throw EarlyStartObstacle(reason) }
        var fences: [DiskFence] = []
        // The record may name a disk that was attached after the host last looked.
        for disk in disks.filter({ $0.value != .read }).keys.sorted() + (vm.needs?.firmware ?? []) {
            guard let fence = found.byDisk[disk] else {
                throw EarlyStartObstacle("\(liveset.name(order.host)) has not reported how it holds \(disk)")
            }
            if let twin = twin(of: order.host, under: fence) {
                throw EarlyStartObstacle("\(liveset.name(twin)) has the same NFS client name as its host")
            }
            if !fences.contains(fence) { fences.append(fence) }
        }
        return fences
    }

    private func obstacle(of vm: VMEntry) -> String? {
        guard vm.spec.priority == .restart else { return "its ha-restart-priority is not 'restart'" }
        if let reason = vm.doubt ?? vm.agileObstacle { return reason }
        guard vm.startOrders.allSatisfy({ $0.arrival == nil && $0.mustStop == nil }) else {
            return "it is being moved to another host"
        }
        // A manager of an earlier version could not read the record afterwards.
        let old = liveset.rows.first { reports[$0].map { $0.hypervisor?.canStartEarly != true } == true }
        return old.map { "the manager of \(liveset.name($0)) cannot start VMs early; upgrade it" }
    }

    /// Another host that would lose its disks as well.
    private func twin(of host: Int, under fence: DiskFence) -> Int? {
        guard case .nfs(_, _, let client, _) = fence else { return nil }
        return liveset.rows.first { row in
            row != host && reports[row]?.facts?.nfsMounts?.contains { $0.client == client } == true
        }
    }

    /// The life that `order` names, if a view has removed it as failed and it is not certified dead yet.
    func failedLife(of order: StartOrder) -> FailedLife? {
        if mutation.shutOutBeforeView, !liveset.storageLive.contains(order.host) {
            return FailedLife(row: order.host, number: order.number, removedIn: liveset.epoch)
        }
        return liveset.failed.first { $0.row == order.host && $0.number == order.number }
    }

    /// Whether this host may take `record` over before it acts as master ([ACT-5]).
    ///
    /// Every host that may be alive has either fallen silent, or shown this epoch. In the second case it
    /// obeys no former master, and its area holds every record that it acted on.
    func mayTakeOverEarly(_ record: PoolRecord) -> Bool {
        let silent = liveset.failed.filter { !$0.isPartitioned }.map(\.row)
        guard liveset.master == liveset.own, liveset.isMember, liveset.poolState == .active,
            record.version.epoch <= liveset.epoch,
            liveset.liveset.allSatisfy({ silent.contains($0) || hasShownEpoch($0) != nil })
        else { return false }
        return record.vms.contains { vm in
            vm.isWantedOn && vm.startsEarly
                && vm.startOrders.contains {
                    failedLife(of: $0) != nil && (try? fences(of: $0, on: vm)) != nil
                }
        }
    }
}

/// The requests that a master has made to storage in one epoch, and their answers.
struct ShutOutBook: Sendable {
    /// One run of a VM, with the disks that it had.
    struct Copy: Hashable, Sendable {
        let orderID: StartOrderID
        let disks: [String: GuestNeeds.DiskUse]?
    }

    /// The copies that were known when a request began; it proves nothing about a disk opened later.
    private var covered: [ShutOut: Set<Copy>] = [:]
    private var answers: [ShutOut: ShutOutAnswer] = [:]
    private var nextTry: [ShutOut: MonotonicInstant] = [:]
    /// The requests that the loop has yet to begin.
    var due: [ShutOut] = []

    private static let pause = TimeSpan.seconds(2)

    /// The newest answer; nil before the first.
    ///
    /// The request becomes due unless it is done or under way.
    mutating func answer(to shutOut: ShutOut, for copy: Copy, _ input: DecisionInput) -> ShutOutAnswer? {
        if input.mutation.shutOutOfWrongLife,
            let old = answers.first(where: { $0.key.fence == shutOut.fence && $0.key.life != shutOut.life })
        {
            return old.value
        }
        if input.now >= nextTry[shutOut] ?? input.now {
            nextTry[shutOut] = .distantFuture
            due.append(shutOut)
        }
        if due.contains(shutOut) { covered[shutOut, default: []].insert(copy) }
        guard covered[shutOut]?.contains(copy) == true else {
            return .failed("it was asked before the host had reported this guest and its disks")
        }
        return input.mutation.shutOutUnawaited ? .confirmed(milliseconds: 0) : answers[shutOut]
    }

    mutating func take(_ answer: ShutOutAnswer, to shutOut: ShutOut, now: MonotonicInstant) {
        answers[shutOut] = answer
        if case .failed = answer { nextTry[shutOut] = now + ShutOutBook.pause }
    }
}
