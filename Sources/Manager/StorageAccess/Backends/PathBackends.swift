package import DaemonAPI
import Health
import LinuxPlatform
package import ManagerAPI
import Mounts
import PoolModel
package import Statefile

/// A backend whose places the kernel opens.
package protocol PathBackend: DiskBackend {}

extension PathBackend {
    package func probe(_ path: String) -> DiskFault? { readFirstBlock(of: path) }

    package func condition(of path: String) -> Condition.Code? {
        if DiskImages.untriedType(of: path) != nil { return .untriedStorage }
        return BlockStack().isOnDRBD(path) ? .diskOnDRBD : nil
    }

    package func writeLimit(of path: String) -> WriteLimit? { BlockStack().writeLimit(of: path) }

    package func passage(of path: String) -> GatePassage {
        guard path.hasPrefix("/"), SmallFile.exists(path) else { return .unknown }
        return switch BlockStack().writePath(of: path) {
        case .local: .passes
        case .network(let servers): GatePassage(of: path, servers: servers)
        case .unknown: .bypasses(GateObstacle(.vmDisk, path))
        }
    }

    package func servers(of path: String) -> [String] {
        if case .network(let servers) = BlockStack().writePath(of: path) { servers } else { [] }
    }

    /// Errors that say nothing about the storage, such as a missing permission, do not count.
    fileprivate func readFirstBlock(of path: String) -> DiskFault? {
        guard DiskImages.untriedType(of: path) == nil else { return nil }
        do throws(SystemError) {
            _ = try Descriptor.open(path, [.read, .direct, .nonblocking]).read(4096, at: 0, path: path)
            return nil
        } catch {
            let failures = ["EIO", "ESTALE", "ENXIO", "ENODEV", "ENOTCONN", "ETIMEDOUT"]
            return error.name == "ENOENT" ? .absent : failures.contains(error.name) ? .failing : nil
        }
    }
}

/// Files on a file system that has no backend of its own.
struct FileBackend: PathBackend {
    func owns(_ place: String) -> Bool { place.hasPrefix("/") }
}

/// LUNs and other block devices that are always there.
struct DeviceBackend: PathBackend {
    func owns(_ place: String) -> Bool { place.hasPrefix("/dev/") && !place.hasPrefix("/dev/shm/") }
}

struct NFSBackend: PathBackend {
    let mounts: MountTable?

    func owns(_ place: String) -> Bool { ["nfs", "nfs4"].contains(mounts?.mount(holding: place)?.type) }

    func evict(_ client: DiskClient, unless obstacle: () -> String?) throws(DiskError) -> Bool {
        guard case .nfs(let client) = client else { return false }
        let server = NFSServer(client.server, port: client.port, minorVersion: client.minorVersion)
        do {
            if let source = client.source {
                try server.notifyRestart(of: client.name, source: source, obstacle: obstacle)
            } else {
                try server.takeOver(client.name, obstacle: obstacle)
            }
        } catch { throw DiskError(error) }
        return true
    }
}

/// Logical volumes, whose devices do not follow what another host does to them.
struct LVMBackend: PathBackend {
    let listAge: TimeSpan

    func owns(_ place: String) throws(DiskError) -> Bool {
        // The probe of an active volume must not depend on `lvs`, which any disk of the host can hang.
        if LogicalVolume.isActive(at: place) { return true }
        return try volume(at: place) != nil
    }

    func probe(_ path: String) -> DiskFault? { readFirstBlock(of: path) == .failing ? .failing : nil }

    func activate(_ path: String) throws(DiskError) {
        do { try volume(at: path)?.makeCurrent() } catch { throw DiskError(error) }
    }

    func deactivate(_ path: String) throws(DiskError) {
        do { try volume(at: path)?.deactivate() } catch { throw DiskError(error) }
    }

    private func volume(at path: String) throws(DiskError) -> LogicalVolume? {
        do { return try LogicalVolume.at(path, age: listAge) } catch { throw DiskError(error) }
    }
}
