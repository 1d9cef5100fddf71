import AdminProtocol
import HypervisorAPI

/// Guests that no order started, and that the record follows with a claim.
extension HostAgent {
    /// What the record says of a VM on this host in its present life.
    func startOrder(on vm: VMEntry) -> StartOrder? {
        vm.startOrders.first { $0.host == host && $0.number == number }
    }

    /// Gives a guest that somebody else started the order that the master made for it.
    ///
    /// From then on it is like any other: its end is reported, and it can move.
    func takeover(_ guest: RunningGuest, _ record: PoolRecord) -> AgentAction? {
        guard guest.orderID == nil, let vm = record.vm(guest.name), let startOrder = startOrder(on: vm),
            startOrder.arrival == nil
        else { return nil }
        return .adopt(GuestSpec(vm, startOrder, definition: record.definition(of: vm) ?? ""), startOrder)
    }

    /// Reports what was found running here and is gone without a word.
    ///
    /// No order ever said to start it, so it is not started here again by itself: what becomes of it is the
    /// master's to decide.
    mutating func reportMissingUnmanaged(_ running: [ListedGuest], _ record: PoolRecord) {
        let names = Set(running.map(\.guest.name))
        for vm in record.vms where vm.isWantedOn && !names.contains(vm.name) {
            guard let startOrder = startOrder(on: vm), startOrder.cause == .found else { continue }
            ended(vm.name, startOrder.orderID, .ended, ranSeconds: 0, "is gone, and nobody saw how it ended")
        }
    }
}
