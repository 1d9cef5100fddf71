import ManagerAPI
import PoolModel

/// Unmanaged guests, for which the master creates a start order afterwards.
extension OrderFollower {
    /// What the record says of a VM on this host in its present incarnation.
    func startOrder(on vm: VMEntry) -> StartOrder? {
        vm.startOrders.first { ($0.host == host || mutation.orderOfAnotherHost) && $0.number == number }
    }

    /// The order is over.
    ///
    /// A guest of its VM was started by hand since, and gets a new order.
    func hasEnded(_ order: StartOrder) -> Bool { results.contains { $0.orderID == order.orderID } }

    /// Gives a guest that somebody else started the order that the master made for it.
    ///
    /// From then on the guest is like any other: its end is reported, and it can move.
    func takeover(_ guest: RunningGuest, _ record: PoolRecord) -> GuestAction? {
        guard guest.orderID == nil, let vm = record.vm(of: guest), let startOrder = startOrder(on: vm),
            startOrder.arrival == nil, !hasEnded(startOrder)
        else { return nil }
        return .adopt(GuestSpec(vm, startOrder, definition: record.definition(of: vm) ?? ""), startOrder)
    }

    /// Reports guests that were found running here and have vanished.
    ///
    /// No order asked to start them, so the follower does not restart them. The master decides.
    mutating func reportMissingUnmanaged(_ running: [ListedGuest], _ record: PoolRecord) {
        let found = ordered.filter { $0.desired.isOn && startOrder(on: $0)?.cause == .found }
        let names = found.isEmpty ? [] : Set(running.compactMap { record.vm(of: $0.guest)?.name })
        for vm in found where !names.contains(vm.name) {
            guard let startOrder = startOrder(on: vm) else { continue }
            ended(vm.name, startOrder.orderID, .ended, ranSeconds: 0, .unseen)
        }
    }
}
