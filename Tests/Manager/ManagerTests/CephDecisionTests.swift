import DaemonAPI
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The master's decisions about Ceph")
struct CephDecisionTests {
    private var pool = PoolFixture()
    private var decider = RestartDecider()
    private let watchers = ["10.0.0.2:0/7", "10.0.0.2:0/8", "10.0.0.20:0/9"]

    /// `db` runs on lab2, and every host has an OSD.
    init() {
        pool.register("db", host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        pool.reports[1]?.hypervisor = HypervisorReport()
        pool.reports[1]?.hypervisor?.inspection.cephIP = "10.0.0.2"
        for row in 0..<3 {
            pool.reports[row]?.facts = HostFacts(daemonError: "")
            pool.reports[row]?.facts?.phase = .member
            pool.reports[row]?.facts?.storageDuty = StorageDuty()
            pool.reports[row]?.facts?.storageDuty?.daemons = ["osd.\(row)"]
        }
    }

    private mutating func recordClient() {
        pool.reports[1]?.running[0].cephClients = [
            CephClients(account: CephAccount(), addresses: [watchers[0]])
        ]
    }

    private mutating func loseHost() {
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
    }

    private func former() throws -> FormerClients {
        let (vm, order) = (try #require(pool.record.vm("db")), try #require(pool.startOrder("db")))
        var former = GuestSpec(vm, order, definition: "").formerClients
        former.deadHostIP = order.unrecordedClientIP(of: vm.uuid) { pool.reports[$0] }
        return former
    }

    @Test func aDiskWithOneMonitorIsFound() {
        #expect(StorageFindings.soleMonitor("ceph:10.0.0.3:3300 or ceph:10.0.0.3:6789") == "10.0.0.3")
        for other in ["ceph:10.0.0.2:6789 or ceph:10.0.0.3:6789", "tcp:10.0.0.3:3260", "/srv/web.img"] {
            #expect(StorageFindings.soleMonitor(other) == nil)
        }
    }

    @Test mutating func aRecordedClientIsStillKnownAfterItsHostsNextBoot() throws {
        recordClient()
        loseHost()
        let before = try former()
        pool.reports[1] = PoolFixture.report(1, number: 2)
        pool.decide(&decider)
        let after = try former()
        #expect(before == after && after.strangers(among: watchers) == Array(watchers[1...]))
    }

    @Test mutating func aClientHasEndedOnlyWhenItsGuestHas() throws {
        recordClient()
        pool.decide(&decider)
        let before = try former()
        pool.end("db")
        pool.decide(&decider)
        let after = try former()
        #expect(before.ended.isEmpty && after.ended == [watchers[0]])
    }

    @Test mutating func unrecordedClientsBlockNoStartUntilTheirHostIsBack() throws {
        loseHost()
        let before = try former()
        pool.reports[1]?.number = 0
        let after = try former()
        #expect(before.ended.isEmpty && before.strangers(among: watchers) == [watchers[2]])
        #expect(after.strangers(among: watchers) == watchers)
    }

    @Test(arguments: ["osd.0 is down", "is in maintenance", "has just failed"])
    mutating func aSecondHostIsRefusedUnlessTheOperatorInsists(reason: String) {
        switch reason {
        case "is in maintenance":
            pool.ask(MaintenanceRequest(host: 0, isOn: true), with: &decider)
        case "has just failed": pool.liveset.failed = [FailedIncarnation(row: 0, number: 1, removedIn: 7)]
        default: pool.reports[2]?.facts?.storageDuty?.obstacle = reason
        }
        var request = MaintenanceRequest(host: 2, isOn: true)
        let refused = pool.ask(request, with: &decider)
        request.ignoresDuty = true
        let forced = pool.ask(request, with: &decider)
        #expect(refused?.isAccepted == false && refused?.text.contains(reason) == true)
        #expect(forced?.isAccepted == true)
    }

    @Test mutating func theSecondRebootWaitsUnlessAllHostsShutDown() {
        var waiting: [[Int]] = []
        for row in [2, 0, 1] {
            var request = MaintenanceRequest(host: row, isOn: true)
            request.endingBoot = "boot-\(row)"
            pool.ask(request, with: &decider)
            let input = DecisionInput(
                liveset: pool.liveset,
                record: pool.record,
                reports: pool.reports,
                now: MonotonicInstant(nanoseconds: 0),
                wallSeconds: 0
            )
            waiting.append((0..<3).filter { RecordTransaction(input).dutyObstacle(toStopping: $0) != nil })
        }
        #expect(waiting == [[0, 1], [0, 1], []])
    }

    @Test func silenceOfCephIsNeverTakenForConsent() {
        var survey = DutySurvey()
        let now = MonotonicInstant(nanoseconds: 0)
        survey.ended(nil, error: "no key", now: now)
        #expect(survey.duty?.notChecked?.contains("no key") == true)
        survey.ended(pool.reports[0]?.facts?.storageDuty, error: nil, now: now)
        survey.ended(nil, error: "no quorum", now: now)
        #expect(survey.duty?.obstacle?.contains("no quorum") == true)
    }
}
