import FoundationEssentials
import LinuxPlatform
import Mounts

/// Recognises a statefile on a file system or a device that only one host can use.
enum LocalDisk {
    /// Whether the device with this path below /sys/devices is attached to one machine only.
    ///
    /// SAS and virtual disks may be shared, so they do not count.
    static func isAttachedLocally(_ sysfsPath: String) -> Bool {
        sysfsPath.split(separator: "/").contains { part in
            part == "nvme" || ["ata", "usb", "mmc", "loop"].contains { part.hasPrefix($0) }
        }
    }

    /// A warning if `path` is on a local file system or a locally attached device; nil otherwise.
    ///
    /// It is no refusal, because containers on one machine do share such a file.
    static func warning(for path: String) -> String? {
        let places = [path, URL(filePath: path).deletingLastPathComponent().path]
        let real = Directory.resolved(places.first(where: SmallFile.exists) ?? path)
        if let status = try? FileStatus.of(path), status.kind != .regular {
            let link = "/sys/dev/block/\(status.device.major):\(status.device.minor)"
            guard isAttachedLocally(Directory.resolved(link)) else { return nil }
            return
                "Warning: \(path) is a local disk. Other hosts cannot use it. Name a disk that all hosts share."
        }
        guard let mount = try? MountTable().mount(holding: real), mount.isLocal else { return nil }
        return
            "Warning: \(path) is on a local file system (\(mount.type)). Other hosts cannot use it, or lose it"
            + " when this host fails. Mount the shared storage first, or name it by its URL."
    }
}
