package import PoolModel
import Synchronization

/// A logical volume of LVM, as `lvs` lists it from the metadata on the shared disks.
///
/// A host's device of a volume is missing or stale after another host has made, grown or moved the volume.
/// Every call may block.
package struct LogicalVolume: Hashable, Sendable {
    /// The volume's name as `lvchange` takes it: GROUP/VOLUME.
    package let name: String
    /// The volume's names in /dev, whether or not it is active.
    private let paths: [String]
    /// The volume's group is under lvmlockd.
    private let isShared: Bool

    private static let program = "/sbin/lvm"

    /// The last list, and when it was begun.
    private static let listed = Mutex<(volumes: [LogicalVolume], at: MonotonicInstant)>(([], .distantPast))

    /// Reads a line of `lvs` with the fields that `all` asks for.
    package init?(line: Substring) {
        let fields = line.drop(while: \.isWhitespace).split(separator: "|", omittingEmptySubsequences: false)
        guard fields.count == 6, !fields[1].isEmpty else { return nil }
        let uuid = (fields[3] + fields[4]).filter { $0 != "-" }
        let mapped = fields[2].split(separator: "/").last ?? ""
        (name, isShared) = (String(fields[0]), !fields[5].isEmpty)
        paths = [
            String(fields[1]), String(fields[2]), "/dev/disk/by-id/dm-name-\(mapped)",
            "/dev/disk/by-id/dm-uuid-LVM-\(uuid)",
        ]
    }

    /// Whether `path` is one of the volume's names.
    package func isNamed(_ path: String) -> Bool { paths.contains(path) }

    /// Whether `path` leads to the device of a volume; it asks only the kernel.
    package static func isActive(at path: String) -> Bool {
        guard path.hasPrefix("/dev/"), let status = try? FileStatus.of(path), status.kind == .block else {
            return false
        }
        let device = "/sys/dev/block/\(status.device.major):\(status.device.minor)"
        return SmallFile.firstLine(of: device + "/dm/uuid")?.hasPrefix("LVM-") == true
    }

    /// The volume that `path` names or links to, by a list that is at most `age` old; nil for any other file.
    package static func at(_ path: String, age: TimeSpan = .seconds(10)) throws(ToolFailure) -> LogicalVolume?
    {
        let links = sequence(first: path, next: Directory.target(ofLink:)).prefix(8).map(plain)
        // A device of multipath or Ceph must not depend on `lvs`, which any disk of the host can hang.
        if links.count > 1, let device = links.last?.split(separator: "/").last,
            SmallFile.exists("/sys/class/block/\(device)"),
            SmallFile.firstLine(of: "/sys/class/block/\(device)/dm/uuid")?.hasPrefix("LVM-") != true
        {
            return nil
        }
        let names = links.filter { name in
            // Other devices have no directory in /dev, or one of udev's.
            let parts = name.split(separator: "/")
            return name.hasPrefix("/dev/")
                && (parts.count == 3 && parts[1] != "shm" || name.hasPrefix("/dev/disk/by-id/dm-"))
        }
        guard !names.isEmpty, SmallFile.exists(program) else { return nil }
        return try all(age: age).first { volume in names.contains(where: volume.isNamed) }
    }

    /// An absolute path without `.` and `..`, which the relative name of a backing image brings.
    package static func plain(_ path: String) -> String {
        guard path.hasPrefix("/") else { return path }
        let parts = path.split(separator: "/").reduce(into: [Substring]()) { parts, part in
            if part == ".." { _ = parts.popLast() } else if part != "." { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }

    private static func all(age: TimeSpan) throws(ToolFailure) -> [LogicalVolume] {
        let (known, now) = (listed.withLock { $0 }, BootClock().now())
        guard now >= known.at + age else { return known.volumes }
        // Without locks, lvs also lists a shared group whose lockspace is not started.
        let fields = "lv_full_name,lv_path,lv_dm_path,vg_uuid,lv_uuid,vg_shared"
        let text = try run([
            "lvs", "--readonly", "--shared", "--noheadings", "--separator", "|", "-o", fields,
        ])
        let volumes = text.split(separator: "\n").compactMap { LogicalVolume(line: $0) }
        listed.withLock { $0 = (volumes, now) }
        return volumes
    }

    /// Activates the volume, and loads its present extents and size; neither step does the other's work.
    package func makeCurrent() throws(ToolFailure) {
        // A migration needs the volume on two hosts. lvmlockd allows that only for some types of volumes.
        let isActive = isShared && (try? LogicalVolume.run(["lvchange", "-K", "-asy", name])) != nil
        if !isActive { try LogicalVolume.run(["lvchange", "-K", "-ay", name]) }
        try LogicalVolume.run(["lvchange", "--refresh", name])
    }

    /// Removes the volume's device and any lock of lvmlockd from this host; fails while the device is open.
    package func deactivate() throws(ToolFailure) { try LogicalVolume.run(["lvchange", "-an", name]) }

    @discardableResult
    static func run(_ arguments: [String]) throws(ToolFailure) -> String {
        try ProgramRun.tool(program, arguments)
    }
}
