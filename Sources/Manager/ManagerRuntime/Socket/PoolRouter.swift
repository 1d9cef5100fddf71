import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore
import PoolModel

extension ManagerRouter {
    /// The commands that read the pool's settings.
    static func addSettings(_ router: inout AdminRouter, _ shared: ManagerSharedState) {
        router.on(PoolGetCommand.self) { _, _ throws(AdminFailure) in
            let view = shared.view
            guard var settings = ReportBuilder(view).settings(now: BootClock().now()) else {
                let reason = [.recordOpening, .recordReading, .recordDamage].compactMap {
                    view.errors[$0]
                }.first
                throw AdminFailure(
                    .notReady,
                    "the pool record cannot be read: \(reason ?? "the statefile has not answered");"
                        + " see 'holdfast status'"
                )
            }
            settings.alerts = settings.alerts ?? ""
            return settings
        }
        router.on(PoolExportCommand.self) { _, _ throws(AdminFailure) in
            let view = shared.view
            guard let record = try reports(shared).followedRecord else {
                throw AdminFailure(.notReady, "the pool record was not read yet")
            }
            var backup = PoolBackup(record, hosts: view.hosts)
            backup.settings?.alerts = record.settings.alerts ?? ""
            return backup
        }
    }

    /// The commands about the pool, its hosts and moves.
    static func addPool(_ router: inout AdminRouter, _ shared: ManagerSharedState) {
        router.on(PoolPlanCommand.self) { command, _ throws(AdminFailure) in
            if command.isFresh { return try reports(shared).presentPool() }
            guard let outlook = shared.outlook else {
                throw AdminFailure(.notReady, "the plan of the pool is being made; ask again in a moment")
            }
            return ReportBuilder(shared.view).plan(outlook)
        }
        router.on(RuleListCommand.self) { _, _ throws(AdminFailure) in
            try reports(shared).assumingArmed.rules()
        }
        addForecasts(&router, shared)
    }

    private static func addForecasts(_ router: inout AdminRouter, _ shared: ManagerSharedState) {
        router.on(HostEvacuationCommand.self) { command, _ throws(AdminFailure) in
            let view = shared.view
            guard view.readAt != nil,
                let report = ReportBuilder(view).evacuation(
                    of: try row(command.host, view),
                    restarts: command.restarts,
                    reboots: command.reboots
                )
            else {
                throw AdminFailure(.notReady, "the pool record was not read yet")
            }
            return report
        }
        router.on(HostLossCommand.self) { command, _ throws(AdminFailure) in
            let view = shared.view
            let rack = view.hosts.indices.filter {
                view.record?.settings.hosts?[view.hosts[$0]]?.rack == command.host
            }
            let rows =
                rack.isEmpty || view.hosts.contains(command.host) ? [try row(command.host, view)] : rack
            guard view.readAt != nil, let report = ReportBuilder(view).assumingArmed.loss(of: rows)
            else {
                throw AdminFailure(.notReady, "the pool record was not read yet")
            }
            return report
        }
    }
}
