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
        router.on(FenceListCommand.self) { _, _ in shared.agents }
        router.on(FenceTestCommand.self) { command, _ throws(AdminFailure) in try test(command, shared) }
        router.on(FenceVerifyCommand.self) { command, _ throws(AdminFailure) in
            try mustReach(command.host, shared)
            guard shared.view.hostsUnderTest.contains(command.host) else {
                throw AdminFailure(.guestsRun, "\(command.host) is not emptied for a verification")
            }
            guard shared.agents.levels.allSatisfy({ $0.verificationStep == nil }) else {
                throw AdminFailure(
                    .wrongPhase,
                    "this host verifies other agents now; see 'holdfast fence list'"
                )
            }
            shared.send(.verifyAgents(command))
            return Accepted(message: "the verification begins")
        }
        router.on(RearmCommand.self) { command, peer throws(AdminFailure) in
            guard let seconds = command.afterSeconds else {
                shared.send(.rearm(nil))
                return Accepted(message: "the pool stays as it is until somebody changes it")
            }
            let plan = RearmingPlan(
                wallSeconds: WallClock.secondsSince1970 + Int64(seconds),
                by: command.by ?? "user \(peer.userID)"
            )
            // The caller disables the pool next, so the plan must survive a reboot by then.
            do throws(OwnFileError) { try files.write(.rearming(plan)) } catch {
                throw AdminFailure(.failed, "the plan cannot be saved: \(error)")
            }
            shared.send(.rearm(plan))
            return Accepted(message: "this host switches high availability on again in \(seconds) s")
        }
    }

    private static func test(_ command: FenceTestCommand, _ shared: ManagerSharedState) throws(AdminFailure)
        -> FenceListReport
    {
        try mustReach(command.host, shared)
        shared.send(.testAgents(host: command.host, trustsAgain: command.trustsAgain))
        return FenceListReport(levels: shared.agents.levels.filter { $0.host == command.host })
    }

    /// Throws unless this host can run the agents of `host`.
    private static func mustReach(_ host: String, _ shared: ManagerSharedState) throws(AdminFailure) {
        guard shared.agents.levels.contains(where: { $0.host == host }) else {
            throw AdminFailure(
                .unknownHost,
                "no [[fencing.agent]] has host = \"\(host)\"; 'holdfast fence list' shows the agents"
            )
        }
        guard host != shared.view.host else {
            throw AdminFailure(
                .wrongHost,
                "a host never runs its own fence agents; run the test on another host"
            )
        }
        if let error = shared.services.livesError {
            throw AdminFailure(
                .notReady,
                "no agent runs unless the daemon reports the pool's hosts: \(error)"
            )
        }
    }
}
