import LinuxPlatform
import Mounts
import PoolModel

/// Reads from sysfs which layers are below a file or block device.
///
/// Two kernel layers resend a write over another path when one path fails: dm-multipath and NVMe multipath.
/// The first attempt may then land late, even after the write was reported as failed.
package struct BlockStack: Sendable {
    typealias Numbers = (major: UInt32, minor: UInt32)

    private let root: String
    let proc: String

    /// Deeper than any real stack; sysfs has no cycles, but a test's directory may.
    private static let depthLimit = 8

    package init(sysfs root: String = "/sys", proc: String = "/proc") {
        (self.root, self.proc) = (root, proc)
    }

    /// Whether the device at `path`, or the device that holds the file at `path`, has a multipath layer.
    package func isMultipath(_ path: String) -> Bool { multipathLayer(below: path) != nil }

    /// Whether the device with these numbers has a multipath layer.
    package func isMultipath(major: UInt32, minor: UInt32) -> Bool { layer(below: (major, minor)) != nil }

    /// How many paths the multipath layer below `path` has; nil if there is none, or the kernel does not list
    /// them.
    package func pathCount(_ path: String) -> Int? {
        guard let layer = multipathLayer(below: path) else { return nil }
        let count = ["/slaves", "/multipath"].flatMap { (try? Directory.names(in: layer + $0)) ?? [] }.count
        return count > 0 ? count : nil
    }

    private func multipathLayer(below path: String) -> String? {
        numbers(of: path).flatMap { layer(below: $0) }
    }

    /// The device at `path`, or the file system of the file there.
    func numbers(of path: String) -> Numbers? {
        guard let status = try? FileStatus.of(path) else { return nil }
        switch status.kind {
        case .block: return status.device
        case .regular, .directory: return status.filesystem
        case .character, .other: return nil
        }
    }

    func layer(below device: Numbers) -> String? {
        layers(of: device).first { layer in
            SmallFile.firstLine(of: layer + "/dm/uuid")?.hasPrefix("mpath-") == true
                // An NVMe multipath device belongs to the subsystem, not to a controller.
                || Directory.target(ofLink: layer)?.contains("/nvme-subsystem/") == true
        }
    }

    /// The cluster storage below the file or device at `path`; of several, the one with the longest stall.
    package func clusterStorage(below path: String) -> ClusterStorage? { storage(below: path, depth: 0) }

    /// Whether the device at `path`, or the file system of the file there, has DRBD among its layers.
    package func isOnDRBD(_ path: String) -> Bool {
        numbers(of: path).map { isOnDRBD(major: $0.major, minor: $0.minor) } == true
    }

    /// Whether the device with these numbers is on DRBD; 147 is DRBD's major number (the kernel's
    /// devices.txt).
    package func isOnDRBD(major: UInt32, minor: UInt32) -> Bool {
        major == 147
            || layers(of: (major, minor)).contains { layer in
                words(in: layer + "/uevent", between: "\n").contains { $0.hasPrefix("DEVNAME=drbd") }
            }
    }

    /// The cluster storage below the device or the file system with these numbers.
    package func clusterStorage(major: UInt32, minor: UInt32) -> ClusterStorage? {
        storage(below: (major, minor), depth: 0)
    }

    /// Why `path`, which need not exist yet, is no place for a statefile: a lock of Ceph changes hands.
    package func cephObstacle(to path: String) -> String? {
        let directory = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        return (numbers(of: path) ?? numbers(of: directory)).flatMap {
            cephObstacle(major: $0.major, minor: $0.minor)
        }
        .map { "\(path) is on \($0)" }
    }

    /// Why Ceph rules out a statefile on the device or the file system with these numbers.
    package func cephObstacle(major: UInt32, minor: UInt32) -> String? {
        func obstacle(_ storage: String, _ pool: String = "POOL") -> String {
            "\(storage), where a dead host's lock stalls the statefile for all others; use rados://\(pool)/holdfast"
                + " instead"
        }
        let images = Set(layers(of: (major, minor)).compactMap(image))
        for image in images.sorted() {
            let features = SmallFile.firstLine(of: image + "/features").flatMap {
                UInt64($0.dropFirst(2), radix: 16)
            }
            // 4 is RBD_FEATURE_EXCLUSIVE_LOCK.
            if let features, features & 4 == 0 { continue }
            let pool = ["/pool", "/pool_ns"].flatMap { words(in: image + $0, between: "\n") }
            return obstacle(
                "an RBD image with exclusive-lock",
                pool.isEmpty ? "POOL" : pool.joined(separator: "/")
            )
        }
        let found = clusterStorage(major: major, minor: minor)
        if found == .cephFS { return obstacle("CephFS") }
        // Only the kernel's client shows an image's features, and the lock is on by default.
        return found == .rbd && images.isEmpty ? obstacle("an RBD image that may have exclusive-lock") : nil
    }

    /// The directory in which the kernel describes the RBD image of a layer.
    private func image(of layer: String) -> String? {
        words(in: layer + "/uevent", between: "\n").first { $0.hasPrefix("DEVNAME=rbd") }
            .map { "\(root)/bus/rbd/devices/\($0.drop { !$0.isNumber }.prefix { $0.isNumber })" }
    }

    private func storage(below path: String, depth: Int) -> ClusterStorage? {
        depth < BlockStack.depthLimit ? numbers(of: path).flatMap { storage(below: $0, depth: depth) } : nil
    }

    private func storage(below device: Numbers, depth: Int) -> ClusterStorage? {
        let found = layers(of: device).map { layer in
            SmallFile.firstLine(of: layer + "/loop/backing_file").flatMap {
                storage(below: $0, depth: depth + 1)
            }
                ?? driver(of: layer)
        }
        return (found + [filesystem(on: device)]).compactMap { $0 }.max { $0.stall < $1.stall }
    }

    private func driver(of layer: String) -> ClusterStorage? {
        let name = words(in: layer + "/uevent", between: "\n").first { $0.hasPrefix("DEVNAME=") } ?? ""
        if name.hasPrefix("DEVNAME=rbd") { return .rbd }
        if name.hasPrefix("DEVNAME=drbd") { return .drbd }
        // A connected NBD device names the process that set it up.
        guard let pid = SmallFile.firstLine(of: layer + "/pid") else { return nil }
        let program = words(in: "\(proc)/\(pid)/cmdline", between: "\0").first
        return program?.split(separator: "/").last == "rbd-nbd" ? .rbd : nil
    }

    private func filesystem(on device: Numbers) -> ClusterStorage? {
        let mount = try? MountTable(proc: proc).mounts.first { $0.device == device }
        return mount.flatMap { ClusterStorage(filesystem: $0.type[...]) }
    }

    func words(in path: String, between separator: Character) -> [Substring] {
        String(decoding: (try? SmallFile.read(path)) ?? [], as: UTF8.self).split(separator: separator)
    }

    func layers(of device: Numbers) -> [String] {
        layers("\(root)/dev/block/\(device.major):\(device.minor)", depth: 0)
    }

    /// The directories of a device and of all devices below it, from the top down.
    private func layers(_ device: String, depth: Int) -> [String] {
        guard depth < BlockStack.depthLimit else { return [] }
        // A partition's directory is inside that of its disk, and only the disk has `slaves`.
        let below =
            SmallFile.exists(device + "/partition")
            ? [".."] : ((try? Directory.names(in: device + "/slaves")) ?? []).map { "slaves/" + $0 }
        return [device] + below.flatMap { layers(device + "/" + $0, depth: depth + 1) }
    }
}
