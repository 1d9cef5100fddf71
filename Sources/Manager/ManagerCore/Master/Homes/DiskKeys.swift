import ManagerAPI

/// Makes the `DiskKey` for a name in a definition, from what the hosts report about their local disks.
struct DiskKeys {
    let reports: [Int: ManagerReport]

    func key(_ name: String, on host: Int?) -> DiskKey {
        DiskKey(name, on: host, file: host.flatMap { reports[$0]?.hypervisor?.inspection.localDisks?[name] })
    }

    func key(_ name: String, of vm: VMEntry) -> DiskKey {
        var key = key(name, on: vm.place)
        if key.file == nil, let file = vm.storage.homes?.files[name],
            file.localDevice == nil || vm.storage.homes?.host == key.host
        {
            key.file = file
        }
        return key
    }
}

extension VMEntry {
    /// The host on which the paths of the VM's definition apply.
    var place: Int? { startOrders.first?.host ?? ownership.home?.host ?? desired.homeHost }
}

extension RecordTransaction {
    var keys: DiskKeys { DiskKeys(reports: input.reports) }
}
