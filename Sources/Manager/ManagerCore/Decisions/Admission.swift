import FailoverPlanner
import ManagerAPI
import PoolModel

/// Checks that the pool still tolerates the configured failures after a request.
enum Admission {
    /// How much the search may try while an operator waits.
    private static let budget = 1_500_000

    /// Why the failover plan rules out `request`; nil if it does not.
    ///
    /// A request is not refused when the pool was already over-committed. After a host failure, operators can
    /// therefore still start and change VMs.
    static func refusal(of request: HostRequest, _ transaction: RecordTransaction) -> String? {
        let before = transaction.record
        guard isHeavier(request, before) else { return nil }
        var after = before
        after.carryOut(request, transaction.input.wallSeconds)
        guard let wanted = after.failuresToTolerateNow, after.settings.allowsOvercommit != true else {
            return nil
        }
        let allowing = "'holdfast pool set ha-allow-overcommit=true' overrides this check"
        if let reason = awayAlready(request, after, transaction) { return "\(reason); \(allowing)" }
        guard let breach = breach(after, failures: wanted, transaction) else { return nil }
        if !isPromise(request), let former = before.failuresToTolerateNow,
            self.breach(before, failures: former, transaction) != nil
        {
            return nil
        }
        let loss =
            wanted == 0 ? "hold every protected VM" : "tolerate \(PoolAnswer.Explanation.words(wanted))"
        let remedy = breach.remedies.first.map { "; what would help: \($0)" } ?? ""
        return "the pool could no longer \(loss): \(breach.sentence)\(remedy); \(allowing)"
    }

    /// What breaks the plan for this record; nil if the pool tolerates `failures` failures.
    static func breach(
        _ record: PoolRecord,
        failures: Int,
        _ transaction: RecordTransaction
    ) -> PoolAnswer.Explanation? {
        let pool = SavedPool(
            expecting: record,
            liveset: transaction.input.liveset,
            reports: transaction.input.reports
        )
        return (try? PoolQuestion(pool))?.breach(failures: failures, budget: budget)
    }

    /// Refuses maintenance if the hosts already away use up the failures to tolerate.
    private static func awayAlready(
        _ request: HostRequest,
        _ after: PoolRecord,
        _ transaction: RecordTransaction
    ) -> String? {
        guard case .maintenance(let requested) = request.kind,
            let promised = after.settings.failuresToTolerate,
            promised > 0
        else { return nil }
        let others = (after.maintenance ?? []).filter { $0.host != requested.host }
        guard others.count >= promised else { return nil }
        let names = others.map { transaction.name($0.host) + ($0.isOver ? " (on its way back)" : "") }
        return
            "the pool must tolerate \(PoolAnswer.Explanation.words(promised)), and that many hosts are away for"
            + " maintenance already:"
            + " \(names.joined(separator: ", "))"
    }

    private static func isPromise(_ request: HostRequest) -> Bool {
        guard case .pool(let change) = request.kind else { return false }
        return change.rules == nil && change.hosts == nil
    }

    /// Whether the request increases the demand on the pool.
    private static func isHeavier(_ request: HostRequest, _ record: PoolRecord) -> Bool {
        switch request.kind {
        case .register(let requested): return requested.isStarted
        case .start(let name, _, _): return record.vm(name)?.isWantedOn == false
        case .set(let settings):
            guard let entry = record.vm(settings.name), entry.isWantedOn else { return false }
            let (old, new) = (entry.spec, (try? entry.spec.applying(settings.settings)) ?? entry.spec)
            return new.priority == .restart && old.priority != .restart
                || max(new.memoryMiB, settings.definition?.needs?.memoryMiB ?? 0) > old.memoryMiB
        case .pool(let requested):
            return requested.rules?.contains(where: \.isRequired) == true || requested.hosts != nil
                || ((try? record.settings.applying(requested))?.failuresToTolerate ?? -1)
                    > (record.settings.failuresToTolerate ?? -1)
        case .maintenance(let requested):
            return requested.isOn && requested.endingBoot == nil && requested.poolShutdown == nil
                && requested.confirmsOff != true
                && !record.isInMaintenance(requested.host)
        case .stop, .remove, .move, .restore, .unknown, .task: return false
        }
    }
}
