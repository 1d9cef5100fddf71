import LinuxPlatform

/// Reads from sysfs what a block device is, in a form that is the same on every host and through every path.
struct DeviceIdentity {
    var sysfs = "/sys"

    /// The device's WWID or UUID; nil if the kernel shows none, as for DRBD and NBD.
    func of(_ device: (major: UInt32, minor: UInt32)) -> String? {
        let directory = directory(device)
        guard let number = line(directory + "/partition") else { return whole(directory) }
        return whole(directory + "/..").map { "\($0) part\(number)" }
    }

    /// The identities of the disks at the bottom of a logical volume or another stacked device.
    ///
    /// A copy of a volume keeps its UUID, but lies on other disks. The list is empty if one of them has no
    /// identity, and nil if the device is neither stacked nor a local file.
    func disks(below device: (major: UInt32, minor: UInt32)) -> [String]? {
        let top = disk(holding: directory(device))
        let bottom = self.bottom(of: top, depth: 8)
        guard bottom != [top] || birthOfLocalFile(behind: top) != nil else { return nil }
        let ids = bottom.compactMap { disk in
            whole(disk).map { "\($0) \(birthOfLocalFile(behind: disk) ?? 0)" }
        }
        return ids.count == bottom.count ? Set(ids).sorted() : []
    }

    /// Tells the local files behind two loop devices apart, which can have equal inode numbers.
    private func birthOfLocalFile(behind directory: String) -> Int64? {
        guard let path = SmallFile.firstLine(of: directory + "/loop/backing_file"),
            DiskImages.directory(ofImage: path)?.isShared == false
        else { return nil }
        return FileStatus.birthTime(of: path)
    }

    private func disk(holding directory: String) -> String {
        line(directory + "/partition") == nil ? directory : directory + "/.."
    }

    private func bottom(of directory: String, depth: Int) -> [String] {
        // A multipath device is one LUN, whichever of its paths are there.
        guard depth > 0, line(directory + "/dm/uuid")?.hasPrefix("mpath-") != true,
            let names = try? Directory.names(in: directory + "/slaves"), !names.isEmpty,
            // DRBD and its like lie on a disk of their own on each host.
            line(directory + "/dm/uuid") != nil || line(directory + "/md/uuid") != nil
        else { return [directory] }
        return names.flatMap { bottom(of: disk(holding: "\(sysfs)/class/block/\($0)"), depth: depth - 1) }
    }

    /// The file behind a loop device that begins at its first byte.
    func file(behind device: (major: UInt32, minor: UInt32)) -> String? {
        guard line(directory(device) + "/loop/offset") == "0" else { return nil }
        return SmallFile.firstLine(of: directory(device) + "/loop/backing_file")
    }

    private func directory(_ device: (major: UInt32, minor: UInt32)) -> String {
        "\(sysfs)/dev/block/\(device.major):\(device.minor)"
    }

    private func loopInode(_ directory: String) -> UInt64? {
        guard let name = Directory.target(ofLink: directory)?.split(separator: "/").last else { return nil }
        return try? Descriptor.open("/dev/\(name)", [.read, .nonblocking]).loopInode()
    }

    private func whole(_ directory: String) -> String? {
        if let uuid = line(directory + "/dm/uuid") { return mapped(uuid[...]) }
        if let path = SmallFile.firstLine(of: directory + "/loop/backing_file") {
            // Ask the loop device if the file was deleted, or lies in another mount namespace.
            let inode = (try? FileStatus.of(path))?.inode ?? loopInode(directory)
            return inode.map { "inode \($0) at \(line(directory + "/loop/offset") ?? "0")" }
        }
        if let image = line(directory + "/device/image_id") {
            let place = ["cluster_fsid", "pool_id"].compactMap { line(directory + "/device/" + $0) }
            return "rbd " + (place + [image]).joined(separator: "/")
        }
        return ["wwid", "device/wwid", "md/uuid", "serial"].lazy.compactMap { line(directory + "/" + $0) }
            .first
    }

    /// The id of a mapped device; for multipath it is the LUN's WWID, whose kind the UUID has as one digit.
    private func mapped(_ uuid: Substring) -> String {
        let parts = uuid.split(separator: "-", maxSplits: 1)
        guard parts.count == 2 else { return String(uuid) }
        if parts[0].hasPrefix("part") { return "\(mapped(parts[1])) \(parts[0])" }
        guard parts[0] == "mpath" else { return String(uuid) }
        let kind = ["1": "t10.", "2": "eui.", "3": "naa."][parts[1].prefix(1)]
        return kind.map { $0 + parts[1].dropFirst() } ?? String(parts[1])
    }

    /// The file's first line, with `_` for blanks, as multipath writes them; nil if the file is empty.
    private func line(_ path: String) -> String? {
        let words = SmallFile.firstLine(of: path)?.split(whereSeparator: \.isWhitespace) ?? []
        return words.isEmpty ? nil : words.joined(separator: "_")
    }
}
