package import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore
import PoolModel

extension ManagerRouter {
    /// Adds the commands that this host's service loop carries out.
    package static func addServices(
        _ router: inout AdminRouter,
        _ shared: ManagerSharedState,
        files: ServiceFiles
    ) {
        router.on(FenceListCommand.self) { _, _ in shared.services.agents.report(now: BootClock().now()) }
        router.on(RearmCommand.self) { command, peer throws(AdminFailure) in
            guard let seconds = command.afterSeconds else {
                shared.send(nil)
                return Accepted(message: "the pool stays as it is until somebody changes it")
            }
            let plan = RearmingPlan(
                wallSeconds: WallClock.secondsSince1970 + Int64(seconds),
                by: peer.author(for: command.by)
            )
            // Save the plan before answering: the caller disables the pool next, and a reboot may follow.
            do throws(OwnFileError) { try files.write(.rearming(plan)) } catch {
                throw AdminFailure(.failed, "the plan cannot be saved: \(error)")
            }
            shared.send(plan)
            return Accepted(message: "this host switches high availability on again in \(seconds) s")
        }
    }
}
