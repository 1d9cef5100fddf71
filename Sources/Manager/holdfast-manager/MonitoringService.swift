import Config
import Control
import DaemonAPI
import LinuxPlatform
import Logging
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel
import Synchronization

/// Serves metrics and the state of alerts, on the control socket and over HTTP.
///
/// It reads what the two loops have published, so a scrape delays neither.
final class MonitoringService: Sendable {
    let sender: AlertSender
    private let settings: DaemonSettings
    private let shared: ManagerSharedState
    private let log: Logger
    private let alertSettings: Mutex<AlertSettingsStore>

    init(settings: DaemonSettings, shared: ManagerSharedState, log: Logger) {
        self.settings = settings
        self.shared = shared
        self.log = log
        sender = AlertSender(host: settings.host.name, log: log)
        let store = AlertSettingsStore(directory: settings.paths.runDirectory, log: log)
        sender.use(store.settings)
        alertSettings = Mutex(store)
    }

    /// Puts the alert settings of the newest pool record in force.
    func applyAlertSettings() {
        let newest = shared.view.record?.settings
        alertSettings.withLock { if $0.update(newest) { sender.use($0.settings) } }
    }

    func addCommands(to router: inout AdminRouter) {
        router.on(MetricsCommand.self) { command, _ throws(AdminFailure) in
            var text = MetricsText(isOpenMetrics: command.isOpenMetrics)
            self.addOwnMetrics(to: &text)
            return MetricsCommand.Reply(text: text.families)
        }
        router.on(AlertsStatusCommand.self) { _, _ throws(AdminFailure) in self.alerts }
        router.on(AlertsTestCommand.self) { command, _ throws(AdminFailure) in
            try self.sender.test(command.receiver)
            return self.alerts
        }
    }

    /// Starts the HTTP endpoint if it is configured.
    ///
    /// An address that cannot be used does not stop the manager.
    func startEndpoint() throws(SystemError) {
        guard let address = settings.metrics.listen else { return }
        _ = try PlatformThread.start(name: "hf-metrics", stackByteCount: 8 << 20) {
            self.log.info("metrics are served at http://\(address)/metrics")
            var reported = ""
            while true {
                let why: String
                do throws(SystemError) {
                    why = try MetricsProcess.run(at: address, metrics: self.metrics)
                } catch { why = "\(error)" }
                if why != reported {
                    self.log.warning(
                        "metrics are not served: \(why); check metrics.listen; it is tried every 2 s"
                    )
                }
                reported = why
                BootClock().sleep(until: BootClock().now() + .seconds(2))
            }
        }
    }

    private var alerts: AlertsReport {
        var report = AlertsReport()
        report.isSender = sender.isSender
        report.receivers = sender.receivers
        let services = shared.services
        report.incident = services.facts?.incident?.id
        report.problems = (services.problems ?? []).map(\.message)
        if services.problems == nil { report.isUnknown = true }
        return report
    }

    private func addOwnMetrics(to text: inout MetricsText) {
        let (view, now) = (shared.view, BootClock().now())
        text.addManager(ReportBuilder(view).status(now: now))
        text.addFenceAgents(shared.services.agents.report(now: BootClock().now()))
        text.addReceivers(sender.receivers)
        if let conditions = shared.services.conditions { text.addConditions(conditions) }
        if let problems = shared.services.problems {
            text.addProblems(problems.map { ($0.kind, $0.subject) })
        }
        guard let pool = PoolFigures(view, shared.outlook, now: now) else { return }
        let withEachVM =
            switch settings.metrics.vmSeries {
            case .members: true
            case .master: view.liveset?.master == view.liveset?.own
            case .nobody: false
            }
        text.addPool(pool, withEachVM: withEachVM)
    }

    private func metrics(isOpenMetrics: Bool) -> String {
        var text = MetricsText(isOpenMetrics: isOpenMetrics)
        let daemon = AdminClient(path: settings.paths.daemonSocket, timeout: .seconds(2), isReader: true)
        let status = try? daemon.call(StatusCommand())
        text.addSources(isDaemonUp: status != nil, isManagerUp: true, wallSeconds: WallClock.secondsSince1970)
        if let status { text.addDaemon(status, try? daemon.call(FiguresCommand())) }
        addOwnMetrics(to: &text)
        return text.complete
    }
}
