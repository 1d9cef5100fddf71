import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The pool record follows what runs")
struct RealityTests {
    private var pool = PoolFixture()
    private var decider = RestartDecider()

    private static func request(_ name: String, uuid: String, disk: GuestNeeds.DiskUse = .write)
        -> Registration
    {
        var request = Registration.sample(name: name, memoryMiB: 100, definition: "registered")
        var needs = GuestNeeds()
        (needs.uuid, needs.disks, needs.firmware) = (uuid, ["/disk": disk], ["/vars"])
        (request.spec.priority, request.needs, request.host) = (.restart, needs, 1)
        return request
    }

    init() {
        pool.searchesAtOnce = false
        for host in 0..<3 { pool.reports[host]?.hypervisor = HypervisorReport() }
        pool.ask(Self.request("db", uuid: "u1"), with: &decider)
    }

    private mutating func answer(_ hosts: [Int] = [0, 1, 2]) {
        let version = pool.record.version
        for host in hosts { pool.reports[host]?.hypervisor?.checked = version }
        pool.decide(&decider)
    }

    private mutating func run() {
        answer()
        pool.obey()
        pool.decide(&decider)
    }

    private mutating func loseHost() {
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
    }

    private mutating func reportDrift(_ text: String) throws {
        let vm = try #require(pool.record.vm("db"))
        let live = NewDefinition(text: text, basedOn: vm.definitionHash, needs: vm.needs)
        pool.reports[1]?.hypervisor?.drifts = [.init(orderID: vm.startOrders[0].orderID, definition: live)]
    }

    @Test("a disk that the guest has left again before any master recorded it is known as left")
    mutating func passedDisk() throws {
        run()
        try reportDrift("copied twice")
        var trail = DiskTrail(pool.record.vm("db")?.needs)
        for disk in ["/second", "/third"] { trail.update(open: [disk]) }
        pool.reports[1]?.hypervisor?.drifts[0].definition?.diskTrail = trail
        pool.reports[1]?.hypervisor?.drifts[0].definition?.needs?.disks = ["/third": .write]
        pool.decide(&decider)
        #expect(
            pool.record.vm("db")?.storage.trail?.left.compactMap { $0.at == nil ? nil : $0.disk } == [
                "/disk", "/second",
            ]
        )
    }

    @Test("a first start waits for a silent host in maintenance, until it is confirmed off")
    mutating func firstStart() {
        pool.ask(MaintenanceRequest(host: 2, isOn: true), with: &decider)
        pool.remove(2)
        pool.certify(2)
        pool.silent = [2]
        answer([0, 1])
        #expect(pool.message("db").hasPrefix("waits for lab3"))
        var word = ConfirmOffRequest(name: "lab3")
        word.host = 2
        pool.ask(word, with: &decider)
        #expect(pool.place("db") == 1)
    }

    @Test(
        "a guest is recognised by its UUID, and by its name only while that is unknown",
        arguments: [("other", "u1", 2), ("db", "u2", 1), ("db", nil, 2)] as [(String, String?, Int)]
    )
    mutating func identity(name: String, uuid: String?, place: Int) {
        pool.run(name, on: 2, by: nil)
        pool.reports[2]?.running[0].uuid = uuid
        answer()
        #expect(pool.record.vm("db")?.startOrders.map(\.host) == [place])
    }

    @Test("a UUID or a written disk is not registered twice")
    mutating func twins() {
        let texts = [Self.request("a", uuid: "u1"), Self.request("b", uuid: "u2", disk: .share)].map {
            pool.ask($0, with: &decider)?.text ?? ""
        }
        #expect(texts[0].contains("has the uuid") && texts[1].contains("has the disk"))
        #expect(pool.record.vms.count == 1)
    }

    @Test("the last report of a dead host gives the definition for the restart")
    mutating func lastReport() throws {
        run()
        try reportDrift("live")
        loseHost()
        #expect(Array(pool.record.definitions.values) == ["live"])
        #expect(pool.startOrder("db")?.cause == .hostLost)
    }

    @Test(
        "what another host has seen outranks the last report of a silent manager, until that one goes on",
        arguments: [(UInt64(7), "seen"), (8, "own")]
    )
    mutating func testVM(beat: UInt64, recorded: String) throws {
        run()
        try reportDrift("seen")
        var seen = pool.reports[1]?.hypervisor
        seen?.drifts[0].ownersBeat = 7
        pool.reports[2]?.hypervisor = seen
        try reportDrift("own")
        pool.reports[1]?.beat = beat
        loseHost()
        #expect(
            Array(pool.record.definitions.values) == [recorded]
                && pool.record.vm("db")?.preconditions.holds == []
        )
    }

    @Test("the next member with a working manager watches a host, also after that host has failed")
    func wards() {
        var liveset = LivesetSnapshot(hosts: ["a", "b", "", "d", "e"], own: 1, boot: "boot")
        (liveset.members, liveset.storageLive) = ([0: 1, 1: 1, 3: 1, 4: 1], [0, 1, 3, 4])
        #expect(liveset.wards(among: [0, 1, 3, 4], late: []) == [0])
        #expect(liveset.wards(among: [1, 3, 4], late: []) == [])
        #expect(liveset.wards(among: [0, 1, 3, 4], late: [0]) == [0, 4])
        liveset.members[4] = nil
        #expect(liveset.wards(among: [0, 1, 3, 4], late: [0]) == [0, 4, 3])
    }

    @Test("a VM does not migrate to a host that lacks its processor, but is restarted there")
    mutating func unreceivable() {
        run()
        for host in [0, 2] {
            pool.reports[host]?.hypervisor?.inspection.unreceivable = [
                "u1": .otherProcessor(error: "lacks aes")
            ]
        }
        let answer = pool.ask(MaintenanceRequest(host: 1, isOn: true), with: &decider)
        #expect(answer?.isAccepted == false && answer?.text.contains("lacks aes") == true)
        loseHost()
        #expect(pool.startOrder("db")?.cause == .hostLost)
    }

    @Test("a guest without the flag ht does not migrate to QEMU 10", arguments: [7, 10])
    mutating func newerEmulator(major: Int) {
        run()
        var versions = HypervisorVersions()
        (versions.libvirt, versions.qemu) = ([11, 3, 0], [major, 0, 0])
        for host in [0, 2] { pool.reports[host]?.hypervisor?.inspection.versions = versions }
        pool.reports[1]?.hypervisor?.inspection.htFlags = ["u1": false]
        let answer = pool.ask(MaintenanceRequest(host: 1, isOn: true), with: &decider)
        #expect(answer?.text.contains("several cores") == (major == 10))
    }

    @Test("a definition that cannot be stored keeps the VM down until the operator decides")
    mutating func doubt() throws {
        run()
        try reportDrift(String(repeating: "x", count: 800_000))
        loseHost()
        pool.ask(.start(name: "db", host: nil), with: &decider)
        answer()
        #expect(pool.status("db")?.reason.code == "held")
        pool.ask(.start(name: "db", host: nil, overrides: StartOverrides(trustsRecord: true)), with: &decider)
        answer()
        #expect(pool.place("db") != nil)
    }

    @Test(
        "the restart after a host's loss knows since when no manager watched, and forgets it once the VM runs"
    )
    mutating func unwatched() {
        run()
        pool.reports[1]?.beatWallSeconds = -5
        loseHost()
        #expect(pool.record.vm("db")?.storage.history?.unwatched?.lowerBound == -5)
        run()
        #expect(
            pool.startOrder("db")?.isRunning == true
                && pool.record.vm("db")?.storage.history?.unwatched == nil
        )
    }

    @Test(
        "a VM is not started beside an unmanaged guest on its disk, or over a managed save",
        arguments: [false, true]
    )
    mutating func heldBack(isSaved: Bool) {
        if isSaved {
            pool.reports[2]?.hypervisor?.inspection.saved = ["u1"]
        } else {
            let guest = UnmanagedGuest(name: "old", uuid: "u2", disks: ["/disk": .write])
            pool.reports[2]?.hypervisor?.inspection.unmanaged = [guest]
        }
        answer()
        #expect(pool.place("db") == nil && pool.message("db").contains("on lab3"))
        pool.reports[2]?.hypervisor?.inspection = Inspection()
        answer()
        #expect(pool.place("db") == 1)
    }

    @Test("the first report of a run says which file the VM writes")
    mutating func diskHomes() throws {
        run()
        var homes = DiskHomes(host: 1, order: try #require(pool.startOrder("db")).orderID.number)
        for inode: UInt64 in [7, 8] {
            homes.files["/disk"] = DiskHomes.File(inode: inode, localDevice: "8:1")
            pool.reports[1]?.hypervisor?.inspection.homes = ["u1": homes]
            pool.decide(&decider)
        }
        #expect(pool.record.vm("db")?.storage.homes?.files["/disk"]?.inode == 7)
        let answer = pool.ask(.move(name: "db", host: 2), with: &decider)
        #expect(answer?.text.hasSuffix("is not on a shared file system") == true)
    }

    @Test("an import refuses a VM whose name another VM has")
    mutating func namesake() {
        let backup = PoolBackup(
            settings: nil,
            vms: [Self.request("db", uuid: "u2")],
            hosts: nil
        )
        let answer = pool.ask(backup, with: &decider)
        #expect(answer?.text.hasPrefix("another VM is called 'db'") == true)
    }

    @Test(
        "a shutdown cancels arrivals, and the boot ends it but not an operator's maintenance",
        arguments: [false, true]
    )
    mutating func shutdown(isResting: Bool) {
        run()
        pool.ask(.move(name: "db", host: 2), with: &decider)
        var request = MaintenanceRequest(host: 2, isOn: true)
        if isResting { pool.ask(request, with: &decider) }
        request.endingBoot = "boot-2"
        pool.ask(request, with: &decider)
        #expect(pool.record.vm("db")?.startOrders.last?.arrival?.cancellation == .destinationShutsDown)
        pool.reports[2]?.boot = "next"
        pool.decide(&decider)
        #expect(
            pool.record.isInMaintenance(2) == isResting && pool.record.maintenance(of: 2)?.endingBoot == nil
        )
    }

    @Test("a check awaits the copies of firmware state that no host has reported yet")
    mutating func firstCopies() {
        run()
        pool.ask(PoolSettingsChange(["guest-state-directory": "/copies"]), with: &decider)
        #expect(ReportBuilder(pool.view).check(nil).awaitsCopies)
        pool.reports[1]?.hypervisor?.inspection.firmware["/vars"] = 5
        #expect(ReportBuilder(pool.view).check(nil).obstacles["lab1"]?.contains("mounts /copies") == true)
        for host in [0, 2] { pool.reports[host]?.hypervisor?.inspection.firmware["/vars"] = 5 }
        #expect(!ReportBuilder(pool.view).check(nil).awaitsCopies)
    }

    @Test("only a host with the newest firmware state gets the VM")
    mutating func firmware() {
        run()
        pool.reports[0]?.hypervisor?.inspection.firmware["/vars"] = 4
        pool.reports[1]?.hypervisor?.inspection.firmware["/vars"] = 5
        loseHost()
        pool.ask(.start(name: "db", host: nil, overrides: StartOverrides(trustsRecord: true)), with: &decider)
        answer()
        #expect(pool.place("db") == nil)
        pool.reports[2]?.hypervisor?.inspection.firmware["/vars"] = 5
        pool.decide(&decider)
        #expect(pool.place("db") == 2)
    }
}
