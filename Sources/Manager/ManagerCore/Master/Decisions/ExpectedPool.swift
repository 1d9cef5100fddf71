import ManagerAPI

extension SavedPool {
    /// The pool after all current migrations, which is the basis for the failures to tolerate.
    ///
    /// A migrating VM briefly uses memory on both hosts, and that should not raise an alert.
    package init(
        expecting record: PoolRecord,
        liveset: LivesetSnapshot,
        reports: [Int: ManagerReport],
        silent: Set<Int> = []
    ) {
        self.init(record.withMovesDone, liveset: liveset, reports: reports, silent: silent)
    }
}

extension PoolRecord {
    /// The record as if every migration had ended; a cancelled one leaves the VM on its source.
    fileprivate var withMovesDone: PoolRecord {
        var record = self
        for vm in vms where vm.startOrders.count > 1 {
            guard let next = vm.startOrders.first(where: { $0.arrival != nil }) else { continue }
            record.update(vm.name) { entry in
                if next.arrival?.stage == .withdrawn {
                    entry.startOrders.removeAll { $0.orderID == next.orderID }
                } else {
                    entry.startOrders = [next]
                }
            }
        }
        return record
    }
}
