import DaemonAPI
import FailoverPlanner
import ManagerAPI

/// What each command prints with `--json`.
///
/// A unit test checks that no command is missing, and an integration case that real answers fit.
package enum CommandAnswers {
    struct Tokens: Codable { var tokens: [PoolTokens.List.Entry] }
    struct Receivers: Codable { var receivers: [ReceiverReport] }
    struct Differences: Codable { var differences: [SettingDifference] }
    struct Mirrors: Codable { var mirrors: [MirrorReport] }
    struct TestFailovers: Codable { var hosts: [String: TestFailoverOutcome] }

    /// By the command's words: the types of its documents, which depend on its options.
    package static var all: [String: [any Decodable.Type]] {
        var all: [String: [any Decodable.Type]] = [:]
        func add(_ type: any Decodable.Type, _ commands: String) {
            for command in commands.split(separator: ", ") { all[String(command), default: []].append(type) }
        }
        add(Status.Answer.self, "status")
        add(Status.Silence.self, "status")
        add(EventReport.self, "events")
        add(WhyHost.Explanation.self, "why")
        add(VMWhyReport.self, "why")
        add(VMListReport.self, "vm list")
        add(VMDetails.self, "vm show")
        add(RequestStatus.self, "vm restart")
        add(HistoryReport.self, "history")
        add(PoolReboot.Plan.self, "pool reboot")
        add(RequestStatus.self, "pool reboot")
        add(Accepted.self, "pool reboot")
        add(ProtectionOutcome.self, "vm protect, vm release")
        add(TestFailovers.self, "vm test-failover")
        add(RequestStatus.self, "vm set, vm start, vm stop, vm migrate, vm move-disk, vm remove")
        add(RequestStatus.self, "rule add, rule remove, host set, host maintenance")
        add(RequestStatus.self, "host confirm-off, pool set, pool shutdown, pool import")
        add(RuleListReport.self, "rule list")
        add(Mirrors.self, "mirror list")
        add(RequestStatus.self, "mirror grow, mirror choose, mirror remove")
        add(HostListReport.self, "host list")
        add(HostLossReport.self, "host what-if")
        add(EvacuationReport.self, "host maintenance")
        add(Accepted.self, "host fence, host confirm-dead, host confirm-off")
        add(Accepted.self, "host clear-quarantine, host emergency-ha-disable, pool ha-disable")
        add(Accepted.self, "pool set-master, pool force-form")
        add(FenceListReport.self, "fence list, fence test, fence verify")
        add(NewToken.Shown.self, "pool create, pool tokens new")
        add(PoolJoin.Outcome.self, "pool join")
        add(Tokens.self, "pool tokens list")
        add(
            PoolChanging.Outcome.self,
            "pool set, pool import, pool remove, pool tokens revoke, pool key rotate"
        )
        add(PoolChanging.Outcome.self, "pool network add, pool network drop, pool network address")
        add(Differences.self, "pool set")
        add(PoolGet.Shown.self, "pool get")
        add(PoolVersions.Shown.self, "pool versions")
        add(PoolPlanReport.self, "pool status")
        add(PoolAnswer.self, "pool status")
        add(AuditReport.self, "pool check")
        add(Rebalancing.self, "pool rebalance")
        add(StatefileReplacement.Outcome.self, "pool recover, statefile move")
        add(PoolEnable.Outcome.self, "pool ha-enable")
        add(CheckStatefile.Result.self, "statefile check")
        add([GateTest.Outcome].self, "gate test")
        add(WatchdogInfoReport.self, "watchdog info")
        add(XAPIStatus.Report.self, "xapi status")
        add(SupportBundle.Outcome.self, "support-bundle")
        add(FlightSaved.self, "support-bundle")
        add(AlertsReport.self, "alerts status")
        add(Receivers.self, "alerts test")
        return all
    }
}
