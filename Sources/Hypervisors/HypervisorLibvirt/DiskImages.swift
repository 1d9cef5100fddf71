import FoundationEssentials
import LinuxPlatform

/// Reads which image builds on which, from the headers of qcow2 images.
///
/// Every call may block.
enum DiskImages {
    /// The image that `path` is an overlay of; nil for any other file.
    ///
    /// The header has the name's offset in bytes 8 to 15 and its length in bytes 16 to 19 (QEMU's qcow2
    /// specification).
    static func backing(of path: String) -> String? {
        guard let kind = try? FileStatus.of(path).kind, kind == .regular || kind == .block,
            let file = try? Descriptor.open(path, .read), let header = try? file.read(20, at: 0, path: path),
            header.count == 20, header.starts(with: [0x51, 0x46, 0x49, 0xFB])
        else { return nil }
        func number(_ range: Range<Int>) -> Int { header[range].reduce(0) { $0 << 8 | Int($1) } }
        let (offset, length) = (number(8..<16), number(16..<20))
        guard offset > 0, (1...1023).contains(length),
            let bytes = try? file.read(length, at: offset, path: path)
        else { return nil }
        let name = String(decoding: bytes, as: UTF8.self)
        if name.hasPrefix("/") { return name }
        // A name with a protocol is not a file of this host.
        return name.contains(":") ? nil : folder(of: path) + "/" + name
    }

    /// `path` and the images below it, as far as this host can read them.
    static func chain(of path: String) -> [String] { Array(sequence(first: path, next: backing).prefix(200)) }

    /// An overlay of `path` in the same folder or volume group that may hold newer data.
    ///
    /// A file that is older than its base is left over from a block commit. Devices have no such times.
    /// `rawDisks` are skipped, because their guests decide what they hold.
    static func overlay(of path: String, besides rawDisks: Set<String>) -> String? {
        guard let base = try? FileStatus.of(path) else { return nil }
        return neighbours(of: path).first { other in
            guard !rawDisks.contains(other), let status = try? FileStatus.of(other),
                status.kind == .block || status.modified >= base.modified,
                let below = backing(of: other).flatMap({ try? FileStatus.of($0) })
            else { return false }
            guard isSame(below, base) else { return false }
            // A logical volume has several names in /dev.
            return !rawDisks.contains { $0.hasPrefix("/dev/") && isSame(try? FileStatus.of($0), status) }
        }
    }

    private static func isSame(_ one: FileStatus?, _ other: FileStatus) -> Bool {
        one.map { $0.inode == other.inode && $0.filesystem == other.filesystem } ?? false
    }

    private static func neighbours(of path: String) -> [String] {
        let folder = folder(of: path)
        // These folders hold all devices of the host, and reading one of them may hang.
        guard folder != "/dev", !folder.hasPrefix("/dev/disk/") else { return [] }
        let group = folder == "/dev/mapper" ? path.dropFirst(folder.count + 1).prefix { $0 != "-" } : ""
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.filter { $0.hasPrefix(group) }.sorted().map { folder + "/" + $0 }.filter { $0 != path }
    }

    static func folder(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }

    /// Only ENOENT counts, because root may be denied what the emulator's user can open.
    static func isMissing(_ path: String) -> Bool {
        do throws(SystemError) {
            _ = try FileStatus.of(path)
            return false
        } catch { return error.code == 2 }
    }
}
