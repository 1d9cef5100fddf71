import DaemonAPI
import FailoverPlanner
import Health
import ManagerAPI
import PoolModel

/// Finds each one-time event of the pool in a member's state; `AlertTimer` handles lasting conditions.
///
/// Every member does this, so that each can show the events. The caller decides who publishes them.
struct PoolEvents: Sendable {
    /// The part of the planner's result that events report.
    private struct Promise: Equatable {
        var isBroken = false
        var most = 0
        var wanted = 0
    }
    private var certificates: Set<String> = []
    private var promise = Debounced(Promise())
    private var hosts = HostEvents()
    private var losses = LostHosts()
    private var isFirst = true
    private var historyCount: UInt64 = 0

    /// The alerts about lost hosts that have not returned; nil if this host cannot judge the pool.
    var standing: [PoolAlert]? { isFirst ? nil : losses.alerts }

    /// Returns the new events; the first call skips past ones.
    mutating func update(
        _ view: ManagerView,
        _ outlook: PoolOutlook?,
        _ status: StatusReport,
        now: MonotonicInstant
    ) -> [PoolAlert] {
        guard let liveset = view.liveset, liveset.isMember, let record = view.core?.newestRecord else {
            // Start afresh: a host outside the pool cannot judge the pool's state.
            self = PoolEvents()
            return []
        }
        let events = hosts.update(status) + lostHosts(liveset, record, view) + historyEvents(record)
        losses.update(events, status, record)
        defer { isFirst = false }
        return (isFirst ? [] : events) + dropOfPlan(outlook, now)
    }

    private mutating func lostHosts(_ liveset: LivesetSnapshot, _ record: PoolRecord, _ view: ManagerView)
        -> [PoolAlert]
    {
        liveset.certificates.compactMap { proof in
            guard certificates.insert("\(proof.index)/\(proof.number)").inserted else { return nil }
            let lost = record.vms.filter { vm in
                vm.startOrders.contains { $0.host == proof.index && $0.number <= proof.number }
                    || (vm.release?.proofs ?? []).contains {
                        $0.index == proof.index && $0.number == proof.number
                    }
            }
            // A host that left cleanly, or is in maintenance, is not a loss.
            let isExpected = proof.clause == .tombstone || record.maintenance(of: proof.index) != nil
            guard !lost.isEmpty || !isExpected else { return nil }
            let vms =
                lost.isEmpty
                ? "it ran no VM of the pool" : "it ran \(lost.map(\.name).joined(separator: ", "))"
            let cause = HostFailure.Cause(
                liveset.losses.first { $0.index == proof.index && $0.number == proof.number }
            )
            let outside = (view.core?.payloads[proof.index]?.report.homes?.others ?? []).filter { domain in
                domain.isRunning && !record.vms.contains { $0.uuid == domain.uuid }
            }.map(\.name).joined(separator: ", ")
            let others = outside.isEmpty ? "" : "; outside the pool it ran \(outside)"
            return PoolAlert(.hostLost, proof.host, "\(proof.host) \(cause.words); \(vms)\(others)")
        }
    }

    private mutating func historyEvents(_ record: PoolRecord) -> [PoolAlert] {
        defer { historyCount = record.history.count }
        return record.history.entries.reversed().prefix { $0.number > historyCount }
            .compactMap { line in
                let kind = line.event.flatMap(EventKind.init)
                return kind.map { PoolAlert($0, line.vm, "\(line.vm): \(line.text)") }
            }
    }

    private mutating func dropOfPlan(_ outlook: PoolOutlook?, _ now: MonotonicInstant) -> [PoolAlert] {
        guard let outlook, let wanted = outlook.failuresToTolerate else {
            promise = Debounced(Promise())
            return []
        }
        let present = Promise(
            isBroken: outlook.isOvercommitted,
            most: outlook.answer.maxFailures,
            wanted: wanted
        )
        // Ignore a drop that maintenance explains: each such host also lowers the required number by one.
        guard let former = promise.update(present, after: Condition.Alert.settling, now: now),
            !present.isBroken, !former.isBroken, present.most < former.most,
            former.most - present.most > former.wanted - present.wanted
        else { return [] }
        let why = outlook.answer.breach.map { ": \($0.message)" } ?? ""
        let text = "the pool can tolerate \(present.most) host failures, before it was \(former.most)\(why)"
        return [PoolAlert(.planDropped, "", text)]
    }
}
