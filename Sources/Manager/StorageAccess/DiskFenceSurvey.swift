import LinuxPlatform
package import ManagerAPI

/// Finds out how a guest of this host could be shut out of one of its disks.
package enum DiskFenceSurvey {
    /// The fence of the disk at `path`, which the emulator `pid` has open.
    ///
    /// It blocks for as long as the disk's server hangs.
    package static func fence(of path: String, pid: Int32) throws(EarlyStartObstacle) -> DiskFence {
        let status: FileStatus
        do throws(SystemError) { status = try FileStatus.of(path) } catch {
            throw EarlyStartObstacle("\(error)")
        }
        guard status.kind == .regular else {
            throw EarlyStartObstacle("\(path) is not a file, and only files on NFS allow an early start")
        }
        guard let rule = OwnMounts.rule() else { throw EarlyStartObstacle("this host's name cannot be read") }
        let folder = "/proc/\(pid)/fdinfo"
        let names = (try? Folder.names(in: folder)) ?? []
        let texts = names.compactMap { try? SmallFile.read(folder + "/" + $0) }.map {
            String(decoding: $0, as: UTF8.self)
        }
        return try rule.fence(of: path, device: status.filesystem, inode: status.inode, openFiles: texts)
    }
}
