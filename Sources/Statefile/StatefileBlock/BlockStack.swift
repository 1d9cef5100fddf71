import LinuxPlatform

/// What lies below a file or block device of the kernel, as sysfs says.
///
/// Two layers of the kernel send a write again, over another path, when one path failed: dm-multipath and the
/// multipath of NVMe. The first attempt may then be carried out late, even after the write was reported as
/// failed.
package struct BlockStack: Sendable {
    private let root: String

    /// More layers than any real stack has: sysfs has no circles, but a test's folder may.
    private static let depthLimit = 8

    /// The stack as the sysfs at `root` tells it.
    package init(sysfs root: String = "/sys") { self.root = root }

    /// Whether the device at `path`, or the one that the file at `path` lies on, is multipath or rests on it.
    package func isMultipath(_ path: String) -> Bool {
        guard let status = try? FileStatus.of(path) else { return false }
        switch status.kind {
        case .block: return isMultipath(major: status.device.major, minor: status.device.minor)
        case .regular: return isMultipath(major: status.filesystem.major, minor: status.filesystem.minor)
        case .character, .directory, .other: return false
        }
    }

    /// The same for the device with these numbers.
    package func isMultipath(major: UInt32, minor: UInt32) -> Bool {
        isMultipath("\(root)/dev/block/\(major):\(minor)", depth: 0)
    }

    /// `device` is a link to the device's folder.
    private func isMultipath(_ device: String, depth: Int) -> Bool {
        guard depth < BlockStack.depthLimit else { return false }
        if SmallFile.firstLine(of: device + "/dm/uuid")?.hasPrefix("mpath-") == true { return true }
        // The one device in front of several controllers belongs to the subsystem, not to a controller.
        if Folder.target(ofLink: device)?.contains("/nvme-subsystem/") == true { return true }
        // A partition's folder lies in that of its disk, and only the disk has `slaves`.
        if SmallFile.firstLine(of: device + "/partition") != nil {
            return isMultipath(device + "/..", depth: depth + 1)
        }
        let below = (try? Folder.names(in: device + "/slaves")) ?? []
        return below.contains { isMultipath(device + "/slaves/" + $0, depth: depth + 1) }
    }
}
