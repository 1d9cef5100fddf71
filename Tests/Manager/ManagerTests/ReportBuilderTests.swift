import Control
import DaemonAPI
import FailoverPlanner
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore
@testable import ManagerRuntime

extension PoolFixture {
    /// What lab1's manager shows of this pool.
    var view: ManagerView {
        var core = ManagerState(
            host: 0,
            boot: "boot-0",
            content: .blank,
            budget: RecordBudget(bytes: 1 << 18)
        )
        core.learn(liveset)
        let areas = liveset.hosts.indices.map { row in
            let payload = RecordPayload(report: reports[row] ?? PoolFixture.report(row), master: record)
            return AreaContent.payload(sequence: 1, payload)
        }
        let reading = AreaReading(number: core.beginReading(), areas: areas)
        core.learn(reading, now: MonotonicInstant(nanoseconds: 0))
        var view = ManagerView(host: "lab1")
        (view.core, view.liveset, view.hosts) = (core, liveset, liveset.hosts)
        return view
    }
}

@Suite("What the manager's socket reports")
struct ReportBuilderTests {
    private func pool() -> PoolFixture {
        var (pool, decider) = (PoolFixture(), RestartDecider())
        pool.register("db", memoryMiB: 600, host: 1, with: &decider)
        pool.register("web", memoryMiB: 300, host: 2, with: &decider)
        pool.obey()
        pool.decide(&decider)
        return pool
    }

    @Test("a dry run of a maintenance reports what the master would say")
    func dryRun() {
        var pool = pool()
        let well = ReportBuilder(pool.view).evacuation(of: 1)
        #expect(well?.steps.map(\.target) == ["lab1"])
        #expect(well?.refusal == nil)
        pool.record.settings.failuresToTolerate = 1
        pool.record.maintenance = [Maintenance(host: 0, by: "ada", wallSeconds: 0)]
        let second = ReportBuilder(pool.view).evacuation(of: 1)
        #expect(second?.steps.map(\.target) == ["lab3"])
        #expect(second?.refusal?.contains("away for maintenance already: lab1") == true)
        #expect(ReportBuilder(pool.view).evacuation(of: 0)?.refusal == nil, "it is in maintenance")
        pool.record.maintenance = nil
        pool.liveset.poolState = .disabled
        #expect(ReportBuilder(pool.view).evacuation(of: 1)?.refusal == RequestRules.whileDisabled)
    }

    @Test("a host that lacks a VM's disk could not take it, whatever memory it has")
    func places() {
        var pool = pool()
        var needs = GuestNeeds(uuid: "db")
        needs.storages = ["/srv/db.img"]
        pool.record.update("db") { $0.needs = needs }
        for host in 0..<3 {
            var facts = HostFacts(daemonError: "not asked in this test")
            facts.gaps = HostGaps()
            if host == 0 { facts.gaps?.storages = ["/srv/db.img"] }
            pool.reports[host]?.facts = facts
        }
        let why = ReportBuilder(pool.view).why("db", time: String.init)
        #expect(
            why?.standbys.first?.checks.first?.reason == HostObstacle.missingPath(path: "/srv/db.img").reason
        )
        #expect(why?.standbys.last?.checks.last?.result == .passed)
    }

    /// The reply to a start of `db`, from a socket behind which no loop turns.
    private func reply(_ pool: PoolFixture) throws -> String {
        let shared = ManagerSharedState(host: "lab1", waker: try Waker())
        shared.publish(pool.view)
        let line = Data(#"{"id":1,"command":"submit","request":{"start":{"name":"db"}}}"#.utf8)
        let peer = AdminPeer(processID: 1, userID: 0)
        return String(
            decoding: ManagerRouter.make(shared).answer(line: Array(line), peer: peer),
            as: UTF8.self
        )
    }

    @Test("a request is pending at once, so that no caller waits for another's answer")
    func pending() throws {
        // A busy machine delays some replies, but a handler that waits delays all.
        let isQuick = try (0..<20).contains { _ in
            let began = BootClock().now()
            let reply = try reply(pool())
            #expect(reply.contains(#""state":"pending""#), "\(reply)")
            return BootClock().now() - began < .seconds(1)
        }
        #expect(isQuick)
    }

    @Test("while high availability is off a request is refused at once, with advice on how to switch it on")
    func disabled() throws {
        var pool = pool()
        pool.liveset.poolState = .disabled
        let reply = try reply(pool)
        #expect(reply.contains("wrong-phase") && reply.contains("holdfast pool ha-enable"), "\(reply)")
    }
}
