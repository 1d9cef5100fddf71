import DaemonAPI
import ManagerAPI
import PoolModel

extension OrderFollower {
    /// What to do about an incoming guest, or one that another host has prepared for.
    func migration(_ guest: RunningGuest, _ record: PoolRecord, _ liveset: LivesetSnapshot) -> GuestAction? {
        let vm = record.vm(of: guest)
        let startOrder = vm?.startOrders.first {
            $0.host == host && $0.number == number && $0.orderID == guest.orderID
        }
        switch guest.state {
        case .incoming:
            guard let vm, let startOrder, let arrival = startOrder.arrival, arrival.stage != .withdrawn else {
                if mutation.withdrawnGuestKept { return nil }
                return .kill(vm: guest.id, why: "its move to this host was cancelled")
            }
            guard vm.desired.isOn, hasWord(arrival) else { return nil }
            let isCurrent = liveset.isMember && record.version.epoch == epoch && arrival.epoch == epoch
            guard isCurrent || liveset.phase == .disabled else { return nil }
            return .resume(GuestSpec(vm, startOrder, definition: ""), startOrder)
        case .running:
            guard let vm, vm.desired.isOn, let startOrder else { return nil }
            return successor(of: startOrder, vm)
        case .starting, .paused, .stopping, .leaving: return nil
        }
    }

    /// Whether the source's report or the pool record confirms the migration.
    private func hasWord(_ arrival: Arrival) -> Bool {
        arrival.stage == .freed || mutation.resumeWithoutSource
            || reports.values.contains { $0.result(of: arrival.of)?.outcome == .migratedOut }
    }

    /// Begins the migration when the destination is ready; it is tried once per order.
    private func successor(of startOrder: StartOrder, _ vm: VMEntry) -> GuestAction? {
        guard let next = vm.startOrders.first(where: { $0.arrival?.of == startOrder.orderID }),
            next.arrival?.stage == .preparing, next.arrival?.cancellation == nil,
            !results.contains(where: { $0.orderID == next.orderID }),
            let report = reports[next.host], report.number == next.number,
            let guest = report.guest(of: vm), guest.orderID == next.orderID,
            guest.state == .incoming, let address = guest.address
        else { return nil }
        return .migrateOut(vm: vm.uuid, address: address, to: next.host)
    }

    /// An empty host in maintenance leaves the liveset, and comes back when it is over.
    mutating func maintenance(
        _ running: [ListedGuest],
        _ record: PoolRecord,
        _ liveset: LivesetSnapshot
    ) -> GuestAction? {
        // Rejoin if a VM arrived just as this host asked to leave; else it could not run, nor the host leave.
        if liveset.phase == .leaving, !record.isInMaintenance(host),
            running.contains(where: { $0.guest.orderID != nil })
        {
            return .rejoin
        }
        guard let entry = record.maintenance(of: host), (entry.lastBoot ?? boot) == boot else {
            // Rejoin without an entry too: the master forgets a maintenance that ends during the leaving.
            if liveset.phase != .leaving, liveset.phase != .left { hasAskedToLeave = false }
            return hasAskedToLeave && liveset.phase == .left ? .rejoin : nil
        }
        guard !entry.isOver else { return liveset.phase == .left ? .rejoin : nil }
        if let shutdown = entry.poolShutdown {
            // Wait for all VMs of the pool, because this host may serve the disks of other hosts' VMs.
            let isQuiet = !record.vms.contains { $0.startOrders.contains { liveset.members[$0.host] != nil } }
            return shutdown.powersOff && (isQuiet || shutdown.isOverdue)
                ? .powerOff(by: entry.by) : nil
        }
        guard !entry.staysMember else { return liveset.phase == .left ? .rejoin : nil }
        if entry.rebootsFrom != nil, entry.mayReboot == true, liveset.phase == .left, running.isEmpty {
            return .reboot(by: entry.by)
        }
        guard liveset.phase == .member, running.isEmpty, record.version.epoch == epoch else { return nil }
        let isNamed = record.vms.contains { vm in vm.startOrders.contains { $0.host == host } }
        guard !isNamed else { return nil }
        hasAskedToLeave = true
        return .leave(by: entry.by)
    }
}
