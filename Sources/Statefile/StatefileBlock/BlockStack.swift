import LinuxPlatform

/// Reads from sysfs which layers are below a file or block device.
///
/// Two kernel layers resend a write over another path when one path fails: dm-multipath and NVMe multipath.
/// The first attempt may then land late, even after the write was reported as failed.
package struct BlockStack: Sendable {
    private let root: String

    /// Deeper than any real stack; sysfs has no cycles, but a test's folder may.
    private static let depthLimit = 8

    package init(sysfs root: String = "/sys") { self.root = root }

    /// Whether the device at `path`, or the device that holds the file at `path`, has a multipath layer.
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
        // An NVMe multipath device belongs to the subsystem, not to a controller.
        if Folder.target(ofLink: device)?.contains("/nvme-subsystem/") == true { return true }
        // A partition's folder is inside that of its disk, and only the disk has `slaves`.
        if SmallFile.firstLine(of: device + "/partition") != nil {
            return isMultipath(device + "/..", depth: depth + 1)
        }
        let below = (try? Folder.names(in: device + "/slaves")) ?? []
        return below.contains { isMultipath(device + "/slaves/" + $0, depth: depth + 1) }
    }
}
