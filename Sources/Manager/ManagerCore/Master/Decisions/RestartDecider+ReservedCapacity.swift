import FailoverPlanner
import ManagerAPI
import PoolModel

/// Which best-effort VMs of a lost host wait, worked out once for each state of the pool.
struct ReservedCapacity: Sendable {
    /// The inputs on which the result depends.
    struct State: Hashable, Sendable {
        var version: RecordVersion
        var hosts: [PlannerHost]
    }
    /// What the result was worked out for; nil before the first time.
    var state: State?
    /// The reason for each VM that waits.
    var reasons: [String: WaitReason] = [:]
}

extension RestartDecider {
    /// Holds back best-effort VMs whose memory the next failures need.
    ///
    /// A pool configured for two failures must still tolerate the second after the first. No VM is held back
    /// if the plan is broken even without these VMs.
    mutating func reserveCapacity(_ ready: [VMEntry], _ transaction: RecordTransaction) -> [String:
        WaitReason]
    {
        let optional = ready.filter { $0.spec.priority == .bestEffort && $0.release?.cause == .hostLost }
        guard let failures = failuresToCome(transaction), failures > 0, !optional.isEmpty,
            transaction.record.settings.allowsOvercommit != true
        else { return [:] }
        let state = ReservedCapacity.State(
            version: transaction.input.record.version,
            hosts: transaction.plannerHosts()
        )
        if reservedCapacity.state != state {
            reservedCapacity = ReservedCapacity(state: state, reasons: held(optional, failures, transaction))
        }
        return reservedCapacity.reasons
    }

    /// How many of the configured failures have not happened yet.
    private func failuresToCome(_ transaction: RecordTransaction) -> Int? {
        let liveset = transaction.input.liveset
        let lost = liveset.rows.count {
            liveset.members[$0] == nil && transaction.record.maintenance(of: $0) == nil
        }
        return transaction.record.failuresToTolerateNow.map { $0 - lost }
    }

    private func held(_ optional: [VMEntry], _ failures: Int, _ transaction: RecordTransaction) -> [String:
        WaitReason]
    {
        func holds(_ record: PoolRecord) -> Bool {
            Admission.breach(record, failures: failures, transaction) == nil
        }
        guard !holds(transaction.record) else { return [:] }
        var record = transaction.record
        for vm in optional { record.update(vm.name) { $0.desired.isOn = false } }
        guard holds(record) else { return [:] }
        var held: [String: WaitReason] = [:]
        var least = Int.max
        for vm in optional.sorted(by: { $0.spec.memoryMiB < $1.spec.memoryMiB }) {
            var next = record
            next.update(vm.name) { $0.desired.isOn = true }
            // A VM at least as large as a held one also waits, without another search.
            if vm.spec.memoryMiB < least, holds(next) {
                record = next
                continue
            }
            least = min(least, vm.spec.memoryMiB)
            held[vm.name] = .capacityReserved
        }
        return held
    }
}
