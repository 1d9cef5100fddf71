import FoundationEssentials
import LinuxPlatform
import StatefileBlock
import Testing

/// Folder trees as Linux 6.1 lays them out below /sys.
@Suite struct BlockStackTests {
    private let root = "/tmp/holdfast-sysfs-\(KernelRandom.bits64())"
    private var stack: BlockStack { BlockStack(sysfs: root) }

    /// A device with its folder below `devices`, its files, and the devices that it rests on.
    private func add(
        _ number: String,
        _ folder: String,
        files: [String: String] = [:],
        on below: [String] = []
    ) throws {
        let place = "\(root)/devices/\(folder)"
        try FileManager.default.createDirectory(atPath: place + "/slaves", withIntermediateDirectories: true)
        for (name, text) in files {
            let path = "\(place)/\(name)"
            let parent = String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])
            try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
            try Data((text + "\n").utf8).write(to: URL(filePath: path))
        }
        let up = String(repeating: "../", count: folder.split(separator: "/").count + 1)
        for other in below {
            let name = other.split(separator: "/").last.map(String.init) ?? other
            try link(place + "/slaves/" + name, to: up + other)
        }
        let numbers = root + "/dev/block"
        try FileManager.default.createDirectory(atPath: numbers, withIntermediateDirectories: true)
        try link(numbers + "/" + number, to: "../../devices/" + folder)
    }

    private func link(_ path: String, to target: String) throws {
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: target)
    }

    @Test func multipathIsFoundBelowPartitionsVolumesAndNothingElse() throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        let disk = "pci0000:00/0000:00:05.0/host2/target2:0:0/2:0:0:1/block/sda"
        let other = "pci0000:00/0000:00:05.0/host2/target2:0:0/2:0:0:2/block/sdb"
        try add("8:0", disk)
        try add("8:16", other)
        try add("8:17", other + "/sdb1", files: ["partition": "1"])
        try FileManager.default.removeItem(atPath: "\(root)/devices/\(other)/sdb1/slaves")
        try add("253:0", "virtual/block/dm-0", files: ["dm/uuid": "mpath-360014051f2c0"], on: [disk])
        try add(
            "253:1",
            "virtual/block/dm-1",
            files: ["dm/uuid": "part1-mpath-360014051f2c0"],
            on: ["virtual/block/dm-0"]
        )
        try add("253:2", "virtual/block/dm-2", files: ["dm/uuid": "LVM-abc"], on: ["virtual/block/dm-1"])
        try add("253:3", "virtual/block/dm-3", files: ["dm/uuid": "LVM-def"], on: [other + "/sdb1"])
        #expect(stack.isMultipath(major: 253, minor: 0))
        #expect(stack.isMultipath(major: 253, minor: 1))
        #expect(stack.isMultipath(major: 253, minor: 2))
        #expect(!stack.isMultipath(major: 253, minor: 3))
        #expect(!stack.isMultipath(major: 8, minor: 0))
        #expect(!stack.isMultipath(major: 8, minor: 17))
        #expect(!stack.isMultipath(major: 7, minor: 0))
    }

    @Test func aPartitionIsAsItsDisk() throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        let subsystem = "virtual/nvme-subsystem/nvme-subsys0/nvme0n1"
        try add("259:0", subsystem)
        try add("259:1", subsystem + "/nvme0n1p1", files: ["partition": "1"])
        let local = "pci0000:00/0000:00:1d.0/0000:3d:00.0/nvme/nvme1/nvme1n1"
        try add("259:2", local)
        try add("259:3", local + "/nvme1n1p1", files: ["partition": "1"])
        // A RAID of the kernel can be partitioned, and may rest on multipath.
        try add("253:0", "virtual/block/dm-0", files: ["dm/uuid": "mpath-360014051f2c0"])
        try add("9:0", "virtual/block/md0", on: ["virtual/block/dm-0"])
        try add("259:4", "virtual/block/md0/md0p1", files: ["partition": "1"])
        #expect(stack.isMultipath(major: 259, minor: 0))
        #expect(stack.isMultipath(major: 259, minor: 1))
        #expect(!stack.isMultipath(major: 259, minor: 2))
        #expect(!stack.isMultipath(major: 259, minor: 3))
        #expect(stack.isMultipath(major: 9, minor: 0))
        #expect(stack.isMultipath(major: 259, minor: 4))
    }
}
