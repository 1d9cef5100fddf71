import CephAccess
import Hypervisors
import ManagerAPI
import PoolModel
import Testing

@Suite("A host's view of RBD disks")
struct RBDTests {
    private var state = RBDState()
    private var now = MonotonicInstant(nanoseconds: 0)
    private var run = RBDState.Run(pid: 10, disks: ["rbd:///rbd/a"])

    private static func disks(_ devices: String, pool: XMLTree? = nil) throws -> [RBDDisk] {
        let head = "<name>a</name><uuid>\(String(repeating: "1", count: 32))</uuid><memory>1</memory>"
        return try DomainXML("<domain>\(head)<devices>\(devices)</devices></domain>").rbdDisks { _ in pool }
    }

    init() throws {
        let disks = try RBDTests.disks(
            "<disk><source protocol='rbd' name='rbd/a'/><target dev='vda'/></disk>"
        )
        state.track("a", disks: disks, isDesiredOn: true)
        _ = state.update(["a": run])
    }

    /// The next look, 10 s later; the watchers on this host begin with `own`.
    private mutating func look(
        _ watchers: [String] = [],
        error: CephError? = nil,
        blocklisted: Set<String> = [],
        failed: [String] = []
    ) throws -> Guest {
        now = now + .seconds(10)
        let due = state.look(at: try #require(state.vms["a"]?.disks), now: now)
        var answer = RBDInspection.Answer(findings: [RBDInspection.Finding(error: error, watchers: watchers)])
        (answer.local, answer.blocklisted) = (Set(watchers.filter { $0.hasPrefix("own") }), blocklisted)
        _ = state.update(["a": run])
        state.apply(answer, of: due, failedTargets: ["a": failed], now: now)
        var guest = Guest(
            name: "a",
            state: .running,
            memoryMiB: 1,
            orderID: nil,
            incarnation: .none,
            detail: ""
        )
        guest.uuid = "a"
        state.describe(&guest)
        return guest
    }

    @Test func networkDisksAndVolumesNameTheirImagesAndAccounts() throws {
        let login =
            "<host name='m' port='3300'/><host name='fd::1'/><auth username='u'><secret usage='s'/></auth>"
        let disks = try RBDTests.disks(
            """
            <disk><source protocol='rbd' name='p/n/a'>\(login)</source>
              <backingStore><source protocol='rbd' name='p/base'/></backingStore></disk>
            <disk><source pool='ceph' volume='b'/><shareable/></disk>
            <disk device='cdrom'><source protocol='rbd' name='p/iso'/></disk>
            <disk><source protocol='nbd' name='p/c'/></disk>
            """,
            pool: XMLTree(parsing: "<pool type='rbd'><source><name>q</name>\(login)</source></pool>")
        )
        try #require(disks.map(\.image.description) == ["p/n/a", "p/base", "q/b"])
        #expect(disks.map(\.isExclusive) == [true, false, false] && disks[0].account == disks[2].account)
        #expect(disks[0].account.monitors == ["m:3300", "[fd::1]"] && disks[0].account.secret == "ceph s")
    }

    @Test mutating func onlyTheOneNewLocalWatcherIsTheEmulator() throws {
        state.predecessors["a"] = ["own-old"]
        let guests = [
            try look(["own-1", "own-2"]), try look(["own-old", "own-1", "peer"]), try look(["own-2"]),
        ]
        #expect(guests.map { $0.cephClients?.first?.addresses } == [nil, ["own-1"], ["own-1"]])
    }

    @Test mutating func aBanHoldsForOneEmulatorAndNotForTheNext() throws {
        var guests = [try look(["own-1"]), try look(blocklisted: ["own-1"]), try look(["own-1"])]
        run.pid = 11
        guests.append(try look(["own-1"], blocklisted: ["own-1"]))
        #expect(
            guests.map { $0.writeBan != nil } == [false, true, true, false] && guests[3].cephClients == nil
        )
    }

    @Test(arguments: [("vda", true, true), ("vdb", true, false), ("vda", false, false)])
    mutating func lastingErrorsOnAReadableImageAreABan(target: String, isReadable: Bool, isBan: Bool) throws {
        let guests = try (0..<3).map { _ in try look(error: isReadable ? nil : .timeout, failed: [target]) }
        #expect(guests.map { $0.writeBan != nil } == [false, false, isBan])
    }

    @Test(arguments: [CephError.Kind.unreachable, .blocklisted, .login, .noProgram])
    mutating func everyErrorIsAnObstacleButAWrongKeyIsNoLoss(kind: CephError.Kind) throws {
        let first = try look(error: CephError(kind, "no"))
        let guest = try look(error: CephError(kind, "no"))
        #expect(first.lostDisk == nil)
        #expect(state.obstacles == ["a": .rbdFailed(image: "rbd/a", error: "no")])
        #expect((guest.lostDisk == "rbd/a") == (kind == .unreachable || kind == .blocklisted))
        let later = try look()
        #expect(later.lostDisk == nil && state.obstacles.isEmpty)
    }

    @Test(arguments: ["no quorum", "osd.1 is down", "not recovered", "ok-to-stop"])
    func cephNeedsAHostUntilItHasRecovered(reason: String) {
        var answer = CephStopQuestion.Answer()
        answer.monitors = (0..<3).map { CephStopQuestion.Daemon("mon.\($0)", isLocal: $0 == 0, isUp: true) }
        answer.osds = (0..<3).map { CephStopQuestion.Daemon("osd.\($0)", isLocal: $0 == 0, isUp: true) }
        answer.groupStates = ["active+clean+scrubbing", "active+remapped+backfilling"]
        #expect(answer.obstacle == nil && answer.localDaemons == ["osd.0", "mon.0"])
        switch reason {
        case "no quorum": answer.monitors[1].isUp = false
        case "osd.1 is down": answer.osds[1].isUp = false
        case "not recovered": answer.groupStates.append("active+recovering+degraded")
        default: answer.isRefused = true
        }
        #expect(answer.obstacle?.contains(reason) == true)
    }
}
