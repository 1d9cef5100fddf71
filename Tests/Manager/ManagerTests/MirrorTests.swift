import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore
@testable import StorageAccess

@Suite("What the pool makes of the two sides of a mirror")
struct MirrorTests {
    private var pool = PoolFixture(hostCount: 3)
    private var decider = RestartDecider()
    private let path = "/dev/drbd123456"

    private var status: MirrorStatus {
        get throws {
            MirrorStatus(
                try #require(pool.record.mirror(path)),
                reports: pool.reports,
                hosts: ["lab1", "lab2", "lab3"]
            )
        }
    }

    init() throws {
        var copy = DiskMove.Copy(device: "vda", from: "/local/db", to: path)
        copy.bytes = 1 << 20
        let layout = DiskMirror.Layout(partner: "lab2", volumeGroup: "vg0", network: nil)
        pool.record.setMirror(path, DiskMirror(copy, vm: "db", origin: "lab1", layout: layout, port: 214))
        for host in 0..<2 {
            try report(host, "Connected ro:Secondary/Secondary ds:UpToDate/UpToDate C r-----")
        }
        pool.reports[0]?.hypervisor?.mirrors?[path]?.finished = .creating
        pool.decide(&decider)
    }

    /// `line` is as Linux 6.1 prints it in /proc/drbd.
    private mutating func report(_ host: Int, _ line: String, _ claim: MirrorClaim = .shared) throws {
        var (side, report) = (MirrorSide(claim: claim), HypervisorReport())
        side.device = try #require(
            DRBD.status(in: "version: 8.4.11 (api:1/proto:86-101)\n\n123456: cs:" + line)[path]?.device
        )
        report.mirrors = [path: side]
        pool.reports[host]?.hypervisor = report
    }

    @Test("a new mirror is not ready on its first connection, also after a restart of the manager")
    mutating func firstConnection() throws {
        pool.record.updateMirror(path) { $0.stage = .creating }
        pool.reports[0]?.hypervisor?.mirrors?[path]?.finished = nil
        pool.decide(&decider)
        let mirror = try status.mirror
        var side = try #require(status.sides["lab1"])
        let rule = MirrorRule(mirror, on: "lab1", own: side, peer: side)
        #expect(mirror.stage == .creating)
        #expect(side.actions(for: mirror, on: "lab1", rule, guest: nil) == [.skipFirstSync])
    }

    @Test("a mirror between different sector sizes never becomes ready")
    mutating func sectors() throws {
        pool.record.updateMirror(path) { $0.stage = .creating }
        for (host, bytes) in [512, 4096].enumerated() {
            pool.reports[host]?.hypervisor?.mirrors?[path]?.device.sectorBytes = bytes
        }
        pool.decide(&decider)
        #expect(try status.mirror.stage == .creating)
        #expect(try pool.transaction.refusal(ofStage: status.mirror)?.contains("lab2 of 4096") == true)
        pool.reports[0]?.hypervisor?.mirrors?[path]?.device.sectorBytes = 4096
        pool.decide(&decider)
        #expect(try status.mirror.stage == .ready && status.mirror.sectorBytes == 4096)
    }

    @Test("a device that is held open is a warning, and forbids no start")
    mutating func heldOpen() throws {
        pool.reports[1]?.hypervisor?.mirrors?[path]?.partialFailure = .heldOpen
        #expect(try status.warning(on: "lab2")?.details["fault"] == "heldOpen")
        #expect(try status.obstacle(on: "lab2") == nil)
    }

    /// What a primary in sync makes of 30 s, in which `line` gives its counters for each second.
    private func progress(_ line: (Int) -> String) throws -> MirrorProgress {
        var progress = MirrorProgress()
        for second in 0..<30 {
            let text =
                "123456: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----\n  " + line(second)
            let (device, counters) = try #require(DRBD.status(in: text)[path])
            progress.observe(
                counters,
                of: device,
                now: MonotonicInstant(nanoseconds: 0) + .seconds(Double(second))
            )
        }
        return progress
    }

    @Test("a disk or a peer hangs only if it completes nothing [MIRROR-11]")
    func hangs() throws {
        func hung(_ line: (Int) -> String) throws -> [Bool] {
            try [progress(line).isDiskHung, progress(line).isPeerHung]
        }
        #expect(try hung { _ in "ns:8 dw:8 lo:0 pe:0" } == [false, false])
        #expect(try hung { "ns:\($0) dw:\($0) lo:16 pe:16" } == [false, false])
        #expect(try hung { "ns:\($0 / 5) dw:\($0 / 15) lo:1 pe:0" } == [false, false])
        #expect(try hung { "ns:\($0 / 5) dw:\($0) lo:0 pe:1" } == [false, false])
        #expect(try hung { "ns:\($0) dw:8 lo:\($0) pe:0" } == [true, false])
        #expect(try hung { "ns:\($0) dw:\($0) lo:0 pe:\($0)" } == [false, true])
        #expect(try hung { _ in "ns:8 dw:8 lo:1 pe:1" } == [false, false])
    }

    @Test("only its two hosts can start the VM")
    func pair() throws {
        #expect(try status.state == .current && status.obstacle(on: "lab2") == nil)
        #expect(try status.obstacle(on: "lab3")?.details["fault"] == "noCopy")
    }

    @Test(
        "a copy that calls itself up to date is refused unless its peer has no claim",
        arguments: [MirrorClaim.shared, .sole, .unknown]
    )
    mutating func cutOff(claim: MirrorClaim) throws {
        try report(0, "StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----", claim)
        try report(1, "WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown C r-----")
        #expect(try status.sides["lab1"]?.device.isFrozen == true && status.state == .degraded)
        #expect(try (status.obstacle(on: "lab2") == nil) == (claim == .shared))
    }

    @Test("half a resync shows its progress, and cannot be chosen or grown")
    mutating func resync() throws {
        try report(0, "SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----", .sole)
        try report(
            1,
            "SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----\n\t[>....] sync'ed:  7.2% (9/10)K"
        )
        #expect(try status.words == "7 % done" && status.soleHost == "lab1")
        let choice = pool.ask(
            ChooseCopyRequest([path: .init(id: 1, host: "lab2", discardsOther: false)]),
            with: &decider
        )
        #expect(choice?.text == "nothing was changed: lab2 has an incomplete copy of vda")
        let growth = pool.ask(GrowMirrorRequest(path: path, bytes: 2 << 20), with: &decider)
        #expect(growth?.isAccepted == false)
    }

    @Test("from each peer, the mirror of the VM that restarts first is resynced first")
    mutating func resyncOrder() throws {
        let mirror = try status.mirror
        let ranks: [(String, RestartPriority, Int)] = [
            ("lab2", .bestEffort, 0), ("lab2", .restart, 2), ("lab2", .restart, 1), ("lab2", .restart, 1),
            ("lab3", .bestEffort, 0),
        ]
        let targets = ranks.enumerated().map { index, rank in
            var (own, vm) = (mirror, VMEntry(name: "vm\(index)", memoryMiB: 1, definitionHash: "a"))
            (own.path, own.layout.partner, vm.spec.priority, vm.spec.order) = (
                "\(index)", rank.0, rank.1, rank.2
            )
            return (own, Optional(vm))
        }
        #expect(MirrorController.waitingResyncs([(mirror, nil)] + targets) == [path, "0", "1", "3"])
        try report(0, "PausedSyncS ro:Primary/Secondary ds:UpToDate/Inconsistent C r-p---", .sole)
        try report(1, "PausedSyncT ro:Secondary/Primary ds:Inconsistent/UpToDate C r--u--")
        #expect(try status.words == "it waits for the resync of another mirror")
    }

    @Test("the estimate follows the recent pace, and begins anew with each resync")
    func remainingTime() {
        var time = RemainingTime()
        func minutes(_ percent: Int?, second: Double) -> Int? {
            time.minutes(at: percent, now: MonotonicInstant(nanoseconds: 0) + .seconds(second))
        }
        #expect([minutes(0, second: 0), minutes(1, second: 30), minutes(1, second: 50)] == [nil, 50, 50])
        #expect((2...6).map { minutes($0, second: 60 + Double($0)) }.last == 12)
        #expect(minutes(7, second: 67) == 2)
        #expect(
            [minutes(3, second: 70), minutes(nil, second: 71), minutes(9, second: 500)] == [nil, nil, nil]
        )
    }

    @Test("a choice overrules the other claim until both hosts have followed it [MIRROR-7]")
    mutating func choice() throws {
        try report(0, "Unconfigured", .sole)
        try report(1, "WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown C r-----")
        let choice = ChooseCopyRequest([path: .init(id: 1, host: "lab2", discardsOther: false)])
        #expect(pool.ask(choice, with: &decider)?.text.contains("has not opened it yet") == true)
        pool.reports[0]?.hypervisor?.mirrors?[path]?.failure = "I/O error"
        _ = pool.ask(choice, with: &decider)
        for host in [1, 0] {
            #expect(try status.soleHost == "lab2")
            pool.reports[host]?.hypervisor?.mirrors?[path]?.choice = 1
            pool.decide(&decider)
        }
        #expect(try status.mirror.choice == nil)
    }

    @Test(
        "the current copy of a host outside the pool is given up only if it is silent",
        arguments: [false, true]
    )
    mutating func choiceAgainstAbsentHost(isSilent: Bool) throws {
        try report(1, "StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown   r-----", .sole)
        try report(0, "WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown C r-----")
        pool.remove(1)
        pool.silent = isSilent ? [1] : []
        let choice = ChooseCopyRequest([path: .init(id: 1, host: "lab1", discardsOther: false)])
        #expect(pool.ask(choice, with: &decider)?.isAccepted == isSilent)
    }

    @Test(
        "a copy that was attached anew connects only when its peer has admitted that state of it [MIRROR-8]",
        arguments: [nil, "former", "present"]
    )
    mutating func admission(token: String?) throws {
        try report(0, "WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----")
        try report(1, "StandAlone ro:Secondary/Unknown ds:Consistent/DUnknown   r-----")
        let mirror = try status.mirror
        var (frozen, new) = (try #require(status.sides["lab1"]), try #require(status.sides["lab2"]))
        (frozen.admitted, new.diskToken) = (token, "present")
        #expect(!MirrorRule(mirror, on: "lab1", own: frozen, peer: new).admitsPeer)
        let actions = MirrorRule(mirror, on: "lab2", own: new, peer: frozen).actions
        #expect(actions == (token == "present" ? [.connect] : []))
        new.update(MirrorDevice(), at: nil)
        #expect(!MirrorRule(mirror, on: "lab2", own: new, peer: frozen).isAdmitted)
    }

    @Test("a rebooted host that has lost its claim lets a frozen primary go on [MIRROR-3]")
    mutating func lostClaim() throws {
        try report(0, "WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----")
        try report(1, "StandAlone ro:Secondary/Unknown ds:Consistent/DUnknown   r-----", .unknown)
        let (status, own) = (try status, try #require(status.sides["lab2"]))
        #expect(
            MirrorRule(status.mirror, on: "lab2", own: own, peer: status.sides["lab1"]).nextClaim == .shared
        )
    }

    @Test(
        "after a rotation each link gets its secret, and is cut only if no guest depends on it [MIRROR-9]",
        arguments: [
            ("Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----", true),
            ("Connected ro:Primary/Primary ds:UpToDate/UpToDate C r-----", false),
            ("Connected ro:Secondary/Primary ds:UpToDate/Diskless C r-----", false),
            ("SyncTarget ro:Primary/Secondary ds:Inconsistent/UpToDate C r-----", false),
        ]
    )
    mutating func rotation(line: String, isCut: Bool) throws {
        try report(0, line)
        var (mirror, side) = (try status.mirror, try #require(status.sides["lab1"]))
        mirror.stage = .ready
        let rule = MirrorRule(mirror, on: "lab1", own: side, peer: side, use: .run)
        side.device.formerKey = .secret
        #expect(side.actions(for: mirror, on: "lab1", rule, guest: nil).last == .renewSecret)
        side.device.formerKey = .connection
        #expect(side.actions(for: mirror, on: "lab1", rule, guest: nil).contains(.connect) == isCut)
    }

    @Test("a host that loses its disk during a growth has to extend the next one too [MIRROR-10]")
    mutating func growthWithLostDisk() throws {
        try report(0, "Connected ro:Secondary/Primary ds:Diskless/UpToDate C r-----")
        var (mirror, side) = (try status.mirror, try #require(status.sides["lab1"]))
        mirror.stage = .extending(bytes: 2 << 20)
        side.finished = mirror.stage
        let rule = MirrorRule(mirror, on: "lab1", own: side, peer: side)
        #expect(side.actions(for: mirror, on: "lab1", rule, guest: nil).last == .extend(bytes: 2 << 20))
    }

    @Test("the size of an old export follows the devices")
    mutating func grownSinceExport() {
        pool.reports[0]?.hypervisor?.mirrors?[path]?.device.bytes = 4 << 20
        pool.decide(&decider)
        #expect(pool.record.mirror(path)?.bytes == 4 << 20)
    }

    @Test("an import brings the mirrors of an export")
    mutating func backup() {
        let backup = PoolBackup(pool.record)
        pool.record.mirrors = nil
        _ = pool.ask(backup, with: &decider)
        #expect(pool.record.mirror(path)?.port == 214)
    }
}
