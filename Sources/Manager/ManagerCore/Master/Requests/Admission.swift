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
    static func refusal(of request: any MasterRequest, _ transaction: RecordTransaction) -> String? {
        let before = transaction.record
        guard request.addsLoad(to: before) else { return nil }
        var after = before
        request.apply(to: &after, by: "", wallSeconds: transaction.input.wallSeconds)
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
        return "the pool could no longer \(loss): \(breach.message)\(remedy); \(allowing)"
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
        _ request: any MasterRequest,
        _ after: PoolRecord,
        _ transaction: RecordTransaction
    ) -> String? {
        guard let requested = request as? MaintenanceRequest,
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

    /// Whether the request changes only the failures to tolerate.
    private static func isPromise(_ request: any MasterRequest) -> Bool {
        (request as? PoolSettingsChange).map { $0.rules == nil && $0.hosts == nil } == true
    }
}
