import DaemonAPI
import FailoverPlanner
import Health
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("What a host's manager says of its host")
struct HostFactsTests {
    private func status(_ change: (inout StatusReport) -> Void) -> StatusReport {
        var status = StatusReport()
        (status.version, status.phase, status.poolState) = ("1.0", .disabled, .disabled)
        (status.statefile.path, status.statefile.isLive) = ("/srv/statefile", true)
        change(&status)
        return status
    }

    @Test("what passes by itself speaks against nothing; what needs a hand does")
    func joinObstacles() {
        func obstacles(_ word: JoinObstacleWord) -> [String] {
            let report = JoinObstacleReport(obstacle: word, hosts: [], message: word.rawValue)
            return HostFacts(status { $0.joinObstacle = report }, watchdogObstacles: []).obstacles.map {
                $0.text()
            }
        }
        for word in [JoinObstacleWord.poolDisabled, .lateWriteWait, .waitingForHosts] {
            #expect(obstacles(word).isEmpty, "\(word)")
        }
        #expect(obstacles(.quarantined) == ["it cannot be armed: quarantined"])
    }

    @Test("a watchdog speaks against a host only while it is not armed")
    func watchdog() {
        let held = ["/dev/watchdog is held by sbd (process 7)"]
        #expect(HostFacts(status { $0.fencing.isArmed = true }, watchdogObstacles: held).obstacles.isEmpty)
        #expect(
            HostFacts(status { _ in }, watchdogObstacles: held).obstacles.map { $0.details["error"] } == held
        )
    }

    @Test("a lost statefile and times that the statefile does not allow are reported")
    func statefileAndTimes() {
        let lost = HostFacts(
            status { ($0.statefile.isLive, $0.statefile.error) = (false, "no such device") },
            watchdogObstacles: []
        )
        #expect(
            lost.obstacles.map { $0.text() } == [
                "the statefile /srv/statefile cannot be used: no such device"
            ]
        )
        let slow = HostFacts(
            status {
                $0.timing.certainlyDeadMilliseconds = 40_000
                $0.timing.largestCertainlyDeadMilliseconds = 21_000
            },
            watchdogObstacles: []
        )
        #expect(slow.obstacles.map(\.code) == [.otherTimes])
    }

    @Test("the list tells silent, removed and lost hosts apart, and how far a clock is off")
    func list() {
        var fixture = PoolFixture()
        fixture.liveset.members[2] = nil
        fixture.liveset.liveset = [0, 1]
        fixture.reports[1]?.facts = HostFacts(status { $0.phase = .member }, watchdogObstacles: [])
        fixture.reports[1]?.beatWallSeconds = 5030
        var core = ManagerState(
            host: 0,
            boot: "boot-0",
            content: .blank,
            budget: RecordBudget(bytes: 1 << 18)
        )
        core.learn(fixture.liveset)
        let areas = (0..<3).map { row -> AreaContent in
            let report = fixture.reports[row] ?? PoolFixture.report(row)
            let payload = RecordPayload(report: report, master: row == 0 ? fixture.record : nil)
            return AreaContent.payload(sequence: 1, payload)
        }
        core.learn(
            AreaReading(number: core.beginReading(), areas: areas),
            now: MonotonicInstant(nanoseconds: 0)
        )
        var view = ManagerView(host: "lab1")
        (view.core, view.liveset, view.hosts) = (core, fixture.liveset, fixture.liveset.hosts)
        let report = ReportBuilder(view).hosts(
            now: MonotonicInstant(nanoseconds: 10_000_000_000),
            wallSeconds: 5000
        )
        #expect(report.hosts.map(\.state) == [.member, .member, .lost])
        #expect(report.hosts[1].clockAheadSeconds == 40)
        #expect(report.hosts[0].isMaster)
        let late = ReportBuilder(view).hosts(
            now: MonotonicInstant(nanoseconds: 60_000_000_000),
            wallSeconds: 5050
        )
        #expect(late.hosts[1].state == .silent)
    }
}
