import DaemonAPI
import FailoverPlanner
import Health
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Who is to blame, and what is promised")
struct AccountTests {
    private var pool = PoolFixture(hostCount: 5)
    private var decider = RestartDecider()

    init() {
        pool.register("db", host: 1, with: &decider)
        settle()
    }

    private mutating func settle(seconds: Double = 1) {
        for _ in 0..<3 {
            pool.decide(&decider)
            pool.obey()
        }
        for host in pool.liveset.members.keys { pool.check(on: host) }
        pool.seconds += seconds
    }

    /// The host of `db` falls silent now, and is certified 15 s later.
    private mutating func kill(_ change: (inout LossReport) -> Void = { _ in }) throws {
        var loss = LossReport()
        loss.index = try #require(pool.place("db"))
        pool.remove(loss.index)
        pool.certify(loss.index)
        (loss.number, loss.removedIn, loss.lastSignAtNanoseconds) = (
            1, pool.liveset.epoch, Int64(pool.seconds * 1e9)
        )
        loss.lastHeardAtNanoseconds = loss.lastSignAtNanoseconds
        pool.seconds += 15
        (loss.noticedAtNanoseconds, loss.certifiedAtNanoseconds) = (
            Int64(pool.seconds * 1e9), Int64(pool.seconds * 1e9)
        )
        change(&loss)
        pool.liveset.losses.append(loss)
        settle()
    }

    private mutating func changeFacts(of host: Int, _ change: (inout HostFacts) -> Void) {
        var facts = HostFacts(daemonError: "")
        facts.phase = .member
        change(&facts)
        pool.reports[host]?.facts = facts
    }

    private var codes: [Condition.Code] { ReportBuilder(pool.view).vmConditions.map(\.code) }

    @Test("a VM under which three hosts die is held, until the operator starts it")
    mutating func held() throws {
        pool.reports[0]?.totalMiB = 200
        for _ in 0..<3 { try kill() }
        #expect(pool.place("db") == nil && codes == [.vmHalted])
        #expect(pool.record.history.failures.map(\.cause) == [.silent, .silent, .silent])
        pool.ask(StartRequest(name: "db"), with: &decider)
        settle()
        #expect(pool.place("db") != nil && codes.isEmpty)
    }

    @Test("a death counts also if the host's reboot proves it before the next view")
    mutating func quickReboot() throws {
        pool.record.update("db") { $0.health.suspicion = .init(hosts: ["lab4", "lab5"], seconds: 0) }
        pool.certify(try #require(pool.place("db")))
        pool.liveset.certificates[0].clause = .newBoot
        // The master first waits for the report of the new boot.
        settle(seconds: 30)
        settle()
        #expect(pool.place("db") == nil && codes == [.vmHalted])
    }

    @Test("deaths that have a cause, or come late, do not count against a VM", arguments: [true, false])
    mutating func innocent(hasCause: Bool) throws {
        pool.reports[0]?.totalMiB = 200
        for _ in 0..<3 {
            try kill { $0.removal = hasCause ? .partitioned : .silent }
            pool.seconds += hasCause ? 0 : 200
        }
        #expect(pool.place("db") != nil)
    }

    @Test("a suspect is shown, and cleared when it has run for long enough")
    mutating func cleared() throws {
        pool.reports[0]?.totalMiB = 200
        for _ in 0..<2 { try kill() }
        #expect(codes == [.vmSuspect])
        let (host, later) = (try #require(pool.place("db")), Int64(pool.seconds) + 200)
        pool.reports[host]?.beatWallSeconds = later
        settle()
        #expect(codes.isEmpty)
    }

    @Test(
        "a stop before the host's certificate ends the outage, unless it is taken back",
        arguments: [false, true]
    )
    mutating func stopDuringFailover(isTakenBack: Bool) throws {
        let host = try #require(pool.place("db"))
        pool.remove(host)
        pool.seconds += 20
        pool.ask(StopRequest(name: "db", isForced: false), with: &decider)
        if isTakenBack { pool.ask(StartRequest(name: "db"), with: &decider) }
        pool.certify(host)
        for _ in 0..<2 { settle(seconds: 5) }
        let outages = pool.record.history.outages
        #expect(outages.map(\.cause) == [.hostFailed] && outages.first?.ended != nil)
        #expect(outages.first?.nextHost == pool.place("db").map { "lab\($0 + 1)" })
        #expect((pool.place("db") != nil) == isTakenBack)
    }

    @Test("a stall that a new manager reports again is listed once")
    mutating func repeatedStall() throws {
        let (uuid, order) = (try #require(pool.record.vm("db")).uuid, try #require(pool.startOrder("db")))
        pool.reports[1]?.hypervisor = HypervisorReport()
        pool.reports[1]?.hypervisor?.stalls = [Int64(100), 200, 101].enumerated().map { index, at in
            GuestStall(
                number: Int64(index + 1),
                uuid: uuid,
                orderID: order.orderID,
                cause: .isolated,
                began: TimeRange(at, at + 3),
                ended: TimeRange(at + 20, at + 23)
            )
        }
        settle()
        #expect(pool.record.history.outages.map(\.began.earliest) == [100, 200])
    }

    @Test("suspects start after the other VMs, and one by one")
    mutating func suspects() throws {
        for name in ["a", "z"] { pool.register(name, order: 1, host: 1, with: &decider) }
        settle()
        for name in ["db", "a"] {
            pool.record.update(name) { $0.health.suspicion = .init(hosts: ["lab5"], seconds: 0) }
        }
        try kill()
        #expect(
            pool.record.history.entries.filter { $0.kind == .ordered }.suffix(2).map(\.vm) == ["z", "db"]
        )
        #expect(pool.place("a") == nil)
        pool.seconds += 20
        settle()
        #expect(pool.place("a") != nil)
    }

    @Test("a VM leaves the host on which it has crashed three times")
    mutating func keepsDying() {
        for count in 1...3 {
            pool.end("db")
            settle(seconds: 600)
            #expect((pool.place("db") == 1) == (count < 3) && pool.place("db") != nil)
        }
    }

    @Test("a pulled storage cable is the cause, and the outage begins with it")
    mutating func storageCable() throws {
        let pulledAt = Int64(pool.seconds)
        pool.seconds += 100
        try kill { ($0.fence, $0.storageLostAtNanoseconds) = (.guestDiskLost, pulledAt * 1_000_000_000) }
        #expect(pool.record.history.failures.map(\.cause) == [.guestDiskLost])
        #expect(pool.record.history.outages.map(\.began) == [TimeRange(pulledAt - 1, pulledAt + 2)])
    }

    @Test("the last report of a host without the statefile is not current")
    mutating func oldReport() {
        pool.liveset.storageLive.remove(1)
        #expect(codes == [.vmsUnknown] && ReportBuilder(pool.view).list().vms.map(\.state) == [.unknown])
    }

    @Test("a start delay is no alarm")
    mutating func startDelay() {
        pool.register("first", delay: 300, with: &decider)
        settle()
        pool.register("second", order: 1, with: &decider)
        settle()
        #expect(codes == [.vmQueued] && Condition.Code.vmQueued.kind.alert == nil)
    }

    @Test(
        "nothing is promised for a host that serves storage",
        arguments: [StorageServerName.statefile, "tcp:lab3:10809"]
    )
    mutating func servedStorage(place: String) throws {
        pool.record.update("db") { $0.needs?.storages = ["tcp:lab3:10809"] }
        changeFacts(of: 0) { $0.servedBy = [2: [place]] }
        let reports = ReportBuilder(pool.view)
        #expect(reports.list().unprotectedNames == ["db"] && !reports.vmConditions.isProtected)
        #expect(reports.loss(of: [2])?.losses.map(\.vm) == ["db"])
        #expect(reports.loss(of: [1])?.restarts.map(\.vm) == ["db"])
        #expect(try PoolQuestion(reports.presentPool().pool).answer(failures: 1).maxFailures == 0)
        let answer = pool.ask(MaintenanceRequest(host: 2, isOn: true), with: &decider)
        #expect(answer?.text.hasPrefix("lab3 serves") == true)
    }

    @Test("a host has not checked the VMs until it knows who serves their disks")
    mutating func serversUnknown() {
        #expect(!ReportBuilder(pool.view).check(nil).unanswered.contains("lab2"))
        changeFacts(of: 1) { $0.awaitsServers = true }
        #expect(ReportBuilder(pool.view).check(nil).unanswered.contains("lab2"))
    }

    @Test("storage with a second server, or with an address that moves, does not die with a host")
    mutating func servingHosts() {
        changeFacts(of: 2) { $0.addresses = ["10.0.0.3"] }
        let servers = ["10.0.0.3", "10.0.0.9"].map { StorageServerName(name: $0, isOwn: false) }
        #expect(ServingHosts(pool.reports, own: 0, floating: nil).host(of: [servers[0]]) == 2)
        #expect(ServingHosts(pool.reports, own: 0, floating: nil).host(of: servers) == nil)
        #expect(ServingHosts(pool.reports, own: 0, floating: "10.0.0.3").host(of: [servers[0]]) == nil)
    }

    @Test("a rack with most of the hosts is named")
    func largeRack() throws {
        var saved = ReportBuilder(pool.view).presentPool().pool
        for row in 0..<5 { saved.hosts[row].rack = row < 3 ? "a" : "b" }
        #expect(try PoolQuestion(saved).answer(failures: 0).largeRacks == ["a"])
    }

    @Test("a migration needs memory that is really free")
    mutating func freeMemory() {
        pool.record.update("db") { $0.needs?.memoryMiB = 100 }
        changeFacts(of: 2) { $0.availableMiB = 50 }
        var request = MigrateRequest(name: "db", source: "lab2")
        request.host = 2
        let answer = pool.ask(request, with: &decider)
        #expect(answer?.text.contains("50 MiB that are really free") == true)
    }

    @Test("a change shows the old value")
    mutating func oldValue() {
        pool.ask(VMSettingsChange(name: "db", settings: ["order": "3"]), with: &decider)
        #expect(pool.record.history.entries.last?.text == "test asked: set order=3 (was 0)")
    }
}
