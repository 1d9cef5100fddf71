import FoundationEssentials

/// What a backup of the pool's record holds: everything that an operator has told it.
///
/// Not where VMs run: that is asked of the hosts.
public struct PoolBackup: Codable, Hashable, Sendable {
    /// The pool's settings.
    public var settings: PoolSettingsChange
    /// The VMs, by name.
    public var vms: [Registration]
    /// The names of the hosts whose rows the VMs' wishes hold.
    ///
    /// nil in a backup by an earlier version, and once the rows are those of the pool that takes it.
    public var hosts: [String]?

    /// The backup of `part`, in a pool whose hosts have these names.
    public init(_ record: PoolRecord, hosts: [String]? = nil) {
        self.hosts = hosts
        settings = PoolSettingsChange()
        settings.failuresToTolerate = record.settings.failuresToTolerate
        settings.allowsOvercommit = record.settings.allowsOvercommit
        settings.parallelMoves = record.settings.parallelMoves
        settings.stopGraceSeconds = record.settings.stopGraceSeconds
        vms = record.vms.map { entry in
            var wish = Registration(
                name: entry.name,
                memoryMiB: entry.memoryMiB,
                definition: record.definition(of: entry) ?? ""
            )
            (wish.priority, wish.order, wish.startDelaySeconds) = (
                entry.priority, entry.order, entry.startDelaySeconds
            )
            (wish.host, wish.isStarted) = (entry.homeHost, entry.isWantedOn)
            (wish.onGuestShutdown, wish.antiAffinityGroup, wish.migrationBlocker) = (
                entry.onGuestShutdown, entry.antiAffinityGroup, entry.migrationBlocker
            )
            (wish.affinity, wish.needs) = (entry.affinity, entry.needs)
            return wish
        }
    }

    /// The same for a pool with these hosts, which may be fewer, or in another order.
    ///
    /// A wish for a host that is gone is dropped, and no more failures are promised than the pool could have.
    func matched(to names: [String]) -> PoolBackup {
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
    public static let portionBytes = 256 << 10

    /// The same in pieces of about `limitBytes` each, to be brought in one after the other.
    ///
    /// What is there already is kept, so all of them may be handed in again. The settings are in the first.
    public func portions(limitBytes: Int = PoolBackup.portionBytes) -> [PoolBackup] {
        let encoder = JSONEncoder()
        var portions: [PoolBackup] = []
        var portion = self
        portion.vms = []
        var bytes = 0
        for vm in vms {
            let size = (try? encoder.encode(vm).count) ?? limitBytes
            if bytes + size > limitBytes, !portion.vms.isEmpty {
                portions.append(portion)
                (portion.vms, portion.settings, bytes) = ([], PoolSettingsChange(), 0)
            }
            portion.vms.append(vm)
            bytes += size
        }
        return portions + [portion]
    }
}
