package import CephAccess
package import DaemonAPI
import LinuxPlatform
package import ManagerAPI
import PoolModel
import Statefile

/// Disks that the emulator reaches over TCP by itself, such as iSCSI and NBD.
struct NetworkBackend: DiskBackend {
    func owns(_ place: String) -> Bool { place.hasPrefix("tcp:") }

    func passage(of place: String) -> GatePassage { GatePassage(of: place, servers: servers(of: place)) }

    func servers(of place: String) -> [String] {
        place.split(separator: " or ").map { server in
            if case .tcp(let host, _) = ReadinessCheck(String(server)) { host } else { "" }
        }
    }

    /// One server of a disk is enough.
    func probe(_ place: String) -> DiskFault? {
        let answers = place.split(separator: " or ").contains { server in
            guard case .tcp(let host, let port) = ReadinessCheck(String(server)) else { return true }
            return TCPPort.accepts(host, port)
        }
        return answers ? nil : .failing
    }
}

/// Images in Ceph.
///
/// Their place names only the monitors. The checks of an image need the hypervisor's keys, so the driver
/// makes them.
package struct RBDBackend: DiskBackend {
    package typealias Login = @Sendable (CephAccount) throws(CephError) -> CephLogin

    private let login: Login?
    private static var deadline: MonotonicInstant { BootClock().now() + .seconds(15) }

    package init(login: Login?) { self.login = login }

    package func owns(_ place: String) -> Bool {
        place.hasPrefix("tcp:")
            && place.split(separator: " or ").allSatisfy { $0.hasSuffix(":3300") || $0.hasSuffix(":6789") }
    }

    package func probe(_ place: String) -> DiskFault? { NetworkBackend().probe(place) }

    /// An OSD on this host orders a write before any later access to its object, or discards it.
    package func passage(of place: String) -> GatePassage { .passes }

    package func servers(of place: String) -> [String] { [] }

    /// These clients stay dead even if their host is back, so `obstacle` is not asked.
    package func evict(_ client: DiskClient, unless obstacle: () -> String?) throws(DiskError) -> Bool {
        guard case .ceph(let clients) = client, let login else { return false }
        do {
            _ = try RBDEviction(login: login(clients.account), clients: clients.addresses).run(
                until: Self.deadline
            )
        } catch { throw DiskError(error) }
        return true
    }

    /// Nil if this host runs no OSD and no monitor.
    package func duty(_ source: StorageDuty.Source) throws(CephError) -> StorageDuty? {
        var found: CephLogin?
        switch source {
        case .account(let account): found = try login?(account)
        case .statefile(let text):
            if case .rados(let address) = try? StatefileAddress(text) { found = address.login }
        }
        guard let found else { throw CephError(.login, "\(source) is no address of Ceph") }
        let answer = try CephStopQuestion(login: found).run(until: Self.deadline)
        var duty = StorageDuty()
        duty.daemons = answer.localDaemons
        duty.obstacle = answer.obstacle
        duty.notChecked = answer.notChecked
        return duty.daemons.isEmpty ? nil : duty
    }
}
