

/// What a backup of the pool's record holds: everything that an operator has told it.
///
/// Not where VMs run: that is asked of the hosts.
package struct PoolBackup: Codable, Hashable, Sendable {
    /// The pool's settings.
    package var settings: PoolSettingsChange
    /// The VMs, by name.
    package var vms: [Registration]
    /// The names of the hosts whose rows the VMs' wishes hold.
    ///
    /// nil in a backup by an earlier version, and once the rows are those of the pool that takes it.
    package var hosts: [String]?


    /// The same for a pool with these hosts, which may be fewer, or in another order.
    ///
    /// A wish for a host that is gone is dropped, and no more failures are promised than the pool could have.
    package func matched(to names: [String]) -> PoolBackup {
        guard !names.isEmpty else { return self }
        let former = hosts ?? names
        var matched = self
        matched.hosts = nil
        func newRow(_ row: Int) -> Int? {
            former.indices.contains(row) ? names.firstIndex(of: former[row]) : nil
        }
        for (index, vm) in vms.enumerated() {
            matched.vms[index].host = vm.host.flatMap(newRow)
            matched.vms[index].affinity = vm.affinity.flatMap(newRow)
        }
        if let failures = settings.failuresToTolerate {
            matched.settings.failuresToTolerate = min(failures, names.count - 1)
        }
        return matched
    }

    /// How much of a backup is handed in at once: it passes through the control socket and through the record
    /// area of the host that takes it.
    package static let portionBytes = 256 << 10


package init(settings: PoolSettingsChange, vms: [Registration], hosts: [String]?) {
self.settings = settings
self.vms = vms
self.hosts = hosts
}
}
