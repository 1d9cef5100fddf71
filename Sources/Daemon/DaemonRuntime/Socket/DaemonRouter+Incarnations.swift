import Control
import DaemonAPI
import DaemonRules
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout

extension DaemonRouter {
    /// Adds the commands that the manager needs for fence agents ([DEAD-4]).
    static func addIncarnations(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(IncarnationsCommand.self) { _, _ throws(AdminFailure) in
            let parts = try requests.parts()
            guard let status = parts.engine.status.read() else {
                throw AdminFailure(.notReady, "the daemon is still starting; ask again")
            }
            return IncarnationsReport(status, hosts: parts.header.hostNames)
        }
        router.on(ConfirmRemovedOffCommand.self) { command, peer throws(AdminFailure) in
            let host = try requests.host(command.host, try requests.parts())
            return try requests.ask(
                .confirmRemovedOff(host, removedIn: Epoch(command.removedIn)),
                "confirm that \(command.host), removed by view \(command.removedIn), is off",
                by: command.by,
                peer: peer,
                message: "\(command.host) counts as dead now [DEAD-4]; its VMs are restarted"
            )
        }
    }
}
