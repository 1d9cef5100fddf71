/// A backup of everything that operators have configured in the pool record.
///
/// It does not say where VMs run; the hosts report that.
package struct PoolBackup: Codable, Hashable, Sendable {
    /// The settings in the pool record; nil leaves those of the importing pool as they are.
    package var settings: RecordSettings?
    /// The settings in the pool configuration, as TOML, without keys and tokens.
    ///
    /// Only the command line reads and writes it.
    package var configuration: String?
    /// The VMs, by name.
    package var vms: [Registration]
    /// Nil if the pool has none.
    package var mirrors: [DiskMirror]?
    /// The host names for the rows in the VMs' host preferences.
    ///
    /// It is nil after the rows were matched to the importing pool.
    package var hosts: [String]?
    /// The names of all hosts that may still run the backup's VMs; `matched` fills them in.
    package var awaitedHosts: [String]?

    /// Adapts the backup to a pool with these hosts, which may be fewer or in another order.
    ///
    /// A preference for a missing host is dropped. The failures to tolerate are capped to fit the pool's
    /// size.
    package func matched(to names: [String]) -> PoolBackup {
        guard !names.isEmpty else { return self }
        let former = hosts ?? names
        var matched = self
        matched.hosts = nil
        matched.awaitedHosts = hosts?.filter { !$0.isEmpty }
        func newRow(_ row: Int) -> Int? {
            former.indices.contains(row) ? names.firstIndex(of: former[row]) : nil
        }
        for (index, vm) in vms.enumerated() {
            matched.vms[index].host = vm.host.flatMap(newRow)
            if vm.host != nil, matched.vms[index].host == nil, vm.spec.isBound == true {
                matched.vms[index].holds.add(.boundHostRemoved)
            }
        }
        matched.settings?.hosts = settings?.hosts?.filter { names.contains($0.key) }
        if let failures = settings?.failuresToTolerate {
            matched.settings?.failuresToTolerate = min(failures, names.count - 1)
        }
        return matched
    }

    /// The size of one portion of an import.
    ///
    /// Each portion passes through the control socket and the record area of the importing host.
    package static let portionBytes = 256 << 10

    package init(settings: RecordSettings?, vms: [Registration], hosts: [String]?) {
        self.settings = settings
        self.vms = vms
        self.hosts = hosts
    }
}
