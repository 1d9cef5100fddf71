package import CephAccess
import DaemonAPI
import LinuxPlatform
package import ManagerAPI
import PoolModel
import Statefile

/// What the pool asks of storage servers about a whole host.
///
/// Every call may block.
package struct StorageRequests: Sendable {
    /// Finds the key of a Ceph account.
    package typealias Login = @Sendable (CephAccount) throws(CephError) -> CephLogin

    private let login: Login
    private static var deadline: MonotonicInstant { BootClock().now() + .seconds(15) }

    package init(login: @escaping Login) { self.login = login }

    /// Makes the storage drop a dead host's locks.
    ///
    /// With NFS the host's next incarnation would be the same client, so `obstacle` is asked before the last
    /// step.
    package func evict(_ client: DiskClient, unless obstacle: () -> String?) throws(DiskError) {
        do {
            switch client {
            case .ceph(let clients):
                _ = try RBDEviction(login: login(clients.account), clients: clients.addresses).run(
                    until: Self.deadline
                )
            case .nfs(let client):
                let server = NFSServer(client.server, port: client.port, minorVersion: client.minorVersion)
                guard let source = client.source else {
                    return try server.takeOver(client.name, obstacle: obstacle)
                }
                try server.notifyRestart(of: client.name, source: source, obstacle: obstacle)
            }
        } catch { throw DiskError(error) }
    }

    /// Nil if this host runs no OSD and no monitor.
    package func duty(_ source: StorageDuty.Source) throws(CephError) -> StorageDuty? {
        var found: CephLogin?
        switch source {
        case .account(let account): found = try login(account)
        case .statefile(let text):
            if case .rados(let address) = try? StatefileAddress(text) { found = address.login }
        }
        guard let found else { throw CephError(.login, "\(source) is not a Ceph address") }
        let answer = try CephStopQuestion(login: found).run(until: Self.deadline)
        var duty = StorageDuty()
        duty.daemons = answer.localDaemons
        duty.obstacle = answer.obstacle
        duty.notChecked = answer.notChecked
        return duty.daemons.isEmpty ? nil : duty
    }
}
