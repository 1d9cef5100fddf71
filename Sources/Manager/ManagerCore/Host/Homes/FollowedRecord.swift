import ManagerAPI
import PoolModel

/// The pool record as the next master would make it from the hosts' reports ([OWN-1]).
///
/// With it, a host acts on edits and moves by hand that no master has applied yet, for example while high
/// availability is off. `HomeController` makes a new one on the manager's main thread whenever the record or
/// a report has changed. `StartGuard`, `Protector` and `GuestController` read it.
///
/// It is immutable, and is never written to the statefile. It keeps the version of the record that it was
/// made from.
final class FollowedRecord {
    /// The record with the hosts' `HomeChange`s applied.
    ///
    /// It has the version of the record that it was made from.
    let claimed: PoolRecord
    /// `claimed`, plus the definitions that the hosts report.
    let record: PoolRecord
    /// The VMs of `record`, by UUID.
    let vms: [String: VMEntry]
    let ownVMs: Set<String>
    /// The disks of the VMs.
    let disks: GuardedDisks
    /// The VMs' disks, by their names.
    private let disksByName: [String: [GuardedDisks.Disk]]
    private let keys: DiskKeys
    /// The numbers of the changes that only `claimed` has, and the highest known number of any change.
    let pending: [UInt64]
    let newestNumber: UInt64

    init(_ base: PoolRecord, liveset: LivesetSnapshot, reports: [Int: ManagerReport], own: Int) {
        pending = reports.flatMap { host, report in
            (report.homes?.changes ?? []).filter { !base.hasTaken($0, of: host) }.map(\.number)
        }.sorted()
        newestNumber = max(pending.last ?? 0, base.takenChanges?.values.max() ?? 0)
        let hasDefinitions = reports.values.contains {
            $0.hypervisor.map { !$0.edits.isEmpty || !$0.drifts.isEmpty || $0.homes?.otherDisks != nil }
                == true
        }
        if pending.isEmpty, !hasDefinitions,
            !base.vms.contains(where: { $0.preconditions.holds.contains { $0.hostOfCopy != nil } })
        {
            claimed = base
            record = base
        } else {
            var transaction = RecordTransaction(
                asking: base,
                liveset: liveset,
                reports: reports,
                budget: RecordBudget(bytes: .max)
            )
            transaction.record.version = base.version
            transaction.applyHomeChanges()
            claimed = transaction.record
            transaction.syncDefinitions()
            record = transaction.record
        }
        precondition(record.version == base.version, "only a master makes a new version")
        vms = Dictionary(record.vms.map { ($0.uuid, $0) }) { first, _ in first }
        ownVMs = Set(vms.filter { $0.value.ownership.home?.host == own }.keys)
        let keys = DiskKeys(reports: reports)
        let all = record.vms.flatMap { vm in
            (vm.needs?.disks ?? [:]).sorted { $0.key < $1.key }.map {
                GuardedDisks.Disk(keys.key($0, of: vm), use: $1, vm: vm.name)
            }
        }
        self.keys = keys
        disks = GuardedDisks(host: own, all: all)
        disksByName = Dictionary(grouping: all, by: \.key.name)
    }

    /// Whether this host's `guest` is no VM of the pool, and shares no written disk with one.
    func isUnrelated(_ guest: UnmanagedGuest) -> Bool {
        vms[guest.uuid] == nil
            && guest.disks.allSatisfy { name, use in
                users(of: keys.key(name, on: disks.host)).allSatisfy { use == .read && $0.use != .write }
            }
    }

    /// By UUID: a written disk that each other VM would share with a domain of this host.
    ///
    /// `local` are the domain's local files, if they are known better than by this host's last report.
    func sharers(of needs: GuestNeeds, local: [String: DiskHomes.File]? = nil) -> [String: String] {
        var found: [String: String] = [:]
        for (name, use) in (needs.disks ?? [:]).sorted(by: { $0.key > $1.key }) {
            let key =
                local.map { DiskKey(name, on: disks.host, file: $0[name]) } ?? keys.key(name, on: disks.host)
            for user in users(of: key) where user.use.conflicts(with: use) {
                if let uuid = record.vm(user.vm)?.uuid, uuid != needs.uuid { found[uuid] = name }
            }
        }
        return found
    }

    private func users(of key: DiskKey) -> [GuardedDisks.Disk] {
        (disksByName[key.name] ?? []).filter { $0.key.mayBe(key) }
    }
}
