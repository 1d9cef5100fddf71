import ManagerAPI

extension HostFitness {
    /// Why the versions of `host` rule out a migration of the running VM; nil if they are not known to.
    ///
    /// QEMU 10 reports the flag `ht` that older ones hid, and libvirt 11.3 takes it for another CPU. Newer
    /// versions of libvirt were not tried.
    func versionWarning(_ vm: VMEntry, on host: Int) -> String? {
        guard let uuid = vm.uuid, let source = vm.startOrders.first?.host, source != host,
            let versions = inspections[host]?.versions, versions.qemu.first ?? 0 >= 10,
            versions.libvirt.lexicographicallyPrecedes([11, 4]),
            inspections[source]?.withoutHTFlag?.contains(uuid) == true
        else { return nil }
        return "has \(versions), and these refuse a guest with several cores that an older QEMU has started;"
            + " restart the VM there"
    }
}

extension ManagerView {
    /// The versions that each host has reported last, by name.
    var hypervisorVersions: [String: HypervisorVersions] {
        hosts.enumerated().reduce(into: [:]) { all, host in
            let versions = core?.payloads[host.offset]?.report.hypervisor?.inspection.versions
            if !host.element.isEmpty, versions?.qemu.isEmpty == false { all[host.element] = versions }
        }
    }

    /// A host whose manager works and could not read a request for a trial; nil if there is none.
    package var hostWithoutTrials: String? { workingHost { $0.hypervisor?.inspection.versions == nil } }
}
