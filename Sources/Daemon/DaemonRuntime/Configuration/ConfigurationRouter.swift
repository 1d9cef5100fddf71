import Config
import Control
import DaemonAPI
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel
import StatefileLayout
import Synchronization

/// Handles the commands about the pool configuration and the hosts' versions.
enum ConfigurationRouter {
    static func add(to router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(ConfigurationCommand.self) { _, _ throws(AdminFailure) in try report(requests) }
        router.on(ChangeCommand.self) { command, peer throws(AdminFailure) in
            let store = try store(requests)
            guard try report(requests).takesPart else {
                throw AdminFailure(
                    .wrongPhase,
                    "nothing was changed: this host is joining or has left, or the pool is being enabled; see"
                        + " 'holdfast status', or use another host"
                )
            }
            if case .rotateHostKey(let host, let key) = command.request.request {
                try checkNewKey(key, of: host, requests.shared)
            }
            var command = command
            command.request.by = peer.author(for: command.request.by)
            let text = "\(command.request.by) asks: \(command.request.text)"
            requests.log.write(.operatorRequest, .notice, text)
            store.state.withLock { $0.inbox.append(command) }
            store.waker.wake()
            return Accepted(message: "the members are asked")
        }
        router.on(VersionsCommand.self) { _, _ throws(AdminFailure) in
            versions(try status(requests), names: try requests.parts().header.hostNames)
        }
    }

    /// Refuses a host key whose private half this daemon does not have; it could not open the next copy.
    private static func checkNewKey(_ key: String, of host: String, _ shared: DaemonSharedState)
        throws(AdminFailure)
    {
        guard host == shared.settings.host.name else {
            throw AdminFailure(.wrongHost, "nothing was changed: run this command on \(host)")
        }
        do throws(ConfigError) { _ = try shared.hostKeys(including: key) } catch {
            throw AdminFailure(.failed, "nothing was changed: \(error)")
        }
    }

    private static func store(_ requests: OperatorRequests) throws(AdminFailure) -> ConfigurationService {
        guard let store = try requests.parts().configuration else {
            throw AdminFailure(.notPermitted, "XAPI controls this pool; use 'xe'")
        }
        return store
    }

    private static func status(_ requests: OperatorRequests) throws(AdminFailure) -> EngineStatus {
        guard let status = try requests.parts().engine.status.read() else {
            throw AdminFailure(.notReady, "the daemon is still starting; ask again")
        }
        return status
    }

    private static func report(_ requests: OperatorRequests) throws(AdminFailure) -> ConfigurationReport {
        var report = try store(requests).state.withLock { state in
            var report = ConfigurationReport(state.applied)
            report.openTickets = state.openTickets + state.inbox.map(\.request.ticket)
            report.refusals = state.refusals
            report.temporaryRefusals = state.temporaryRefusals
            return report
        }
        let standing = ChangeStanding(try status(requests), report.configuration)
        let own = HostSet(try status(requests).own)
        let waiting = standing?.waiting ?? own
        report.waitingFor = report.configuration.hosts.filter { waiting.contains(HostIndex($0.row)) }.map(
            \.name
        )
        report.takesPart = standing != nil
        report.statefile = requests.shared.settings.statefile.path
        return report
    }

    static func versions(_ status: EngineStatus, names: [String]) -> VersionsReport {
        let rows = names.indices.filter { !names[$0].isEmpty }.map { HostIndex($0) }
        return VersionsReport(
            featureLevel: Int(status.view.featureLevel),
            newestVersion: rows.map { status.peers[$0].release }.max()?.text,
            hosts: rows.map { row in
                VersionsReport.Host(
                    name: names[row.row],
                    isMember: status.view.members.contains(row),
                    version: status.peers[row].release.text,
                    featureLevel: status.peers[row].featureLevel.map { Int($0) }
                )
            }
        )
    }
}
