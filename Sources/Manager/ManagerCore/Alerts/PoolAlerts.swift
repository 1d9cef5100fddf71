package import DaemonAPI
package import FailoverPlanner
import ManagerAPI
package import PoolModel

/// Derives alerts from a member's state, once when a condition begins and once when it ends.
///
/// Every member does this, so that each can show the alerts. The caller decides who publishes them.
package struct PoolAlerts: Sendable {
    /// The part of the planner's result that alerts report.
    private struct Promise: Equatable {
        var isBroken = false
        var most = 0
        var wanted = 0
    }
    private var certificates: Set<String> = []
    private var down = OngoingCondition()
    private var promise = Debounced(Promise())
    private var hosts = HostAlerts()
    private var doubles = DoubleRuns()
    private var lasting = StandingAlerts()
    private var isFirst = true
    private var ledgerCount: UInt64 = 0
    private var risks = OngoingCondition()
    private var managers = OngoingCondition()
    private var placement = PlacementAlerts()
    /// The loop's `changeCount` and the liveset at the last look.
    private var judged: (changeCount: Int, liveset: LivesetSnapshot)?
    private var busyAt = MonotonicInstant.distantPast

    /// How long a protected VM must be down before an alert.
    package static let timeout = TimeSpan.seconds(30)
    /// Conditions shorter than this are not reported.
    static let settling = TimeSpan.seconds(5)

    /// Alerts of a host that has seen nothing yet.
    package init() {}

    /// The problems that lasted at the latest look; nil if this host cannot judge the pool.
    package var standing: [PoolAlert]? { isFirst ? nil : lasting.alerts }

    /// Returns the new alerts.
    ///
    /// The first call skips past events, but not problems that persist.
    package mutating func look(
        _ view: ManagerView,
        _ outlook: PoolOutlook?,
        _ status: StatusReport?,
        now: MonotonicInstant
    ) -> [PoolAlert] {
        // What happens while the daemon is slow to answer is reported once it does.
        guard let status else { return [] }
        guard let core = view.core, let liveset = view.liveset, liveset.isMember,
            let record = core.newestRecord
        else {
            // A host outside the pool cannot judge its state.
            self = PoolAlerts()
            return []
        }
        let events = hosts.look(status, now: now) + lostHosts(liveset, record) + ledgerEvents(record)
        var states = silentManagers(core, liveset, now)
        let hasNews = view.changeCount != judged?.changeCount || liveset != judged?.liveset
        let isPending = [down, risks, doubles.doubles, placement.conditions].contains(where: \.isPending)
        judged = (view.changeCount, liveset)
        if hasNews || !view.isIdle { busyAt = now }
        // In an idle pool, every condition of a VM has been reported by then.
        if hasNews || isPending, now - busyAt < PoolAlerts.timeout {
            let transaction = ReportBuilder(view).transaction(record)
            states +=
                (doubles.look(record, liveset, now: now) + downVMs(transaction, now)
                + vmsAtRisk(transaction, now)).map { alert in
                    var alert = alert
                    alert.uuid = record.vm(alert.subject)?.uuid
                    return alert
                }
            states += placement.look(transaction, now: now)
        }
        states += plan(outlook, now)
        var next = lasting
        next.update(hosts.storageLosses + events + states, status, record) { lasts($0, record) }
        lasting = next
        defer { isFirst = false }
        return (isFirst ? [] : events) + states
    }

    private func lasts(_ alert: PoolAlert, _ record: PoolRecord) -> Bool {
        let vm = record.vm(alert.subject) ?? alert.uuid.flatMap(record.vm(uuid:))
        return switch alert.kind {
        case .vmDown: vm.map { $0.spec.priority == .restart && down.wasReported($0.id) } ?? false
        case .vmAtRisk: vm.map { $0.spec.priority == .restart && risks.wasReported($0.id) } ?? false
        case .vmTwice: vm.map { doubles.wasReported($0.name) } ?? false
        case .vmCutOff, .ruleBroken: placement.lasts(alert)
        case .managerSilent: managers.wasReported(alert.subject)
        case .overcommitted: promise.value.isBroken
        case .hostStorageLost: hosts.storageLosses.contains(alert)
        case .statefileLost: hosts.isStatefileLost
        // `StandingAlerts` judges lost hosts, and no other kind lasts.
        default: false
        }
    }

    private mutating func lostHosts(_ liveset: LivesetSnapshot, _ record: PoolRecord) -> [PoolAlert] {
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
            let names = lost.map(\.name).joined(separator: ", ")
            let vms = lost.isEmpty ? "it ran no VM" : "it ran \(names)"
            return PoolAlert(.hostLost, proof.host, "\(proof.sentence); \(vms)")
        }
    }

    private mutating func ledgerEvents(_ record: PoolRecord) -> [PoolAlert] {
        defer { ledgerCount = record.ledger.count }
        let kinds: [String: EventKind] = [
            PoolRecord.lostCheckpointWords: .checkpointsLost,
            RecordTransaction.missingMediumWords: .mediumMissing,
        ]
        return record.ledger.entries.reversed().prefix { $0.number > ledgerCount }
            .compactMap { line in
                let kind = kinds.first { line.text.hasPrefix($0.key) }?.value
                return kind.map { PoolAlert($0, line.vm, "\(line.vm): \(line.text)") }
            }
    }

    private mutating func downVMs(_ transaction: RecordTransaction, _ now: MonotonicInstant) -> [PoolAlert] {
        transaction.record.vms.compactMap { vm in
            // `DepartureAlerts` speaks for it.
            guard !vm.hasLeft else {
                down.end(vm.id)
                return nil
            }
            guard vm.spec.priority == .restart || down.wasReported(vm.id) else { return nil }
            let (name, error) = (vm.name, transaction.evidence.guest(of: vm)?.error)
            guard vm.isWantedOn, error != nil || !vm.startOrders.contains(where: \.isRunning) else {
                guard down.end(vm.id) else { return nil }
                return PoolAlert(
                    .vmBack,
                    name,
                    "\(name) is no longer down: it \(vm.isWantedOn ? "runs" : "is off")"
                )
            }
            let timeout = (error ?? vm.holds.reason) == nil ? PoolAlerts.timeout : PoolAlerts.settling
            guard down.isNews(vm.id, after: timeout, now: now) else { return nil }
            return PoolAlert(
                .vmDown,
                name,
                "\(name) is protected and \(error ?? "does not run: \(vm.note)")"
            )
        }
    }

    private mutating func vmsAtRisk(_ transaction: RecordTransaction, _ now: MonotonicInstant) -> [PoolAlert]
    {
        let users = DiskUsers(transaction, vms: transaction.record.vms)
        return transaction.record.vms.compactMap { vm in
            guard vm.spec.priority == .restart, let order = vm.startOrders.first, order.isRunning,
                let risk = users.rival(of: vm) ?? transaction.risk(of: vm, on: order.host)
            else {
                risks.end(vm.id)
                return nil
            }
            guard risks.isNews(vm.id, after: PoolAlerts.settling, now: now) else { return nil }
            return PoolAlert(
                .vmAtRisk,
                vm.name,
                "\(vm.name) would stay down if \(transaction.name(order.host)) failed: \(risk)"
            )
        }
    }

    private mutating func silentManagers(
        _ core: ManagerState,
        _ liveset: LivesetSnapshot,
        _ now: MonotonicInstant
    ) -> [PoolAlert] {
        let silent = core.silentHosts
        return liveset.hosts.enumerated().compactMap { row, name in
            guard silent.contains(row), liveset.canReport(row) else {
                return managers.end(name) && !silent.contains(row)
                    ? PoolAlert(.managerBack, name, "the manager of \(name) works again") : nil
            }
            guard managers.isNews(name, after: PoolAlerts.settling, now: now) else { return nil }
            return PoolAlert(.managerSilent, name, ReportBuilder.silence(of: name))
        }
    }

    private mutating func plan(_ outlook: PoolOutlook?, _ now: MonotonicInstant) -> [PoolAlert] {
        guard let outlook, let wanted = outlook.failuresToTolerate else {
            promise = Debounced(Promise())
            return []
        }
        let present = Promise(
            isBroken: outlook.isOvercommitted,
            most: outlook.answer.maxFailures,
            wanted: wanted
        )
        guard let former = promise.take(present, after: PoolAlerts.settling, now: now) else { return [] }
        let why = outlook.answer.breach.map { ": \($0.sentence)" } ?? ""
        if present.isBroken != former.isBroken {
            guard present.isBroken else {
                return [
                    PoolAlert(
                        .planHolds,
                        "",
                        "the pool can tolerate \(PoolAnswer.Explanation.words(wanted)) again"
                    )
                ]
            }
            let text = "the pool can tolerate \(present.most) host failures, not \(wanted)\(why)"
            return [PoolAlert(.overcommitted, "", text)]
        }
        // A host in maintenance also lowers the required number by one.
        guard !present.isBroken, present.most < former.most,
            former.most - present.most > former.wanted - present.wanted
        else { return [] }
        let text = "the pool can tolerate \(present.most) host failures, before it was \(former.most)\(why)"
        return [PoolAlert(.planDropped, "", text)]
    }
}
