import DaemonAPI
import LinuxPlatform
import ManagerAPI

/// Disks that the emulator reaches over TCP by itself, such as iSCSI and NBD.
struct NetworkBackend: DiskBackend {
    let addresses: [DiskPlace.Server]

    var passage: GatePassage { GatePassage(of: DiskPlace.network(addresses).description, servers: servers) }

    var servers: [String] { addresses.map(\.host) }

    func probe() -> DiskFault? { addresses.contains { TCPPort.accepts($0.host, $0.port) } ? nil : .failing }
}

/// Images in Ceph.
///
/// The checks of an image need the hypervisor's keys, so the driver makes them.
struct RBDBackend: DiskBackend {
    let monitors: [DiskPlace.Server]

    /// Passes the gate: even an OSD on this host orders a write before later accesses, or discards it.
    var passage: GatePassage { .passes }

    var servers: [String] { [] }

    func probe() -> DiskFault? { NetworkBackend(addresses: monitors).probe() }
}
