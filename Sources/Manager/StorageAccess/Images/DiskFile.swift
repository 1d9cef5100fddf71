package import LinuxPlatform
package import ManagerAPI
import Mounts

/// A file or device that a VM opens, whatever links lead to it.
///
/// Making one may block.
package struct DiskFile: Hashable, Sendable {
    /// Equal for all names of one file or device.
    package enum Key: Hashable, Sendable, CustomStringConvertible {
        /// Valid on one host only; a block device can have several nodes, so its `inode` is 0.
        case node(device: UInt64, inode: UInt64)
        /// As `DeviceIdentity` gives it.
        case device(id: String)

        package var description: String {
            switch self {
            case .node(let device, let inode): "\(device):\(inode)"
            case .device(let id): id
            }
        }

        package init(_ status: FileStatus) {
            let isDevice = status.kind == .block
            if isDevice, let id = DeviceIdentity().of(status.device) {
                self = .device(id: id)
                return
            }
            let numbers = isDevice ? status.device : status.filesystem
            self = .node(
                device: UInt64(numbers.major) << 32 | UInt64(numbers.minor),
                inode: isDevice ? 0 : status.inode
            )
        }

        package var inode: UInt64? { if case .node(_, let inode) = self { inode } else { nil } }
    }

    /// As in `GuestNeeds.disks`.
    package var name: String
    /// Nil for a device that is known from the pool record, and may have any path on this host.
    package var localPath: String?
    package let key: Key
    package let use: GuestNeeds.DiskUse
    /// The image is raw, so its header is whatever the guest has written.
    package var isRaw = false

    package var path: String { localPath ?? name }

    package init?(_ path: String, use: GuestNeeds.DiskUse) {
        guard let status = try? FileStatus.of(path), status.kind == .regular || status.kind == .block else {
            return nil
        }
        self.init(name: path, key: Key(status), use: use)
        localPath = path
    }

    package init(name: String, key: Key, use: GuestNeeds.DiskUse) {
        self.name = name
        self.key = key
        self.use = use
    }

    /// Whether both are one file, also under two mounts of one share, which have different device numbers.
    package func isSame(as other: DiskFile) -> Bool {
        guard key != other.key else { return true }
        guard let inode = key.inode, inode != 0, inode == other.key.inode else { return false }
        return Set([path, other.path].map { Directory.resolved($0).split(separator: "/").last }).count == 1
    }

    /// The images of a disk from the top down, and the files behind those that are loop devices.
    package static func all(of images: [ImageLayer], name: String, use: GuestNeeds.DiskUse) -> [DiskFile] {
        images.enumerated().flatMap { depth, image in
            let behind = (try? FileStatus.of(image.path)).flatMap {
                $0.kind == .block ? DeviceIdentity().file(behind: $0.device) : nil
            }
            return [image.path, behind].compactMap { place -> DiskFile? in
                var file = place.flatMap { DiskFile($0, use: depth == 0 ? use : .read) }
                file?.name = depth == 0 ? name : image.path
                file?.isRaw = !image.isQCOW2
                return file
            }
        }
    }

    /// Which file or device is at `path`; nil if there is none.
    package static func home(of path: String) -> DiskHomes.File? {
        guard let status = try? FileStatus.of(path) else { return nil }
        if status.kind == .block {
            let identity = DeviceIdentity()
            var file = DiskHomes.File(device: identity.of(status.device).map { .named(id: $0) } ?? .anonymous)
            file.below = identity.disks(below: status.device)?.map { String(ContentHash.of($0).suffix(10)) }
            return file
        }
        guard status.kind == .regular || status.kind == .directory,
            let mount = DiskImages.mount(of: path, status)
        else { return nil }
        // Add the birth time: hosts that were set up alike can have equal device and inode numbers.
        let device = "\(status.filesystem.major):\(status.filesystem.minor) \(FileStatus.birthTime(of: path))"
        return DiskHomes.File(inode: status.inode, localDevice: mount.isLocal ? device : nil)
    }
}
