import ManagerAPI
import PoolModel

/// The pool record as the next master would make it from the hosts' reports ([OWN-1]).
struct FollowedRecord {
    /// With the hosts' `HomeChange`s.
    ///
    /// It has the version of the record that it was made from.
    let claimed: PoolRecord
    /// With the definitions that they report, too.
    let record: PoolRecord
    /// The VMs of `record`, by UUID.
    let vms: [String: VMEntry]
    let ownVMs: Set<String>
    /// What the VMs write, by the names in `GuestNeeds.disks`.
    let writtenDisks: Set<String>
    /// What they write or read.
    private let usedDisks: Set<String>
    /// The changes that `claimed` has in addition, and the highest number that any change is known to have.
    let pending: [UInt64]
    let newestNumber: UInt64

    init(_ base: PoolRecord, liveset: LivesetSnapshot, reports: [Int: AgentReport], own: Int) {
        pending = reports.flatMap { host, report in
            (report.homes?.changes ?? []).filter { !base.hasTaken($0, of: host) }.map(\.number)
        }.sorted()
        newestNumber = max(pending.last ?? 0, base.takenChanges?.values.max() ?? 0)
        let hasDefinitions = reports.values.contains {
            $0.hypervisor.map { !$0.edits.isEmpty || !$0.drifts.isEmpty } == true
        }
        if pending.isEmpty, !hasDefinitions {
            claimed = base
            record = base
        } else {
            var input = DecisionInput(
                liveset: liveset,
                record: base,
                reports: reports,
                now: .distantPast,
                wallSeconds: 0
            )
            input.budget = RecordBudget(bytes: .max)
            var transaction = RecordTransaction(input)
            transaction.record.version = base.version
            transaction.takeHomeChanges()
            claimed = transaction.record
            transaction.followDefinitions()
            record = transaction.record
        }
        vms = Dictionary(record.vms.compactMap { vm in vm.uuid.map { ($0, vm) } }) { first, _ in first }
        ownVMs = Set(vms.filter { $0.value.home?.host == own }.keys)
        usedDisks = Set(record.vms.flatMap { ($0.needs?.disks ?? [:]).keys })
        writtenDisks = Set(
            record.vms.flatMap { ($0.needs?.disks ?? [:]).lazy.filter { $0.value == .write }.map(\.key) }
        )
    }

    /// Whether `guest` is no VM of the pool, and writes no disk of one nor reads a disk that one writes.
    func isUnrelated(_ guest: UnmanagedGuest) -> Bool {
        vms[guest.uuid] == nil
            && guest.disks.allSatisfy { !($1 == .read ? writtenDisks : usedDisks).contains($0) }
    }

    /// By UUID: a disk that each other VM would have in common with a domain, and that one of the two writes.
    func sharers(of needs: GuestNeeds) -> [String: String] {
        vms.compactMapValues { vm in
            guard vm.uuid != needs.uuid else { return nil }
            return needs.disks?.filter { vm.needs?.disks?[$0.key]?.conflicts(with: $0.value) == true }.keys
                .min()
        }
    }
}
