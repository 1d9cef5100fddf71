import FailoverPlanner
import ManagerAPI

/// What binds a VM to some hosts: the operator's setting, its devices, and required rules.
extension HostFitness {
    /// Why the VM may never start on `host`; nil if it may.
    func restriction(of vm: VMEntry, on host: Int) -> HostObstacle? {
        if let reason = binding(of: vm, on: host) ?? rules.obstacle(to: vm.name, on: host) { return reason }
        guard !boundColocatedVMs.isEmpty else { return nil }
        let colocated = rules.group(of: vm.name).first { name in
            name != vm.name
                && boundColocatedVMs[name].map { $0.boundHost != nil && binding(of: $0, on: host) != nil }
                    == true
        }
        return colocated.map { .colocatedVMBound(vm: $0) }
    }

    func binding(of vm: VMEntry, on host: Int) -> HostObstacle? {
        guard let reason = vm.agileObstacle, vm.boundHost != host else { return nil }
        if vm.spec.isBound != true, let devices = vm.needs?.devices, vm.spec.devices != nil {
            let map = settings.deviceMap(of: vm, on: hosts[host])
            return devices.first { map[$0] == nil }.map { .unmappedDevice(device: $0) }
        }
        guard let own = vm.boundHost, hosts.indices.contains(own), !hosts[own].isEmpty else {
            // If only the operator binds the VM, its first start picks the host. A device's host is never
            // guessed.
            return vm.boundHost == nil && vm.needs?.migrationBlocker == nil
                ? nil
                : .homeUnknown(cause: reason)
        }
        return .bound(host: hosts[own], cause: reason)
    }

    /// Why the VM runs on one host at most; nil if it is not bound.
    func tie(of vm: VMEntry) -> MigrationObstacle? {
        guard let reason = vm.agileObstacle else { return nil }
        let count = hosts.indices.count { !hosts[$0].isEmpty && binding(of: vm, on: $0) == nil }
        return count > 1 && vm.spec.isBound != true ? nil : reason
    }
}

extension RecordTransaction {
    /// Holds the bound VMs of a host that was removed, because a new host can get its row.
    mutating func holdStrandedVMs() {
        for vm in record.vms where vm.agileObstacle != nil && vm.startOrders.isEmpty {
            guard let row = vm.boundHost, !input.liveset.hasHost(row),
                !input.liveset.rows.contains(where: { fitness.binding(of: vm, on: $0) == nil })
            else { continue }
            amend(vm.name, Hold.boundHostRemoved.description) {
                $0.preconditions.holds.add(.boundHostRemoved)
            }
        }
    }
}

extension RecordSettings {
    /// The address on `host` for each of the VM's devices that has one.
    ///
    /// The definition has the addresses of the host on which it ran last. An address that could stand for two
    /// of the VM's names is left out.
    func deviceMap(of vm: VMEntry, on host: String) -> [String: String] {
        guard vm.spec.devices != nil, let own = hosts?[host]?.devices else { return [:] }
        return (vm.needs?.devices ?? []).reduce(into: [:]) { map, address in
            let names = vm.spec.deviceNames.filter { name in
                hosts?.values.contains { $0.devices?[name] == address } == true
            }
            if names.count == 1 { map[address] = own[names[0]] }
        }
    }
}
