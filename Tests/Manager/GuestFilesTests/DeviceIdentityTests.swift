import FoundationEssentials
import ManagerAPI
import Testing

@testable import Hypervisors
@testable import StorageAccess

@Suite("A disk is known by its identity")
struct DeviceIdentityTests {
    @Test(
        "a LUN has one name on each path and under multipath",
        arguments: [
            (["device/wwid": "naa.6001"], "naa.6001"), (["dm/uuid": "mpath-36001"], "naa.6001"),
            (["wwid": "eui.01"], "eui.01"), (["dm/uuid": "mpath-eui.01"], "eui.01"),
            (["partition": "2", "../device/wwid": "naa.6001"], "naa.6001 part2"),
            (["dm/uuid": "part2-mpath-36001"], "naa.6001 part2"), (["dm/uuid": "LVM-ab"], "LVM-ab"),
            (["dm/uuid": ""], nil),
        ] as [([String: String], String?)]
    )
    func sysfs(files: [String: String], id: String?) throws {
        let root = FileManager.default.temporaryDirectory.path + "/holdfast-sysfs-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: root) }
        for directory in ["8:0/dm", "8:0/device", "device"] {
            try FileManager.default.createDirectory(
                atPath: root + "/dev/block/" + directory,
                withIntermediateDirectories: true
            )
        }
        for (name, text) in files {
            try Data((text + "\n").utf8).write(to: URL(filePath: root + "/dev/block/8:0/" + name))
        }
        #expect(DeviceIdentity(sysfs: root).of((8, 0)) == id)
    }

    @Test func nothingElseStandsForADeviceOnAnyHost() {
        let own = DiskHomes.File(device: .named(id: "a"))
        #expect(own.admits(own, isHome: false))
        for other: DiskHomes.File in [
            .init(device: .named(id: "b")), .init(device: .anonymous), .init(inode: 0, localDevice: nil),
        ] {
            #expect(!own.admits(other, isHome: true) && !other.admits(own, isHome: true))
        }
    }

    @Test(
        "the server is no part of the name of a LUN or an RBD image",
        arguments: [
            ("iscsi", "iqn.a/1", "IQN.A/01", true), ("iscsi", "iqn.a", "iqn.a/0", true),
            ("iscsi", "iqn.a/1", "iqn.a/2", false),
            ("rbd", "p/a", "p/a", true), ("nbd", "a", "a", false),
        ]
    )
    func network(kind: String, first: String, second: String, isSame: Bool) throws {
        let names = try [first, second].enumerated().map {
            DomainDisk(
                try XMLTree(
                    parsing:
                        "<disk><source protocol='\(kind)' name='\($1)'><host name='h\($0)'/></source></disk>"
                )
            ).name
        }
        #expect((names[0] == names[1]) == isSame)
    }
}
