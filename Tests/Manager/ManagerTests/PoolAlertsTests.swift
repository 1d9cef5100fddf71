import DaemonAPI
import FailoverPlanner
import FoundationEssentials
import Health
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Alerts of the pool")
struct PoolAlertsTests {
    /// lab1's view of a pool of three with a protected VM on lab2.
    private final class Watch {
        var fixture = PoolFixture()
        var decider = RestartDecider()
        var status = StatusReport()
        var outlook: PoolOutlook?
        private var alerts = AlertDecider(host: "lab1", inherited: nil)
        private var seconds: Int64 = 100
        var standing: [EventKind]? { alerts.problems?.compactMap { EventKind(rawValue: $0.kind) } }
        var problemCount: Int? { alerts.problems?.count }
        var conditions: [Condition] { alerts.conditions ?? [] }

        init() {
            fixture.register("db", host: 1, with: &decider)
            fixture.obey()
            fixture.decide(&decider)
            for host in 0..<3 { fixture.check(on: host) }
            (status.host, status.master, status.statefile.isLive) = ("lab1", "lab1", true)
            status.phase = .member
            status.poolState = .active
            status.fencing.isArmed = true
            status.lease.ground = .storage
            status.hosts = fixture.liveset.hosts.enumerated().map { row, name in
                var host = HostReport()
                (host.name, host.isOwn, host.standing, host.phase) = (name, row == 0, .member, .member)
                host.index = row
                (host.isHeard, host.isStorageLive, host.incarnation.number) = (true, true, 1)
                return host
            }
            _ = look()
        }

        /// What is new after this many seconds.
        func look(after span: Int64 = 1, isDaemonMute: Bool = false) -> [PoolAlert] {
            seconds += span
            var core = ManagerState(
                host: 0,
                boot: "boot-0",
                content: .blank,
                budget: RecordBudget(bytes: 1 << 18)
            )
            core.learn(fixture.liveset)
            let now = MonotonicInstant(nanoseconds: seconds * 1_000_000_000)
            let areas = (0..<3).map { row in
                let report = fixture.reports[row] ?? PoolFixture.report(row)
                return AreaContent.payload(sequence: 1, RecordPayload(report: report, master: fixture.record))
            }
            core.learn(AreaReading(number: core.beginReading(), areas: areas), now: now)
            var view = ManagerView(host: "lab1")
            (view.core, view.liveset, view.hosts) = (core, fixture.liveset, fixture.liveset.hosts)
            view.changeCount = Int(seconds)
            view.readAt = now
            var seen = ServiceSnapshot(view)
            seen.outlook = outlook
            seen.status = isDaemonMute ? nil : status
            seen.now = now
            return alerts.step(seen, liars: [], surveyed: [])
        }
    }

    @Test("a lost host is reported once, with what it ran; one that left in maintenance is not")
    func lostHost() {
        let watch = Watch()
        watch.fixture.remove(1)
        watch.fixture.certify(1)
        let found = watch.look()
        #expect(found.map(\.kind) == [.hostLost])
        #expect(found.first?.subject == "lab2" && found.first?.message.hasSuffix("it ran db") == true)
        #expect(watch.look().isEmpty)
        var left = watch.fixture.liveset.certificates[0]
        (left.index, left.host, left.clause) = (2, "lab3", .tombstone)
        watch.fixture.liveset.certificates.append(left)
        #expect(watch.look().isEmpty)
    }

    @Test(
        "a lost host stays a problem until it is a member again or in maintenance",
        arguments: [true, false]
    )
    func standingLoss(returns: Bool) {
        let watch = Watch()
        (watch.status.hosts[2].standing, watch.status.hosts[2].removedFor) = (.absent, .silent)
        #expect(watch.look().isEmpty && watch.look(after: 600).isEmpty && watch.standing == [.hostLost])
        if returns {
            watch.status.hosts[2].standing = .member
        } else {
            watch.fixture.record.maintenance = [Maintenance(host: 2, by: "ada", wallSeconds: 0)]
        }
        #expect(watch.look().isEmpty && watch.standing == [])
    }

    @Test("what happens while the daemon is slow to answer is reported once it does")
    func muteDaemon() {
        let watch = Watch()
        #expect(watch.look(isDaemonMute: true).isEmpty)
        watch.fixture.remove(1)
        watch.fixture.certify(1)
        #expect(watch.look(isDaemonMute: true).isEmpty)
        #expect(watch.look().map(\.kind) == [.hostLost])
    }

    @Test("a protected VM that is down for half a minute is reported with the reason, and when it is back")
    func downVM() {
        let watch = Watch()
        watch.fixture.remove(1)
        watch.fixture.certify(1)
        for host in [0, 2] { watch.fixture.reports[host]?.totalMiB = 10 }
        watch.fixture.decide(&watch.decider)
        _ = watch.look()
        #expect(watch.look(after: 20).isEmpty)
        let found = watch.look(after: 11)
        #expect(found.map(\.kind) == [.vmDown])
        #expect(found.first?.message.contains("needs 100 MiB") == true)
        #expect(watch.look().isEmpty && watch.standing == [.vmDown])
        watch.fixture.reports[2]?.totalMiB = 1000
        watch.fixture.decide(&watch.decider)
        watch.fixture.obey()
        watch.fixture.decide(&watch.decider)
        #expect(watch.look().map(\.kind) == [.vmBack] && watch.standing == [])
    }

    @Test("a VM that runs on two hosts is reported once, when it is not just being moved by hand")
    func twice() {
        let watch = Watch()
        watch.fixture.run("db", on: 2, by: nil)
        for _ in 0..<2 { watch.fixture.decide(&watch.decider) }
        #expect(watch.look().isEmpty)
        let found = watch.look(after: 6)
        #expect(found.map(\.kind) == [.vmTwice])
        #expect(found.first?.message.hasPrefix("db runs on lab2 and on lab3 at the same time") == true)
        #expect(watch.look(after: 60).isEmpty && watch.standing == [.vmTwice])
        watch.fixture.end("db")
        watch.fixture.decide(&watch.decider)
        #expect(watch.fixture.place("db") == 2)
        #expect(watch.look(after: 60).isEmpty && watch.standing == [])
    }

    @Test("a host that stopped itself is reported once, also when only its next incarnation can say so")
    func fencedHost() {
        let watch = Watch()
        watch.status.hosts[1].phase = .fenced
        (watch.status.hosts[1].lastFence, watch.status.hosts[1].fenceReason) = (
            .leaseExpired, "no lease for 4 s"
        )
        #expect(watch.look().map(\.message) == ["lab2 was cut off from its storage and from other hosts"])
        (watch.status.hosts[1].phase, watch.status.hosts[1].incarnation.number) = (.joining, 2)
        watch.status.hosts[1].selfFences = 1
        #expect(watch.look().isEmpty)
        (watch.status.hosts[2].incarnation.number, watch.status.hosts[2].selfFences) = (2, 1)
        #expect(watch.look().map(\.subject) == ["lab3"])
        #expect(watch.look().isEmpty)
    }

    @Test("storage loss is reported after a delay for a host that is heard, and once for the whole pool")
    func storage() {
        let watch = Watch()
        watch.status.hosts[1].isStorageLive = false
        #expect(watch.look().isEmpty)
        #expect(watch.look(after: 6).map(\.kind) == [.hostStorageLost])
        (watch.status.statefile.isLive, watch.status.lease.ground) = (false, .allLost)
        _ = watch.look()
        #expect(watch.look(after: 6).map(\.kind) == [.statefileLost] && watch.standing == [.statefileLost])
        (watch.status.statefile.isLive, watch.status.lease.ground) = (true, .storage)
        watch.status.hosts[1].isStorageLive = true
        _ = watch.look()
        #expect(watch.look(after: 6).map(\.kind) == [.statefileBack] && watch.standing == [])
        // A host that dies is silent on both paths.
        (watch.status.hosts[2].isStorageLive, watch.status.hosts[2].isHeard) = (false, false)
        _ = watch.look()
        #expect(watch.look(after: 60).isEmpty)
    }

    @Test(
        "each critical condition of another host is alerted once when it has lasted",
        arguments: Condition.Kind.all.filter { $0.severity == .critical }.map(\.code)
    )
    func critical(code: Condition.Code) throws {
        let (watch, condition) = (Watch(), Condition(code, .host("lab3")))
        let alert = try #require(code.kind.alert)
        var facts = HostFacts(watch.status, watchdogObstacles: [])
        facts.conditions = [condition]
        watch.fixture.reports[2]?.facts = facts
        let found = watch.look() + watch.look(after: 31) + watch.look(after: 600)
        #expect(watch.conditions.contains(condition) && !watch.conditions.isProtected)
        // `FenceAgentDecider` sends the event about a lie.
        #expect(found.map(\.kind) == (code == .fenceAgentLied ? [] : [alert.event]))
        #expect(watch.problemCount == 1)
        watch.fixture.reports[2]?.facts?.conditions = nil
        let ends = watch.look() + watch.look(after: 6)
        #expect(ends.map(\.kind) == [alert.end?.event].compactMap(\.self) && watch.problemCount == 0)
    }

    @Test("a host that dies without its storage is not said to have it back")
    func deathIsNoRepair() {
        let watch = Watch()
        watch.status.hosts[1].isStorageLive = false
        #expect((watch.look() + watch.look(after: 6)).map(\.kind) == [.hostStorageLost])
        watch.status.hosts[1].isHeard = false
        #expect((watch.look() + watch.look(after: 6)).isEmpty)
    }

    @Test("the table has one row for each code, and a code of a later version is not fine")
    func table() throws {
        #expect(
            Condition.Kind.all.map(\.code).sorted { $0.rawValue < $1.rawValue }
                == Condition.Code.allCases.sorted { $0.rawValue < $1.rawValue }
        )
        let text = #"{"code": "later", "subject": {"type": "host", "name": "lab2"}, "details": {}}"#
        let condition = try JSONDecoder().decode(Condition.self, from: Data(text.utf8))
        #expect(![condition].isProtected && condition.message().hasPrefix("lab2 reports a problem"))
    }

    @Test("a change of master is reported, but the state before the first poll is not")
    func master() {
        let watch = Watch()
        #expect(watch.look().isEmpty)
        watch.status.master = "lab3"
        #expect(watch.look().map(\.message) == ["lab3 is the pool's master now, after lab1"])
    }

    @Test("lost failure tolerance is reported if it persists, and again when it is restored")
    func promise() {
        let watch = Watch()
        func outlook(_ memoryMiB: Int) -> PoolOutlook? {
            for host in 0..<3 { watch.fixture.reports[host]?.totalMiB = memoryMiB }
            let pool = SavedPool(
                watch.fixture.record,
                liveset: watch.fixture.liveset,
                reports: watch.fixture.reports
            )
            return PoolOutlook(pool, failuresToTolerate: 1)
        }
        watch.outlook = outlook(1000)
        _ = watch.look()
        #expect(watch.look(after: 6).isEmpty)
        watch.outlook = outlook(50)
        _ = watch.look()
        #expect(watch.look(after: 6).map(\.kind) == [.overcommitted])
        watch.outlook = outlook(1000)
        #expect(watch.look().isEmpty)
        #expect(watch.look(after: 6).map(\.kind) == [.planHolds])
    }

    @Test("a host that goes for maintenance takes one failure with it, and that is no drop of the plan")
    func planned() {
        let watch = Watch()
        func outlook() -> PoolOutlook? {
            let (part, reports) = (watch.fixture.record, watch.fixture.reports)
            let pool = SavedPool(expecting: part, liveset: watch.fixture.liveset, reports: reports)
            return PoolOutlook(pool, failuresToTolerate: part.failuresToTolerateNow)
        }
        watch.fixture.record.settings.failuresToTolerate = 1
        watch.outlook = outlook()
        _ = watch.look()
        _ = watch.look(after: 6)
        watch.fixture.record.maintenance = [Maintenance(host: 2, by: "ada", wallSeconds: 0)]
        watch.outlook = outlook()
        #expect(watch.outlook?.answer.maxFailures == 1)
        _ = watch.look()
        #expect(watch.look(after: 6).isEmpty)
        watch.fixture.record.maintenance = nil
        watch.outlook = outlook()
        _ = watch.look()
        #expect(watch.look(after: 6).isEmpty)
        watch.fixture.reports[2]?.totalMiB = 50
        watch.outlook = outlook()
        _ = watch.look()
        #expect(watch.look(after: 6).map(\.kind) == [.planDropped])
    }

    @Test("for a minute, a new master reports what the former one may have missed")
    func owed() {
        var owed = OwedEvents()
        func event(_ name: String) -> EventReport {
            EventReport(
                sequence: 0,
                atNanoseconds: 0,
                wallMilliseconds: 0,
                level: "error",
                name: name,
                messageID: "",
                message: "",
                fields: [:]
            )
        }
        owed.add([event("old")], now: MonotonicInstant(nanoseconds: 0))
        owed.add([event("new")], now: MonotonicInstant(nanoseconds: 61_000_000_000))
        #expect(owed.consumeAll().map(\.name) == ["new"])
        #expect(owed.consumeAll().isEmpty)
    }
}
