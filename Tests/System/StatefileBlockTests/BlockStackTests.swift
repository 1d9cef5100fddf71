import FoundationEssentials
import LinuxPlatform
import Statefile
import Testing

/// Directory trees as Linux 6.1 lays them out below /sys.
@Suite struct BlockStackTests {
    private let root = "/tmp/holdfast-sysfs-\(KernelRandom.bits64())"
    private var stack: BlockStack { BlockStack(sysfs: root, proc: root + "/proc") }

    /// A device with its directory below `devices`, its files, and the devices that it rests on.
    private func add(
        _ number: String,
        _ directory: String,
        files: [String: String] = [:],
        on below: [String] = []
    ) throws {
        let place = "\(root)/devices/\(directory)"
        try FileManager.default.createDirectory(atPath: place + "/slaves", withIntermediateDirectories: true)
        for (name, text) in files {
            let path = "\(place)/\(name)"
            let parent = String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])
            try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
            try Data((text + "\n").utf8).write(to: URL(filePath: path))
        }
        let up = String(repeating: "../", count: directory.split(separator: "/").count + 1)
        for other in below {
            let name = other.split(separator: "/").last.map(String.init) ?? other
            try link(place + "/slaves/" + name, to: up + other)
        }
        let numbers = root + "/dev/block"
        try FileManager.default.createDirectory(atPath: numbers, withIntermediateDirectories: true)
        try link(numbers + "/" + number, to: "../../devices/" + directory)
    }

    private func link(_ path: String, to target: String) throws {
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: target)
    }

    private func write(_ text: String, to name: String, inProc directory: String) throws {
        try FileManager.default.createDirectory(
            atPath: "\(root)/proc/\(directory)",
            withIntermediateDirectories: true
        )
        try Data(text.utf8).write(to: URL(filePath: "\(root)/proc/\(directory)/\(name)"))
    }

    @Test(arguments: [("off", 5), ("12 chk", 65), ("on", nil)])
    func writesWaitAsLongAsTheKernelSays(queueing: String, seconds: Int?) throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        let disk = "host2/session1/target2/lun1/block/sda"
        try add("8:0", disk, files: ["../../../../iscsi_session/session1/recovery_tmo": "5"])
        try link("\(root)/devices/\(disk)/device", to: "../../../lun1")
        try add(
            "253:0",
            "virtual/block/dm-0",
            files: ["dm/uuid": "mpath-36001", "dm/name": "ha"],
            on: [disk]
        )
        #expect(stack.writeLimit(below: (8, 0)) { _ in queueing }?.seconds == 5)
        #expect(stack.writeLimit(below: (253, 0)) { $0 == "ha" ? queueing : nil }?.seconds == seconds)
    }

    @Test func clusterFileSystemsAreFoundByTheirNumbers() throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        let table = """
            22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
            40 22 0:41 / /mnt/ceph rw,relatime shared:7 master:2 - ceph 10.0.0.1:/ rw,name=admin
            41 22 0:42 / /mnt/a\\040b rw - fuse.ceph-fuse ceph-fuse rw,user_id=0
            42 22 0:43 / /mnt/gluster rw - fuse.glusterfs lab1:ha rw,user_id=0
            43 22 8:16 / /mnt/ocfs2 rw - ocfs2 /dev/sdb rw,heartbeat=local
            44 22 253:4 / /mnt/gfs2 rw - gfs2 /dev/mapper/vg-ha rw
            45 22 0:4 / /mnt/gfs2/ceph rw - nfs4 gfs2:/ceph rw
            """
        try write(table, to: "mountinfo", inProc: "self")
        let numbers: [(UInt32, UInt32)] = [(8, 1), (0, 41), (0, 42), (0, 43), (8, 16), (253, 4), (0, 4)]
        let found = numbers.map { stack.clusterStorage(major: $0.0, minor: $0.1) }
        #expect(found == [nil, .cephFS, .cephFS, .glusterFS, .ocfs2, .gfs2, nil])
    }

    @Test func rbdAndDRBDAreFoundBelowPartitionsAndVolumes() throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        let image = "rbd/0/block/rbd0"
        try add("252:0", image, files: ["uevent": "MAJOR=252\nMINOR=0\nDEVNAME=rbd0\nDEVTYPE=disk"])
        try add("252:1", image + "/rbd0p1", files: ["partition": "1"])
        try add("253:0", "virtual/block/dm-0", files: ["uevent": "DEVNAME=dm-0"], on: [image + "/rbd0p1"])
        try add("147:0", "virtual/block/drbd0", files: ["uevent": "DEVNAME=drbd0"])
        try add("253:1", "virtual/block/dm-1", on: ["virtual/block/drbd0"])
        try add("43:0", "virtual/block/nbd0", files: ["uevent": "DEVNAME=nbd0", "pid": "700"])
        try add("43:32", "virtual/block/nbd1", files: ["uevent": "DEVNAME=nbd1", "pid": "701"])
        try write("/usr/bin/rbd-nbd\0map\0rbd/ha\0", to: "cmdline", inProc: "700")
        try write("qemu-nbd\0-c\0/dev/nbd1\0/srv/rbd-nbd\0", to: "cmdline", inProc: "701")
        let numbers: [(UInt32, UInt32)] = [(252, 0), (253, 0), (147, 0), (253, 1), (43, 0), (43, 32)]
        let found = numbers.map { stack.clusterStorage(major: $0.0, minor: $0.1) }
        #expect(found == [.rbd, .rbd, .drbd, .drbd, .rbd, nil])
        #expect(stack.isOnDRBD(major: 253, minor: 1) && !stack.isOnDRBD(major: 253, minor: 0))
        // Of two layers, the longer stall counts.
        try write("43 22 253:1 / /mnt rw - ocfs2 /dev/dm-1 rw", to: "mountinfo", inProc: "self")
        #expect(stack.clusterStorage(major: 253, minor: 1) == .ocfs2)
    }

    @Test func cephFSAndImagesWithALockAreRefusedWithTheAddressToUse() throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        for (number, features) in ["0x000000000000003d", "0x0000000000000001"].enumerated() {
            try add(
                "252:\(number)",
                "rbd/\(number)/block/rbd\(number)",
                files: ["uevent": "DEVNAME=rbd\(number)"]
            )
            let files = ["features": features, "pool": "vms", "pool_ns": ""]
            try add("0:\(number)", "../bus/rbd/devices/\(number)", files: files)
        }
        try add("253:0", "virtual/block/dm-0", on: ["rbd/0/block/rbd0"])
        #expect(stack.cephObstacle(major: 253, minor: 0)?.contains("use rados://vms/holdfast") == true)
        #expect(stack.cephObstacle(major: 252, minor: 1) == nil)
        let (major, minor) = try FileStatus.of(root).filesystem
        try write("40 22 \(major):\(minor) / /mnt rw - ceph 10.0.0.1:/ rw", to: "mountinfo", inProc: "self")
        #expect(stack.cephObstacle(to: root + "/new")?.contains("is on CephFS") == true)
    }

    @Test func aLoopDeviceIsAsItsFile() throws {
        defer { try? FileManager.default.removeItem(atPath: root) }
        let file = root + "/proc/self/mountinfo"
        try add("7:200", "virtual/block/loop200", files: ["loop/backing_file": file])
        try write("", to: "mountinfo", inProc: "self")
        #expect(stack.clusterStorage(major: 7, minor: 200) == nil)
        let (major, minor) = try FileStatus.of(file).filesystem
        try write(
            "42 22 \(major):\(minor) / /mnt rw - fuse.glusterfs lab1:ha rw",
            to: "mountinfo",
            inProc: "self"
        )
        #expect(stack.clusterStorage(below: file) == .glusterFS)
        #expect(stack.clusterStorage(major: 7, minor: 200) == .glusterFS)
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
