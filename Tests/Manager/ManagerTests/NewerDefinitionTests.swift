import DaemonAPI
import Health
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("No start and no move passes over a newer definition, or over another user of a disk")
struct NewerDefinitionTests {
    private var lab = RunningPool(["db": (1, 100)])
    private var db: VMEntry? { lab.pool.record.vm("db") }

    init() {
        lab.pool.searchesAtOnce = false
        lab.needs("db") { $0.disks = ["/old": .write] }
        lab.pool.record.update("db") { $0.ownership.home = Home(host: 1, token: Home.found) }
        for host in 0..<3 {
            lab.inspect(host) { _ in }
            lab.pool.reports[host]?.hypervisor?.homes = HomeReport()
            lab.pool.reports[host]?.hypervisor?.homes?.others = []
        }
    }

    private mutating func stop() {
        lab.ask(.stop(name: "db", isForced: true))
        lab.pool.end("db", outcome: .stopped)
        lab.wait(1)
    }

    private mutating func defineCopy() {
        lab.pool.reports[2]?.hypervisor?.homes?.otherDisks = ["db": OtherDisks(digest: "d", disks: ["/new"])]
        lab.wait(1)
    }

    /// Returns whether it has got an order, after each host that works has answered.
    private mutating func starts(isForced: Bool = false) -> Bool {
        lab.ask(StartRequest(name: "db", overrides: isForced ? StartOverrides(trustsRecord: true) : nil))
        for host in 0..<3 where !lab.pool.silent.contains(host) {
            lab.pool.reports[host]?.hypervisor?.checked = lab.pool.record.version
        }
        lab.wait(1)
        return lab.pool.place("db") != nil
    }

    @Test("a copy with another disk holds a stopped VM, names both disks, and yields to --force")
    mutating func copy() {
        stop()
        defineCopy()
        #expect(
            db?.preconditions.holds == [
                .definitionAmbiguous(host: "lab3", disks: ["/new"], recorded: ["/old"])
            ]
        )
        #expect(lab.reports.vmConditions.map(\.code) == [.vmBlocked])
        #expect(lab.ask(MigrateRequest(name: "db", host: 0))?.contains("/new") == true)
        #expect(starts() == false)
        #expect(starts(isForced: true))
    }

    @Test("the hold outlasts a restart of that host's manager, and ends with the copy")
    mutating func ending() {
        stop()
        defineCopy()
        lab.pool.reports[2]?.hypervisor?.homes = HomeReport()
        lab.wait(1)
        #expect(db?.preconditions.holds.count == 1)
        lab.pool.reports[2]?.hypervisor?.homes?.others = []
        #expect(starts())
    }

    @Test("a home that has just left the pool is awaited as soon as it is heard", arguments: [false, true])
    mutating func homeOutside(isHeard: Bool) {
        stop()
        lab.pool.remove(1)
        lab.pool.certify(1)
        lab.pool.liveset.heardOutside = isHeard ? [1] : []
        lab.wait(1)
        #expect(starts() != isHeard)
    }

    private mutating func runOn(beats: Int) {
        for _ in 0..<beats {
            lab.pool.reports[1]?.beat += 100
            lab.wait(1)
        }
    }

    @Test("a copy that the VM has overtaken keeps no failover waiting")
    mutating func overtaken() {
        defineCopy()
        runOn(beats: CopyMonitor.beatsNeeded)
        lab.lose(1)
        #expect(db?.preconditions.holds == [] && lab.pool.place("db") != nil)
    }

    @Test("the last report of a home that hangs overtakes no copy")
    mutating func oldReport() {
        defineCopy()
        runOn(beats: 2)
        stop()
        #expect(db?.preconditions.holds.count == 1 && starts() == false)
    }

    @Test("an overtaken copy counts again once it is the only definition")
    mutating func lastCopy() {
        defineCopy()
        runOn(beats: CopyMonitor.beatsNeeded)
        stop()
        lab.pool.reports[1]?.hypervisor?.homes?.missing = ["db"]
        lab.wait(1)
        lab.pool.reports[1]?.hypervisor?.homes?.missing = []
        #expect(starts() == false)
    }

    @Test("a start and a move wait for a silent home, but not for another host", arguments: [1, 2])
    mutating func silentHost(host: Int) {
        stop()
        lab.pool.silent = [host]
        #expect((lab.ask(MigrateRequest(name: "db", host: 0)) == nil) == (host == 2))
        #expect(starts() == (host == 2))
        #expect(starts(isForced: true))
    }

    @Test("a start waits for the former home of a VM that was just moved, until that host is dead")
    mutating func formerHome() {
        stop()
        lab.ask(MigrateRequest(name: "db", host: 0))
        lab.pool.silent = [1]
        #expect(starts() == false && lab.note("db").contains("waits for lab2"))
        lab.lose(1)
        #expect(lab.pool.place("db") != nil)
    }

    @Test("it does not wait for a former home that has reported since")
    mutating func formerHomeHeard() {
        stop()
        lab.ask(MigrateRequest(name: "db", host: 0))
        lab.pool.reports[1]?.hypervisor?.checked = lab.pool.record.version
        lab.wait(1)
        lab.pool.silent = [1]
        #expect(starts())
    }

    @Test("one path is two disks if the block devices differ", arguments: ["LVM-a", "LVM-b"])
    mutating func equalDevicePaths(id: String) {
        stop()
        lab.inspect(1) { $0.localDisks = ["/old": DiskHomes.File(device: .named(id: "LVM-a"))] }
        lab.inspect(2) {
            $0.unmanaged = [UnmanagedGuest(name: "router", uuid: "r", disks: ["/old": .write])]
            $0.localDisks = ["/old": DiskHomes.File(device: .named(id: id))]
        }
        #expect(starts() == (id == "LVM-b"))
    }

    @Test("not even --force starts a VM whose disk is plugged into a domain on a host that works")
    mutating func plugged() {
        stop()
        lab.inspect(2) { $0.unmanaged = [UnmanagedGuest(name: "rescue", uuid: "r", disks: ["/old": .write])] }
        #expect(starts(isForced: true) == false && lab.note("db").contains("'rescue' on lab3 uses its disk"))
    }

    @Test("one path is two disks only if it is local on both hosts", arguments: [true, false])
    mutating func equalPaths(isLocalOnBoth: Bool) {
        stop()
        lab.inspect(1) { $0.localDisks = ["/old": DiskHomes.File(inode: 12, localDevice: "8:1 100")] }
        lab.inspect(2) {
            $0.unmanaged = [UnmanagedGuest(name: "router", uuid: "r", disks: ["/old": .write])]
            if isLocalOnBoth { $0.localDisks = ["/old": DiskHomes.File(inode: 12, localDevice: "8:1 200")] }
        }
        #expect(starts() == isLocalOnBoth)
        #expect(db?.storage.homes?.files["/old"]?.localDevice == "8:1 100")
    }

    @Test("libvirt's word alone does not take back what the emulator's files have shown")
    mutating func forgottenSnapshot() throws {
        var vm = try #require(db)
        var live = LiveDefinition(text: "x", needs: vm.needs)
        (live.openDisks, live.emulatorDisks) = (["/old"], ["/overlay"])
        vm.applyNeeds(of: try #require(NewDefinition(live, of: vm, recorded: "x")))
        #expect(vm.preconditions.holds == [.leftDisk(disk: "/old", successors: ["/overlay"])])
        live.emulatorDisks = nil
        #expect(NewDefinition(live, of: vm, recorded: "x") == nil)
    }

    @Test("an ended guest's overlay is reported again if the record has taken only the edit before it")
    mutating func snapshotAfterEdit() throws {
        var vm = try #require(db)
        var live = LiveDefinition(text: "edited", needs: vm.needs)
        (live.openDisks, live.emulatorDisks) = (["/old"], ["/overlay"])
        let former = NewDefinition(live, of: vm, recorded: "x")
        vm.definitionHash = "of the edit"
        (live.openDisks, live.emulatorDisks) = (nil, nil)
        let report = NewDefinition(live, of: vm, recorded: "edited", former: former)
        #expect(report?.diskTrail?.written == ["/overlay"])
    }
}
