import CLinux
import PoolModel

/// A volume group of LVM, as it was when it was listed.
///
/// Every call may block.
package struct VolumeGroup {
    package let name: String
    package let freeBytes: Int
    /// The size of each volume in bytes, by its name.
    package private(set) var volumes: [String: Int] = [:]

    package static func all() throws(ToolFailure) -> [VolumeGroup] {
        func rows(_ command: String, _ fields: String) throws(ToolFailure) -> [[String]] {
            try LogicalVolume.run([
                command, "-o", fields, "--noheadings", "--nosuffix", "--units=b", "--separator=|",
            ])
            .split(separator: "\n").map {
                $0.drop(while: \.isWhitespace).split(separator: "|").map(String.init)
            }
        }
        let volumes = try rows("lvs", "vg_name,lv_name,lv_size").filter { $0.count == 3 }
        return try rows("vgs", "vg_name,vg_free").filter { $0.count == 2 }.map { row in
            var group = VolumeGroup(name: row[0], freeBytes: Int(row[1]) ?? 0)
            for volume in volumes where volume[0] == group.name {
                group.volumes[volume[1]] = Int(volume[2]) ?? 0
            }
            return group
        }
    }

    /// Makes sure that a volume exists, is active, and has at least this size.
    package func provide(_ volume: String, bytes: Int) throws(ToolFailure) {
        guard let present = volumes[volume] else {
            // Keep it inactive at a boot: the initrd has no rule that keeps mdadm away from a guest's data.
            try LogicalVolume.run([
                "lvcreate", "-L\(bytes)b", "-n\(volume)", name, "--yes", "--setautoactivation=n",
            ])
            return
        }
        try LogicalVolume.run(["lvchange", "-ay", "\(name)/\(volume)"])
        if present < bytes { try LogicalVolume.run(["lvextend", "-L\(bytes)b", "\(name)/\(volume)"]) }
    }

    package func rename(_ volume: String, to new: String) throws(ToolFailure) {
        try LogicalVolume.run(["lvrename", name, volume, new])
    }

    /// The logical sector size of an active volume, in bytes.
    package static func sectorBytes(of path: String) throws(SystemError) -> Int {
        Int(try sizes(of: try Descriptor.open(path, .read), path).sector)
    }

    private static func sizes(of device: borrowing Descriptor, _ path: String) throws(SystemError) -> (
        bytes: UInt64, sector: UInt32
    ) {
        var (bytes, sector): (UInt64, UInt32) = (0, 0)
        // The call fills in both numbers.
        let result = unsafe hf_block_size(device.number, &bytes, &sector)
        guard result == 0 else { throw SystemError("ioctl(BLKGETSIZE64)", path, result: result) }
        return (bytes, sector)
    }

    /// Zeroes an active volume from `offset` on, for about a second.
    ///
    /// Returns where to go on; nil at the volume's end. The corresponding C function is `ioctl(BLKZEROOUT)`.
    package static func zero(_ path: String, from offset: Int) throws(SystemError) -> Int? {
        let device = try Descriptor.open(path, .write)
        let deadline = BootClock().now() + .seconds(1)
        let bytes = try sizes(of: device, path).bytes
        var result: Int32 = 0
        var next = UInt64(offset)
        while result == 0, next < bytes, next == offset || BootClock().now() < deadline {
            let count = min(bytes - next, 32 << 20)
            result = hf_zero_blocks(device.number, next, count)
            next += count
        }
        if result == 0 { result = hf_fsync(device.number) }
        guard result == 0 else { throw SystemError("ioctl(BLKZEROOUT)", path, result: result) }
        return next < bytes ? Int(next) : nil
    }

    package func remove(_ volume: String) throws(ToolFailure) {
        if volumes[volume] != nil { try LogicalVolume.run(["lvremove", "--yes", "\(name)/\(volume)"]) }
    }
}
