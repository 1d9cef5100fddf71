import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel
import StorageAccess

/// Carries out the take-overs of the `LockReleaseDecider` on its own thread.
struct LockReleaser {
    private let shared: ManagerSharedState
    private let daemon: AdminClient
    private let clock = BootClock()

    /// How long the daemon's reply may take.
    private static let timeout = TimeSpan.seconds(2)

    /// Starts the thread, which lives as long as the process.
    static func start(
        shared: ManagerSharedState,
        daemonSocket: String,
        log: @escaping @Sendable (RecoveryNotice) -> Void
    ) throws(SystemError) {
        let waker = try shared.makeActivityWaker()
        _ = try PlatformThread.start(name: "hf-locks") {
            let daemon = AdminClient(path: daemonSocket, timeout: timeout)
            LockReleaser(shared: shared, daemon: daemon).run(waker, log)
        }
    }

    private var reports: [Int: AgentReport] { shared.view.core?.payloads.mapValues(\.report) ?? [:] }

    private func run(_ waker: Waker, _ log: (RecoveryNotice) -> Void) {
        var decider = LockReleaseDecider()
        while true {
            let (view, reports) = (shared.view, reports)
            let usesNFS = reports.values.contains { $0.facts?.nfsMounts != nil }
            let isAnyOut = reports.contains { view.liveset?.members[$0] == nil && $1.facts?.nfsMounts != nil }
            if isAnyOut || decider.hasRetries, let lives = try? daemon.call(LivesCommand()) {
                var notices: [RecoveryNotice] = []
                for target in decider.due(lives, reports, now: clock.now(), into: &notices) {
                    let error = takeOver(target)
                    if let notice = decider.ended(target, error: error, now: clock.now()) { log(notice) }
                }
                notices.forEach(log)
            }
            let isIdle = view.isIdle && !decider.hasRetries
            _ = waker.wait(until: clock.now() + .seconds(isIdle ? 600 : usesNFS ? 0.1 : 2))
        }
    }

    /// Returns what went wrong; nil if the server has dropped the client.
    private func takeOver(_ target: LockReleaseDecider.Target) -> String? {
        func objection() -> String? {
            daemon.objection { LockReleaseDecider.targets($0, reports, now: clock.now()).contains(target) }
        }
        let server = NFSServer(target.server, port: target.port, minorVersion: target.minorVersion)
        do throws(FencingError) {
            if let source = target.source {
                try server.notifyRestart(of: target.client, source: source, objection: objection)
            } else {
                try server.takeOver(target.client, objection: objection)
            }
            return nil
        } catch { return error.description }
    }
}
