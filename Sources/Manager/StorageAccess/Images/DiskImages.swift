import FoundationEssentials
import Glibc
package import LinuxPlatform
import Mounts
import PoolModel
import Synchronization

/// Reads the headers of files that may be qcow2 images; `ImageLayer` has the chain of a VM's disk.
///
/// Every call may block. None opens a file on an untried file system.
package enum DiskImages {
    /// The image that `path` is an overlay of; nil for any other file.
    ///
    /// The header has the name's offset in bytes 8 to 15 and its length in bytes 16 to 19 (QEMU's qcow2
    /// specification).
    package static func backing(of path: String) -> String? {
        guard let name = backingName(in: path) else { return nil }
        if name.hasPrefix("/") { return name }
        // A name with a protocol is not a file of this host.
        return name.contains(":") ? nil : directory(of: path) + "/" + name
    }

    /// What the header of `path` names as its base, which may be a network disk.
    package static func backingName(in path: String) -> String? {
        guard let header = qcow2Header(of: path) else { return nil }
        let (offset, length) = (number(header[8..<16]), number(header[16..<20]))
        guard offset > 0, (1...1023).contains(length),
            let bytes = try? Descriptor.open(path, .read).read(length, at: offset, path: path)
        else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The size that a guest would see; bytes 24 to 31 of a qcow2 header have it.
    package static func virtualSize(of path: String) -> Int? {
        qcow2Header(of: path).map { number($0[24..<32]) } ?? (try? FileStatus.of(path).byteCount)
    }

    /// Whether the file is a qcow2 image that stores dirty bitmaps.
    ///
    /// Version 3 of the header says so in the lowest autoclear bit, which is in byte 95.
    package static func hasBitmaps(_ path: String) -> Bool {
        guard let header = qcow2Header(of: path), number(header[4..<8]) >= 3,
            let byte = (try? Descriptor.open(path, .read).read(1, at: 95, path: path))?.first
        else { return false }
        return byte & 1 == 1
    }

    /// Whether the file can be read, and is not a qcow2 image.
    package static func isSurelyNotQCOW2(_ path: String) -> Bool {
        head(of: path).map { !$0.starts(with: magic) } ?? false
    }

    /// Whether a file of `byteCount` bytes has only holes and zeros; false if it has over 4 MiB to read.
    package static func isBlank(_ path: String, byteCount: Int) -> Bool {
        guard untriedType(of: path) == nil, let file = try? Descriptor.open(path, .read) else { return false }
        // SEEK_DATA and SEEK_HOLE of lseek(2).
        let (toData, toHole): (Int32, Int32) = (3, 4)
        var offset = 0
        for _ in 0..<64 where offset < byteCount {
            let data = lseek(file.number, offset, toData)
            guard data >= 0 else { return lseek(file.number, offset, toHole) == offset }
            guard let bytes = try? file.read(1 << 16, at: data, path: path), bytes.allSatisfy({ $0 == 0 })
            else { return false }
            offset = data + bytes.count
        }
        return offset >= byteCount
    }

    private static let magic: [UInt8] = [0x51, 0x46, 0x49, 0xFB]

    private static func qcow2Header(of path: String) -> [UInt8]? {
        head(of: path).flatMap { $0.count == 32 && $0.starts(with: magic) ? $0 : nil }
    }

    private static func head(of path: String) -> [UInt8]? {
        guard let kind = try? FileStatus.of(path).kind, kind == .regular || kind == .block,
            untriedType(of: path) == nil
        else { return nil }
        return try? Descriptor.open(path, .read).read(32, at: 0, path: path)
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> Int { bytes.reduce(0) { $0 << 8 | Int($1) } }

    /// The file's current status, got by opening it, which makes an NFS client ask the server again.
    package static func freshStatus(of path: String) -> FileStatus? {
        guard untriedType(of: path) == nil,
            let status = try? Descriptor.open(path, [.read, .nonblocking]).status()
        else { return try? FileStatus.of(path) }
        return status
    }

    /// The type of the file system of a regular file, if that is untried; see `Mount.isUntried`.
    package static func untriedType(of path: String) -> String? {
        guard let status = try? FileStatus.of(path), status.kind == .regular else { return nil }
        return mount(of: path, status).flatMap { $0.isUntried ? $0.type : nil }
    }

    private static let lastTable = Mutex<(table: MountTable, readAt: MonotonicInstant)?>(nil)

    /// The mount table, at most a second old, so that a round over many images reads it once.
    static var recentMounts: MountTable? {
        let now = BootClock().now()
        return lastTable.withLock { last in
            if now - (last?.readAt ?? .distantPast) >= .seconds(1) {
                last = (try? MountTable()).map { ($0, now) }
            }
            return last?.table
        }
    }

    /// The mount that has the file with this status.
    static func mount(of path: String, _ status: FileStatus) -> Mount? {
        if let mount = recentMounts?.mounts.last(where: { $0.device == status.filesystem }) { return mount }
        guard let table = try? MountTable() else { return nil }
        lastTable.withLock { $0 = (table, BootClock().now()) }
        // Fall back on the path, because a subvolume of btrfs has device numbers that no mount has.
        return table.mounts.last { $0.device == status.filesystem }
            ?? table.mount(holding: Directory.resolved(path))
    }

    /// The directory, without links, of the image at `path` or behind the loop device there.
    package static func directory(ofImage path: String) -> (path: String, isShared: Bool)? {
        guard let status = try? FileStatus.of(path) else { return nil }
        if status.kind == .block {
            return DeviceIdentity().file(behind: status.device).flatMap { directory(ofImage: $0) }
        }
        guard status.kind == .regular, !Descriptor.isUntrusted(path) else { return nil }
        return (directory(of: Directory.resolved(path)), mount(of: path, status)?.isLocal == false)
    }

    /// A name for the shared file systems that hold these paths, and so can hang a look at them.
    ///
    /// It reads only the mount table, so it does not block, and follows no link.
    package static func lane(of paths: [String]) -> String {
        let table = recentMounts
        let mounts = paths.compactMap { table?.mount(holding: $0) }.filter { !$0.isLocal }
        return Set(mounts.map(\.directory)).sorted().joined(separator: " ")
    }

    /// The overlays of `path` that may hold newer data, among the files that `candidates` finds beside it.
    ///
    /// A file that is older than its base is left over from a block commit. Devices have no such times.
    package static func overlays(of path: String, among candidates: (String) -> [String] = neighbours)
        -> [(path: String, status: FileStatus)]
    {
        guard let base = try? FileStatus.of(path) else { return [] }
        let names = Set([path, base.kind == .regular ? Directory.resolved(path) : path]).sorted()
        return names.flatMap(candidates).compactMap { other in
            guard let status = try? FileStatus.of(other),
                status.kind == .block || status.modified >= base.modified,
                let below = backing(of: other).flatMap({ try? FileStatus.of($0) }),
                below.inode == base.inode, below.filesystem == base.filesystem
            else { return nil }
            return (other, status)
        }
    }

    /// The files in the directory of `path`, or the volumes of its group.
    package static func neighbours(of path: String) -> [String] {
        let directory = directory(of: path)
        // Skip the directories that hold all devices of the host, because reading a device may hang.
        guard directory != "/dev", !directory.hasPrefix("/dev/disk/") else { return [] }
        let group = directory == "/dev/mapper" ? path.dropFirst(directory.count + 1).prefix { $0 != "-" } : ""
        let names = (try? Directory.names(in: directory)) ?? []
        return names.filter { $0.hasPrefix(group) }.sorted().map { directory + "/" + $0 }
    }

    package static func directory(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }

    /// Only ENOENT counts, because root may be denied what the emulator's user can open.
    package static func isMissing(_ path: String) -> Bool {
        do throws(SystemError) {
            _ = try FileStatus.of(path)
            return false
        } catch { return error.code == 2 }
    }
}
