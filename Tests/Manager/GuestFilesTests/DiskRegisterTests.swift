import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import Testing

@testable import Hypervisors

@Suite("A start on a host that has not inspected the other VMs yet")
final class DiskRegisterTests {
    private let root = FileManager.default.temporaryDirectory.path + "/holdfast-disks-\(UUID().uuidString)"
    private let (db, web) = (UUID().uuidString.lowercased(), UUID().uuidString.lowercased())
    private let connection: LibvirtConnection
    private let monitor: LibvirtMonitor
    private let inspector: Inspector
    private var pool = PoolDisks()
    private var change: (inout TrackedVM) -> Void = { _ in }

    init() throws {
        try FileManager.default.createDirectory(atPath: root + "/vms", withIntermediateDirectories: true)
        connection = try LibvirtConnection(uri: "test:///default")
        // This monitor never connects, so the inspector's own thread inspects nothing.
        monitor = try LibvirtMonitor(LibvirtAddress(uri: "none:///", runDirectory: nil, migrationURI: "")) {}
        inspector = Inspector(
            monitor: monitor,
            rbd: try RBDMonitor(monitor: monitor) {},
            DriverSettings(boot: "", directory: root, guestCgroup: nil, totalMiB: 0),
            runDirectory: nil
        )
        try make("db", at: 1002)
    }

    deinit {
        inspector.close()
        monitor.close()
        try? FileManager.default.removeItem(atPath: root)
    }

    private func path(_ name: String) -> String { root + "/vms/" + name }

    private func make(_ name: String, at time: Double, content: Data = Data(repeating: 1, count: 4096)) throws
    {
        try content.write(to: URL(filePath: path(name)))
        let date = Date(timeIntervalSince1970: time)
        try FileManager.default.setAttributes([.modificationDate: date], ofItemAtPath: path(name))
    }

    private func definition(_ uuid: String, disk: String) -> String {
        "<domain type='test'><name>vm</name><uuid>\(uuid)</uuid><memory>65536</memory><devices>"
            + "<disk type='file'><driver type='raw'/><source file='\(path(disk))'/><target dev='vda'/></disk>"
            + "</devices></domain>"
    }

    /// What keeps `db` from starting while `web` has this disk; nil for a pool without `web`.
    private func obstacle(webDisk: String?) throws -> String? {
        let vms = [(db, "db"), (web, webDisk)].compactMap { uuid, disk in
            disk.map { disk in
                let text = definition(uuid, disk: disk)
                var vm = TrackedVM(uuid: uuid, definition: text, isDesiredOn: true, firmware: FirmwarePlan())
                vm.name = uuid == db ? "db" : "web"
                if uuid == db { change(&vm) }
                return vm
            }
        }
        inspector.track(vms, disks: pool)
        let checks = StartChecks(domain: try DomainXML(definition(db, disk: "db")), connection: connection)
        let knowledge = inspector.knowledge(connection)
        return checks.wrongDisk(knowledge)?.description ?? checks.hold(knowledge)?.description
    }

    private func loseHost() {
        pool.unwatched[db] = 1000...1030
    }

    @Test("a finding names the definition that it is about, and does not count for a newer one")
    func editedDefinition() throws {
        var vm = TrackedVM(
            uuid: db,
            definition: definition(db, disk: "missing"),
            isDesiredOn: true,
            firmware: FirmwarePlan()
        )
        vm.definitionHash = "old"
        inspector.track([vm], disks: pool)
        _ = inspector.inspect(vm, connection)
        #expect(inspector.obstacles[db]?.check == .disks)
        #expect(try obstacle(webDisk: nil) == nil)
        #expect(
            inspector.obstacles.isEmpty
                && inspector.checks(failedTestFailovers: [:])[db]?.definitionHash == "old"
        )
    }

    @Test("another VM's disk is not taken for a block copy, under any name", arguments: ["web", "link"])
    func blockCopy(name: String) throws {
        loseHost()
        try make("web", at: 1015)
        try FileManager.default.createSymbolicLink(atPath: path("link"), withDestinationPath: path("web"))
        #expect(try obstacle(webDisk: name) == nil)
        #expect(try obstacle(webDisk: nil)?.contains("block copy") == true)
    }

    @Test("a disk that this host reaches only later is not taken for a block copy")
    func lateStorage() throws {
        #expect(try obstacle(webDisk: "web") == nil)
        loseHost()
        try make("web", at: 1015)
        #expect(try obstacle(webDisk: "web") == nil)
        #expect(try obstacle(webDisk: nil)?.contains("block copy") == true)
    }

    @Test("another VM's raw disk is not taken for an overlay, whatever its guest has written")
    func rawDisk() throws {
        try make("web", at: 1015, content: overlayHeader(base: "db"))
        #expect(try obstacle(webDisk: "web") == nil)
        #expect(try obstacle(webDisk: nil)?.contains("is an overlay") == true)
    }

    @Test("the overlays of a hundred backups hold nothing, until one of them is written again")
    func backups() throws {
        var trail = DiskTrail(nil)
        for night in 0..<100 {
            try make("night\(night)", at: Double(2000 + night), content: overlayHeader(base: "db"))
            for disk in ["db", "night\(night)", "db"] { trail.update(open: [path(disk)]) }
            trail.date(at: Int64(2000 + night))
        }
        change = { $0.trail = trail }
        #expect(try obstacle(webDisk: nil) == nil)
        try make("night50", at: 3000, content: overlayHeader(base: "db"))
        #expect(try obstacle(webDisk: nil)?.contains("night50 is an overlay") == true)
    }

    @Test("an overlay from before the VM's last run holds nothing", arguments: [1015, 1016])
    func oldOverlay(since: Int64) throws {
        try make("top", at: 1015, content: overlayHeader(base: "db"))
        change = { $0.runningSince = since }
        #expect(try (obstacle(webDisk: nil) == nil) == (since == 1016))
    }

    @Test("a disk that another VM writes under another name is refused, also after that VM was changed")
    func clash() throws {
        pool.ordered = [db, web]
        try FileManager.default.createSymbolicLink(atPath: path("link"), withDestinationPath: path("db"))
        #expect(try obstacle(webDisk: "link")?.contains("the VM 'web' has the disk") == true)
        #expect(try obstacle(webDisk: "web") == nil)
        #expect(try obstacle(webDisk: "link")?.contains("the VM 'web' has the disk") == true)
    }
}
