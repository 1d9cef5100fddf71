import FoundationEssentials
import LinuxPlatform

/// Recognises a statefile on a file system that only one host can mount.
enum LocalDisk {
    private static let types: Set<Substring> = [
        "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "vfat", "tmpfs", "overlay",
    ]

    /// A warning for a file on such a file system; nil for any other, and for a device.
    ///
    /// It is no refusal, because containers on one machine do share such a file.
    static func warning(for path: String) -> String? {
        let places = [path, URL(filePath: path).deletingLastPathComponent().path]
        let real = URL(filePath: places.first(where: SmallFile.exists) ?? path).resolvingSymlinksInPath().path
        guard (try? FileStatus.of(path))?.kind ?? .regular == .regular,
            let bytes = try? SmallFile.read("/proc/self/mounts", limit: 1 << 22)
        else { return nil }
        var (longest, type) = (0, Substring())
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
            let fields: [Substring] = line.split(separator: " ")
            // Of two mounts at one place, the later one is on top.
            guard fields.count > 2, fields[1].count >= longest else { continue }
            let place = String(fields[1])
            if place == "/" || "\(real)/".hasPrefix("\(place)/") {
                (longest, type) = (place.count, fields[2])
            }
        }
        guard types.contains(type) else { return nil }
        return
            "Warning: \(path) is on a local file system (\(type)). Other hosts cannot use it, or lose it when"
            + " this host fails. Mount the shared storage first, or name it by its URL."
    }
}
