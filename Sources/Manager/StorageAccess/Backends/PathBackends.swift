import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel
import Statefile

/// A backend whose places the kernel opens.
protocol PathBackend: DiskBackend {
    var path: String { get }
}

extension PathBackend {
    func probe() -> DiskFault? { readFirstBlock() }

    var condition: Condition.Code? { DiskImages.untriedType(of: path) == nil ? nil : .untriedStorage }

    var writeLimit: WriteLimit? { BlockStack().writeLimit(of: path) }

    var passage: GatePassage {
        guard SmallFile.exists(path) else { return .unknown }
        return switch BlockStack().writePath(of: path, recent: DiskImages.recentMounts) {
        case .local: .passes
        case .network(let servers): GatePassage(of: path, servers: servers)
        case .unknown: .bypasses(GateObstacle(.vmDisk, path))
        }
    }

    var servers: [String] {
        if case .network(let servers) = BlockStack().writePath(of: path, recent: DiskImages.recentMounts) {
            servers
        } else {
            []
        }
    }

    /// Reads the first block, ignoring errors that say nothing about the storage, such as a missing
    /// permission.
    fileprivate func readFirstBlock() -> DiskFault? {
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

/// Files, LUNs and other devices that need no activation.
struct FileBackend: PathBackend {
    let path: String
}

/// Logical volumes, whose devices do not follow what another host does to them.
struct LVMBackend: PathBackend {
    let path: String
    private let listAge: TimeSpan

    /// Nil unless `path` is a logical volume.
    init?(path: String, listAge: TimeSpan) throws(DiskError) {
        (self.path, self.listAge) = (path, listAge)
        // Do not run `lvs` for an active volume, because any disk of the host can hang it.
        if !LogicalVolume.isActive(at: path), try volume() == nil { return nil }
    }

    func probe() -> DiskFault? { readFirstBlock() == .failing ? .failing : nil }

    func activate() throws(DiskError) {
        do { try volume()?.makeCurrent() } catch { throw DiskError(error) }
    }

    func deactivate() throws(DiskError) {
        do { try volume()?.deactivate() } catch { throw DiskError(error) }
    }

    private func volume() throws(DiskError) -> LogicalVolume? {
        do { return try LogicalVolume.at(path, age: listAge) } catch { throw DiskError(error) }
    }
}
