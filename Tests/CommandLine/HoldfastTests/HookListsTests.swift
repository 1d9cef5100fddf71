import FoundationEssentials
import ManagerAPI
import StorageAccess
import Testing

@testable import Commands

@Suite("What the hook finds out without the manager")
final class HookListsTests {
    private let root = FileManager.default.temporaryDirectory.path + "/holdfast-hook-\(UUID().uuidString)"

    init() throws {
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
        for name in ["disk", "other"] { try write("data", as: name) }
        try write("program\nsockets\nu1\n", as: "vms")
        try FileManager.default.createSymbolicLink(
            atPath: root + "/link",
            withDestinationPath: root + "/disk"
        )
        try FileManager.default.linkItem(atPath: root + "/disk", toPath: root + "/R&D")
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func write(_ text: String, as name: String) throws {
        try Data(text.utf8).write(to: URL(filePath: "\(root)/\(name)"))
    }

    /// The pool's VM has `disk`, and the domain `source`.
    private func finding(
        _ source: String,
        disk: String? = nil,
        use: GuestNeeds.DiskUse = .write,
        file: DiskHomes.File? = nil
    )
        throws -> StartHook.Finding
    {
        let disk = GuardedDisks.Disk(DiskKey(disk ?? root + "/disk", on: 1, file: file), use: use, vm: "db")
        try JSONEncoder().encode(GuardedDisks(host: 0, all: [disk])).write(to: URL(filePath: root + "/disks"))
        let text = "<domain><devices><disk>\(source.replacing("@", with: root))</disk></devices></domain>"
        return HookLists(directory: root).finding(about: HookDomain(text), uuid: "u2")
    }

    @Test(
        "a disk of the pool is found under every name",
        arguments: [
            "<source file='@/disk'/>", "<source file='@/link'/>", "<source dev='@/R&amp;D'/>",
            "<source file='@/./disk'/><readonly/>",
            "<source file='@/other'/><backingStore><source file='@/link'/></backingStore>",
        ]
    )
    func names(source: String) throws {
        #expect(try finding(source) == .sharesDisk(root + "/disk", vm: "db"))
    }

    @Test(
        "a network disk is found whatever the server is called",
        arguments: [
            ("rbd://secret/rbd/a", "protocol='rbd' name='rbd/a'"),
            ("volume ceph/a", "protocol='rbd' name='rbd/a'"),
            (
                "iscsi:///iqn.2026-01.org.example:array/0",
                "protocol='iscsi' name='IQN.2026-01.org.example:array'"
            ),
            ("nbd://nas:10900/", "protocol='nbd'"),
        ]
    )
    func networkDisks(disk: String, source: String) throws {
        #expect(try finding("<source \(source)/>", disk: disk) == .sharesDisk(disk, vm: "db"))
        #expect(try finding("<source protocol='rbd' name='rbd/b'/>", disk: disk) == .unrelated)
    }

    @Test("only a writer is kept from a base image")
    func baseImage() throws {
        #expect(try finding("<source file='@/link'/>", use: .read) != .unrelated)
        #expect(try finding("<source file='@/link'/><readonly/>", use: .read) == .unrelated)
    }

    @Test("another file is unrelated, and so is a local file with the name of another host's")
    func unrelated() throws {
        #expect(try finding("<source file='@/other'/>") == .unrelated)
        let theirs = DiskHomes.File(inode: 1, localDevice: "8:1 1")
        #expect(try finding("<source file='@/disk'/>", file: theirs) == .unrelated)
        #expect(try finding("<source file='@/disk'/>", file: DiskFile.home(of: root + "/disk")) != .unrelated)
    }

    @Test("what cannot be read or found proves nothing")
    func unknown() throws {
        #expect(try finding("<source pool='nowhere' volume='a'/>") != .unrelated)
        #expect(try finding("<source") != .unrelated)
        try write("", as: "disks")
        #expect(HookLists(directory: root).finding(about: HookDomain("<domain/>"), uuid: "u2") != .unrelated)
    }

    @Test("a volume is found through the file of its storage pool")
    func volume() throws {
        try write(
            "<poolstate><pool type='netfs'><target><path>/srv</path></target></pool></poolstate>",
            as: "nas.xml"
        )
        #expect(HookDomain.path(of: "volume nas/a.img", directories: [root]) == "/srv/a.img")
    }
}
