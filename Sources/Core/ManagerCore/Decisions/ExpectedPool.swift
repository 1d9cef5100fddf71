import AdminProtocol

extension SavedPool {
    /// The pool as it will be once every VM that moves has arrived: its promise is measured by that.
    ///
    /// While a VM moves it takes memory on both hosts, which is no reason to alarm anybody.
    package init(expecting record: PoolRecord, liveset: LivesetSnapshot, reports: [Int: AgentReport]) {
        self.init(record.withMovesDone, liveset: liveset, reports: reports)
    }
}

extension PoolRecord {
    /// The record as if every move had ended; a VM that is called back stays where it is.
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
