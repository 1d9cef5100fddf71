import FastRecovery
import FoundationEssentials
import HypervisorAPI
import LinuxPlatform

/// Finds out how a guest of this host could be shut out of one of its disks.
enum DiskFenceSurvey {
    /// The fence of the disk at `path`, which the emulator `pid` has open.
    ///
    /// It blocks for as long as the disk's server hangs.
    static func fence(of path: String, pid: Int32) throws(EarlyStartObstacle) -> DiskFence {
        let status: FileStatus
        do throws(SystemError) { status = try FileStatus.of(path) } catch {
            throw EarlyStartObstacle("\(error)")
        }
        guard status.kind == .regular else {
            throw EarlyStartObstacle("\(path) is a device that this host has not reserved")
        }
        guard
            var rule = NFSClientFacts.read().map({
                NFSFenceRule(mountTable: $0.mountTable, hostName: $0.hostName, identifier: $0.identifier)
            })
        else { throw EarlyStartObstacle("this host's mount table cannot be read") }
        rule.recoversLostLocks =
            SmallFile.firstLine(of: "/sys/module/nfs/parameters/recover_lost_locks") == "Y"
        let folder = "/proc/\(pid)/fdinfo"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        let texts = names.compactMap { try? SmallFile.read(folder + "/" + $0) }.map {
            String(decoding: $0, as: UTF8.self)
        }
        return try rule.fence(of: path, device: status.filesystem, inode: status.inode, openFiles: texts)
    }
}

/// What the kernel says about this host as an NFS client.
struct NFSClientFacts {
    let mountTable: String
    let hostName: String
    let identifier: String?

    /// It reads only the kernel's tables, so a hung server cannot block it.
    static func read() -> NFSClientFacts? {
        let path = "/proc/self/mountinfo"
        guard let table = (try? SmallFile.read(path)) ?? (try? SmallFile.read(path, limit: 1 << 22)),
            let name = SmallFile.firstLine(of: "/proc/sys/kernel/hostname")
        else { return nil }
        let identifier = [
            "/sys/fs/nfs/net/nfs_client/identifier", "/sys/module/nfs/parameters/nfs4_unique_id",
        ]
        .compactMap { SmallFile.firstLine(of: $0) }.first { !$0.isEmpty && $0 != "(null)" }
        return NFSClientFacts(
            mountTable: String(decoding: table, as: UTF8.self),
            hostName: name,
            identifier: identifier
        )
    }
}
