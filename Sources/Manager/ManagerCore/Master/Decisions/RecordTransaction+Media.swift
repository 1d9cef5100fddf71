import ManagerAPI

extension RecordTransaction {
    /// Notes which media the running VMs lack.
    mutating func recordMissingMedia() {
        for vm in record.vms {
            let order = vm.startOrders.first
            let missing = order.flatMap {
                input.reports[$0.host]?.hypervisor?.inspection.missingMedia?[vm.uuid]
            }
            guard missing != vm.storage.missingMedia else { continue }
            var text: String?
            if let missing, let order {
                text =
                    "runs without its medium \(missing) on \(name(order.host));"
                    + " it stays in the definition, and is put back as soon as that host can read it"
            } else if let former = vm.storage.missingMedia, let order,
                evidence.guest(of: vm)?.state == .running
            {
                text = "no longer lacks its medium \(former) on \(name(order.host))"
            }
            amend(vm.name, text) { $0.storage.missingMedia = missing }
        }
    }
}
