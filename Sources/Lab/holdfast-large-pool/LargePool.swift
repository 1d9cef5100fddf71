import Control
import DaemonAPI
import FailoverPlanner
import Glibc
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel

/// Serves the sockets of one host of a simulated pool with 64 hosts and 2,000 VMs, for benchmarks.
///
/// The manager's own code builds the pool record and answers from it. The daemon's answers are made up.
@main
enum LargePool {
    private static let names = (1...64).map { "host\($0 < 10 ? "0" : "")\($0)" }
    private static let vmCount = 2000
    private static let epoch: UInt64 = 7

    static func main() throws {
        let words = CommandLine.arguments
        switch (words.dropFirst().first, words.count) {
        case ("daemon", 3): try AdminServer(path: words[2], router: daemon()).run()
        case ("manager", 3): try AdminServer(path: words[2], router: manager(isChecked: true)).run()
        case ("unchecked", 3): try AdminServer(path: words[2], router: manager(isChecked: false)).run()
        case ("plan", 3): try plan(failures: Int(words[2]) ?? 0)
        case ("record", 2): try printRecord()
        default:
            print("usage: holdfast-large-pool daemon|manager|unchecked SOCKET | plan FAILURES | record")
            exit(64)
        }
    }

    /// Plans the pool that is on standard input, as one line of JSON.
    private static func plan(failures: Int) throws {
        let pool = try SavedPool(jsonBytes: Array((readLine() ?? "").utf8))
        let answer = try PoolQuestion(pool).answer(failures: failures)
        print(String(decoding: try answer.jsonBytes(isOneLine: false), as: UTF8.self))
    }

    /// Prints the record's items in the order in which an area stores them; `zstd -9` gives their size there.
    private static func printRecord() throws {
        struct Coding: ItemCoding {
            func text(of value: some Encodable) throws(RecordError) -> String {
                do { return String(decoding: try value.jsonBytes(), as: UTF8.self) } catch {
                    throw .malformed("\(error)")
                }
            }
            func value<Value: Decodable>(of text: String) throws(RecordError) -> Value {
                throw .malformed("this program reads no record")
            }
        }
        let items = try importVMs(liveset).0.changes(since: nil, Coding())
        for (key, text) in items.sorted(by: { $0.key < $1.key }) { print(key, text) }
    }

    private static func daemon() -> AdminRouter {
        var report = StatusReport()
        (report.host, report.master, report.members, report.liveset) = (names[0], names[0], names, names)
        (report.phase, report.poolState, report.epoch, report.netOK) = (.member, .active, epoch, true)
        (report.lease.ground, report.lease.leftMilliseconds, report.fencing.isArmed) = (.storage, 7700, true)
        (report.statefile.path, report.statefile.isLive) = ("/dev/mapper/statefile", true)
        report.fencing.timeoutMilliseconds = 4000
        report.statefile.lastGoodRoundAgeMilliseconds = 300
        (report.timing.heartbeatIntervalMilliseconds, report.timing.roundIntervalMilliseconds) = (1000, 1000)
        (report.timing.graceMilliseconds, report.timing.certainlyDeadMilliseconds) = (8000, 21_018)
        (report.timing.storageTimeoutMilliseconds, report.timing.choice) = (3000, "profile \"default\"")
        report.hosts = names.enumerated().map { row, name in
            var host = HostReport()
            (host.name, host.index, host.isOwn, host.epoch) = (name, row, row == 0, epoch)
            (host.standing, host.phase, host.slotVerdict, host.isInLiveset) = (.member, .member, .valid, true)
            (host.isHeard, host.isStorageLive, host.netOK, host.hasGuests) = (true, true, true, true)
            (host.heartbeatAgeMilliseconds, host.slotAgeMilliseconds) = (row * 15, 300)
            // One link is broken, so that the picture has something to show.
            host.hears = names.filter { $0 != name && (row != 20 || $0 != names[40]) }
            return host
        }
        var (network, figures) = (NetworkReport(), FiguresReport())
        (network.name, network.isOpen) = ("mgmt", true)
        for name in names.dropFirst() { network.heartbeatAgesMilliseconds[name] = 300 }
        figures.rounds = HistogramReport(boundsMicroseconds: (0..<15).map { 1000 << $0 })
        (report.networks, figures.heartbeatDelays) = ([network], [figures.rounds])
        var router = AdminRouter()
        router.on(FiguresCommand.self) { [figures] _, _ in figures }
        router.on(StatusCommand.self) { [report] _, _ in report }
        router.on(EventsCommand.self) { _, _ in EventsReport(events: [], oldestKept: 1, next: 1) }
        return router
    }

    private static var liveset: LivesetSnapshot {
        var liveset = LivesetSnapshot(hosts: names, own: 0, boot: "boot")
        (liveset.ownNumber, liveset.isMember, liveset.phase) = (1, true, .member)
        (liveset.poolState, liveset.epoch) = (.active, epoch)
        liveset.members = Dictionary(uniqueKeysWithValues: names.indices.map { ($0, 1) })
        (liveset.liveset, liveset.storageLive) = (Set(names.indices), Set(names.indices))
        (liveset.master, liveset.masterNumber, liveset.isActingMaster) = (0, 1, true)
        return liveset
    }

    /// Unless `isChecked`, no standby check has a result, so the verdict on each VM has to ask every host.
    private static func manager(isChecked: Bool) throws -> AdminRouter {
        let (record, imported) = importVMs(liveset)
        var reports = imported
        var checks = HypervisorReport()
        (checks.standby.coversThrough, checks.standby.testDomain) = (record.version, .passed)
        checks.standby.isPending = false
        for row in reports.indices where isChecked { reports[row].hypervisor = checks }
        var core = ManagerState(host: 0, boot: "boot", content: .blank, budget: RecordBudget(bytes: 16 << 20))
        core.learn(liveset)
        let areas = names.indices.map { row in
            AreaContent.payload(
                sequence: 1,
                RecordPayload(report: reports[row], master: row == 0 ? record : nil)
            )
        }
        // The reading is dated ahead, so that no manager counts as silent during a benchmark.
        let later = BootClock().now() + .seconds(3600)
        core.learn(AreaReading(number: core.beginReading(), areas: areas), now: later)
        var view = ManagerView(host: names[0])
        (view.core, view.liveset, view.hosts) = (core, liveset, names)
        (view.turnedAt, view.readAt, view.writtenAt, view.daemonAnsweredAt) = (later, later, later, later)
        let shared = ManagerSharedState(host: names[0], waker: try Waker())
        shared.publish(view)
        let pool = SavedPool(record, liveset: liveset, reports: byRow(reports))
        if let outlook = PoolOutlook(pool, failuresToTolerate: 2) { shared.store(outlook) }
        var router = ManagerRouter.make(shared)
        router.on(MetricsCommand.self) { command, _ in
            var text = MetricsText(isOpenMetrics: command.isOpenMetrics)
            text.addManager(ReportBuilder(shared.view).status(now: later))
            if let pool = PoolFigures(shared.view, shared.outlook, now: later) {
                text.addPool(pool, withEachVM: true)
            }
            return MetricsCommand.Reply(text: text.families)
        }
        return router
    }

    private static func byRow(_ reports: [ManagerReport]) -> [Int: ManagerReport] {
        Dictionary(uniqueKeysWithValues: reports.map { ($0.host, $0) })
    }

    /// Imports a backup whose VMs already run, as after a new format of the statefile.
    private static func importVMs(_ liveset: LivesetSnapshot) -> (PoolRecord, [ManagerReport]) {
        var reports = names.indices.map { row in
            var report = ManagerReport(host: row, boot: "boot")
            (report.number, report.epoch, report.totalMiB) = (1, epoch, 192 << 10)
            report.seen = RecordVersion(epoch: epoch, sequence: 100)
            return report
        }
        let vms = (0..<vmCount).map { number in
            var vm = Registration(
                name: "vm-\(1000 + number)",
                memoryMiB: 2048 << (number % 3),
                definition: "<domain/>"
            )
            let uuid = "00000000-0000-0000-0000-00000000\(1000 + number)"
            vm.needs = GuestNeeds(uuid: uuid)
            (vm.spec.priority, vm.spec.order) = (number % 5 == 0 ? .bestEffort : .restart, number % 3)
            var guest = RunningGuest(
                name: vm.name,
                orderID: nil,
                state: .running,
                memoryMiB: vm.spec.memoryMiB,
                detail: "pid 1"
            )
            guest.uuid = uuid
            reports[number % names.count].running.append(guest)
            return vm
        }
        var settings = RecordSettings()
        settings.failuresToTolerate = 2
        let backup = PoolBackup(settings: settings, vms: vms, hosts: nil)
        reports[0].requests = [HostRequest(id: "import", by: "benchmark", kind: backup)]
        var record = PoolRecord(version: RecordVersion(epoch: epoch, sequence: 1), master: 0, masterNumber: 1)
        var decider = RestartDecider()
        for _ in 0..<2 {
            var input = DecisionInput(
                liveset: liveset,
                record: record,
                reports: byRow(reports),
                now: BootClock().now(),
                wallSeconds: WallClock.secondsSince1970
            )
            input.budget = RecordBudget(bytes: 16 << 20)
            record = decider.decide(input).record
            reports[0].requests = []
        }
        return (record, reports)
    }
}
