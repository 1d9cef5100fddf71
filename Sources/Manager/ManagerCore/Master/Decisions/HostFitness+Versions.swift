import ManagerAPI

extension HostFitness {
    /// Why the versions of `host` rule out a migration of the running VM; nil if they are not known to.
    ///
    /// QEMU 10 reports the flag `ht` that QEMU 7 hides, and libvirt takes that for another CPU. The failure
    /// was seen in both directions between libvirt 9.0 and 11.3. The refusal of virtqueues has one direction.
    func versionWarning(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        guard let source = vm.startOrders.first?.host, source != host,
            let versions = inspections[host]?.versions, let major = versions.qemu.first
        else { return nil }
        if versions.refusesOversizedVirtqueues,
            inspections[source]?.oversizedVirtqueues?.contains(vm.uuid) == true
        {
            return .refusesVirtqueues(versions: versions.description)
        }
        guard let hasFlag = inspections[source]?.htFlags?[vm.uuid] else { return nil }
        let isRefused =
            hasFlag
            ? major <= 7 && inspections[source]?.versions?.qemu.first ?? 0 >= 10
            : major >= 10 && versions.libvirt.lexicographicallyPrecedes([11, 4])
        guard isRefused else { return nil }
        return .otherVersions(versions: versions.description, isSourceNewer: hasFlag)
    }
}
