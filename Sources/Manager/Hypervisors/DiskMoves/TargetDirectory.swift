import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import StorageAccess

/// Why a move of disks cannot go on.
struct DiskMoveError: Error, CustomStringConvertible {
    let description: String

    init(_ reason: String) { description = reason }
}

/// The directory that gets the copies of one move.
///
/// Every call may block.
struct TargetDirectory {
    let path: String
    private let tag: String

    /// Nil for a mirror.
    init?(_ request: MoveDisksRequest, _ connection: LibvirtConnection) throws {
        let named: String
        switch request.target {
        case .mirror: return nil
        case .directory(let directory), .localDirectory(let directory): named = directory
        case .pool(let name):
            guard connection.hasActivePool(name), let text = connection.text(ofPool: name) else {
                throw DiskMoveError(
                    "libvirt has no active storage pool '\(name)'; see 'virsh pool-list --all'"
                )
            }
            let pool = try XMLTree(parsing: text)
            guard ["dir", "netfs"].contains(pool.attributes["type"]),
                let directory = pool["target"]?["path"]?.text
            else {
                throw DiskMoveError(
                    "the storage pool '\(name)' is not of the type dir or netfs; use 'virsh blockcopy' for it"
                )
            }
            named = directory.trimmed
        }
        path = DomainDisk(file: named, format: nil).identity ?? named
        tag = String(request.id, radix: 16)
    }

    /// A name that no other file has.
    func file(for disk: DomainDisk, of vm: String) -> String {
        "\(path)/\(vm.prefix(100))-\(disk.target)-\(tag).\(disk.format == "qcow2" ? "qcow2" : "img")"
    }

    private func testFile(of host: String) -> String { ".holdfast-move-\(tag)-\(host)" }

    func writeTestFile(of host: String) throws {
        guard (try? FileStatus.of(path))?.kind == .directory else {
            throw DiskMoveError("there is no directory \(path); mount the shared storage there on every host")
        }
        do { try WholeFile.write([Array(path.utf8)], as: testFile(of: host), in: path) } catch {
            throw DiskMoveError(
                "root cannot write to \(path) (\(error)); an NFS export needs rw and no_root_squash"
            )
        }
    }

    func removeTestFile(of host: String) { try? SmallFile.remove(path + "/" + testFile(of: host)) }

    /// Throws unless all `hosts` have this very directory under this path.
    func requireShared(with hosts: [String]) throws {
        let others = hosts.filter { (try? SmallFile.read(path + "/" + testFile(of: $0))) != Array(path.utf8) }
        guard !others.isEmpty else { return }
        throw DiskMoveError(
            "\(path) is another directory than on \(others.joined(separator: ", ")); mount the same shared storage"
                + " there on every host"
        )
    }

    func requireRoom(bytes: Int) throws {
        guard SmallFile.exists(path) else {
            throw DiskMoveError("there is no directory \(path); make it first")
        }
        let free = try Directory.freeBytes(at: path)
        guard free < bytes else { return }
        throw DiskMoveError(
            "\(path) has \(free >> 20) MiB free, and the disks need \(bytes >> 20 + 1) MiB; free some space there"
        )
    }
}
