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
    package func isMultipath(_ path: String) -> Bool { multipathLayer(below: path) != nil }

    /// The same for the device with these numbers.
    package func isMultipath(major: UInt32, minor: UInt32) -> Bool { layer(below: (major, minor)) != nil }

    /// How many paths that multipath layer has; nil if there is none, or the kernel does not list them.
    package func pathCount(_ path: String) -> Int? {
        guard let layer = multipathLayer(below: path) else { return nil }
        let count = ["/slaves", "/multipath"].flatMap { (try? Folder.names(in: layer + $0)) ?? [] }.count
        return count > 0 ? count : nil
    }

    private func multipathLayer(below path: String) -> String? {
        guard let status = try? FileStatus.of(path) else { return nil }
        switch status.kind {
        case .block: return layer(below: status.device)
        case .regular: return layer(below: status.filesystem)
        case .character, .directory, .other: return nil
        }
    }

    private func layer(below device: (major: UInt32, minor: UInt32)) -> String? {
        layer("\(root)/dev/block/\(device.major):\(device.minor)", depth: 0)
    }

    /// The folder of the multipath layer; `device` is a link to a device's folder.
    private func layer(_ device: String, depth: Int) -> String? {
        guard depth < BlockStack.depthLimit else { return nil }
        if SmallFile.firstLine(of: device + "/dm/uuid")?.hasPrefix("mpath-") == true { return device }
        // An NVMe multipath device belongs to the subsystem, not to a controller.
        if Folder.target(ofLink: device)?.contains("/nvme-subsystem/") == true { return device }
        // A partition's folder is inside that of its disk, and only the disk has `slaves`.
        if SmallFile.firstLine(of: device + "/partition") != nil {
            return layer(device + "/..", depth: depth + 1)
        }
        let below = (try? Folder.names(in: device + "/slaves")) ?? []
        return below.compactMap { layer(device + "/slaves/" + $0, depth: depth + 1) }.first
    }
}
