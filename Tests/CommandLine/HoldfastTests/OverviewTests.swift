import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import Testing

@testable import Commands

@Suite("The first screen")
struct OverviewTests {
    private var report = SampleReports.healthy()
    private var pool = PoolPicture()

    init() {
        var web = VMReport()
        (web.name, web.state, web.host, web.haRestartPriority) = ("web", .running, "lab3", .restart)
        (pool.vms, pool.promise) = (VMListReport(), PromiseCommand.Reply())
        pool.vms?.vms = [web]
        pool.managers = ConditionsCommand.Reply(conditions: [])
        pool.promise?.answer.maxFailures = 1
        // This host booted at 10:45:00.
        pool.events = [
            EventReport(
                sequence: 1,
                atNanoseconds: 0,
                wallMilliseconds: 38_700_000,
                level: "info",
                name: "started",
                messageID: "",
                message: "",
                fields: [:]
            )
        ]
    }

    private var overview: Overview { Overview(report, pool) }
    private var details: String { StatusText(report).text }

    @Test("a healthy pool takes four lines")
    func healthy() {
        let lines = OverviewText(overview: overview, report: report, ink: Ink(isColoured: false)).verdict
        #expect(
            lines == [
                "Protected", "  1 of 1 VM runs. No VM is left unprotected.", "  1 host may fail.",
                "  There is nothing to do.",
            ]
        )
    }

    @Test("what is not known is not called protected")
    mutating func unknown() {
        pool.managers = nil
        pool.promise = nil
        #expect(overview.tone == .warning && overview.tolerance == nil)
        pool.managerAnswers = false
        #expect(overview.tone == .warning && overview.vms == "This host cannot say which VMs run.")
    }

    @Test("a VM without a priority is named, and so is one that no other host can run")
    mutating func unprotected() {
        pool.vms?.vms[0].haRestartPriority = .unprotected
        pool.managers?.conditions = [Condition(.noVMProtected)]
        #expect(
            overview.headline == "No VM is protected yet" && overview.vms.hasSuffix("Not protected: web.")
        )
        pool.vms?.vms[0].haRestartPriority = .restart
        pool.managers?.conditions = [
            Condition(.vmAtRisk, .vm("web"), ["place": "lab3", "reason": "it is bound"])
        ]
        pool.vms?.vms[0].risk = "it is bound"
        #expect(overview.problems == ["No other host would restart web if lab3 failed: it is bound."])
        #expect(overview.vms.hasSuffix("Not protected: web.") && overview.tolerance == nil)
    }

    @Test(
        "every condition that reduces protection changes the headline and the exit status",
        arguments: Condition.Code.allCases
    )
    mutating func everyCode(code: Condition.Code) {
        pool.managers?.conditions = [Condition(code, .host("lab2"))]
        let reduces = code.kind.severity.reducesProtection
        #expect(pool.conditions(with: report).isProtected == !reduces)
        #expect((overview.headline == "Protected") == (!reduces && code != .noVMProtected))
        #expect(code.kind.severity != .critical || overview.tone == .bad && overview.problems.count == 1)
    }

    @Test("an acknowledged warning leaves the first screen, and a critical one cannot")
    mutating func acknowledged() throws {
        report.warnings = [
            Condition(.softdog).on("lab1"), Condition(.maySleep).on("lab1"),
        ]
        #expect(overview.warnings.count == 1)
        pool.managers?.acknowledged = [.softdog, .maySleep]
        #expect(overview.warnings.isEmpty && overview.problems.count == 1)
        let settings = try RecordSettings().applying(["acknowledged-warnings": "softdog,one-network"])
        #expect(settings.acknowledgedCodes == [.softdog, .oneNetwork])
        for wrong in ["may-sleep", "softdgo"] {
            #expect(throws: SettingError.self) {
                try RecordSettings().applying(["acknowledged-warnings": wrong])
            }
        }
    }

    @Test("of many VMs that are down, three are spelt out")
    mutating func many() {
        pool.managers?.conditions = (1...10).map { Condition(.vmDown, .vm("v\($0)"), ["state": "waits"]) }
        #expect(
            overview.problems.count == 4 && overview.problems[3].hasSuffix("v4, v5, v6, v7, v8 and 2 more.")
        )
    }

    @Test("a late heartbeat shows before the host is unheard")
    mutating func lateHeartbeat() {
        report.hosts[2].heartbeatAgeMilliseconds = 1200
        #expect(overview.problems == ["The heartbeats of lab3 have stopped."])
    }

    @Test("text from another host cannot steer the terminal")
    func controlCharacters() {
        #expect(PlainWords.printable("one\u{1B}[2J\u{9B}") == "one [2J ")
    }

    @Test("a host that waits after its boot blames neither its storage nor the operator")
    mutating func booting() {
        (report.phase, report.statefile.isLive, report.daemonAgeMilliseconds) = (.empty, false, 3000)
        report.joinObstacle = JoinObstacleReport(
            obstacle: .earlierIncarnation,
            hosts: [],
            message: "It waits."
        )
        #expect(overview.headline == "This host is joining")
        #expect(overview.advice.map(\.message) == ["Wait: it joins by itself, usually within 18 s."])
        report.joinObstacle?.obstacle = .notCertified
        report.daemonAgeMilliseconds = 25_000
        #expect(overview.headline == "This host is joining")
        report.joinObstacle?.obstacle = .earlierIncarnation
        report.daemonAgeMilliseconds = 60_000
        #expect(overview.tone == .bad && overview.problems == ["This host has not joined yet. It waits."])
        report.statefile.error = "no route"
        #expect(overview.advice.map(\.message) == ["Repair this host's path to the storage."])
    }

    @Test("a disk on this machine's own bus is local, and one that may be shared is not")
    func localDisk() {
        #expect(LocalDisk.isAttachedLocally("/sys/devices/pci0000:00/0000:00:1f.2/ata1/host0/block/sda"))
        #expect(LocalDisk.isAttachedLocally("/sys/devices/pci0000:00/0000:01:00.0/nvme/nvme0/nvme0n1"))
        #expect(!LocalDisk.isAttachedLocally("/sys/devices/platform/host3/session1/block/sdb"))
        #expect(!LocalDisk.isAttachedLocally("/sys/devices/virtual/nvme-fabrics/ctl/nvme1/nvme1n1"))
    }

    @Test("links that have just come up are not down")
    mutating func settling() {
        (report.netOK, report.hosts[1].netOK) = (false, false)
        report.networks[0].heartbeatAgesMilliseconds = ["lab2": 100]
        #expect(overview.headline == "Protection is starting" && !details.contains("down"))
        report.networks[0].interfaces = ["eth0": false]
        #expect(overview.headline == "Protection is reduced" && overview.hosts[0].state == "link down")
    }

    private func clock(_ seconds: Int64) -> String {
        "\(LocalTime(seconds).clock) \(LocalTime(seconds).zone)"
    }

    @Test("the loss of a host is told as it goes on")
    mutating func incident() throws {
        #expect(overview.incident == nil)
        (report.hosts[2].isHeard, report.hosts[2].isStorageLive) = (false, false)
        report.hosts[2].heartbeatAgeMilliseconds = 29_000
        let start = "lab3 stopped answering at \(clock(38_771))."
        #expect(overview.incident == start + " Its VMs wait until it is fenced.")
        #expect(overview.vms.hasPrefix("0 of 1") && overview.tolerance == nil)

        (report.hosts[2].standing, report.hosts[2].isInLiveset) = (.removed, false)
        var outage = VMOutage(
            number: 1,
            vm: "web",
            cause: .hostFailed,
            host: "lab3",
            began: TimeRange(38_770, 38_772)
        )
        (outage.hostOffAt, outage.ended, outage.nextHost) = (38_792, TimeRange(38_792, 38_793), "lab2")
        pool.history = PoolHistoryReport()
        pool.history?.outages = [outage]
        #expect(
            overview.incident == start + " After 21 s the pool went on without it. web restarted on lab2."
        )
        let row = try #require(details.split(separator: "\n").first { $0.hasPrefix("  lab3") })
        #expect(!row.contains("member") && !row.contains("ok"))
    }

    @Test("a host that has seen the reset dates a lost disk as the history does")
    mutating func lostDisk() throws {
        let event = try #require(pool.events.last)
        func instant(_ seconds: Int64) -> Int64 {
            event.atNanoseconds + (seconds * 1000 - event.wallMilliseconds) * 1_000_000
        }
        let began = TimeRange(38_740, 38_742)
        var outage = VMOutage(number: 1, vm: "web", cause: .hostFailed, host: "lab3", began: began)
        outage.hostOffAt = 38_792
        var loss = LossReport()
        (loss.index, loss.fence, loss.lastSignAtNanoseconds) = (2, .guestDiskLost, instant(38_780))
        (loss.noticedAtNanoseconds, loss.certifiedAtNanoseconds) = (instant(38_785), instant(38_792))
        (pool.history, pool.losses) = (PoolHistoryReport(), [loss])
        pool.history?.outages = [outage]
        #expect(overview.incident?.hasPrefix("At \(clock(38_741)), lab3 lost the storage of a VM") == true)
    }

    @Test("a loss that was over before the next one is not part of its story", arguments: [38_730, 38_775])
    mutating func separateIncidents(firstEnd: Int64) {
        pool.history = PoolHistoryReport()
        for (vm, host, began, ended) in [("db", "lab2", 38_710, firstEnd), ("web", "lab3", 38_770, 38_790)]
            as [(String, String, Int64, Int64)]
        {
            var outage = VMOutage(
                number: 1,
                vm: vm,
                cause: .hostFailed,
                host: host,
                began: TimeRange(began, began)
            )
            (outage.hostOffAt, outage.ended, outage.nextHost) = (ended, TimeRange(ended, ended), "lab1")
            pool.history?.outages.append(outage)
        }
        #expect(overview.incident?.contains("lab3 stopped answering at \(clock(38_770))") == true)
        #expect(overview.incident?.contains("lab2") == (firstEnd > 38_770))
    }

    @Test("a killed emulator is an incident")
    mutating func crash() {
        var outage = VMOutage(
            number: 1,
            vm: "web",
            cause: .crashed,
            host: "lab3",
            began: TimeRange(38_770, 38_772)
        )
        (outage.ended, outage.nextHost) = (TimeRange(38_774, 38_776), "lab3")
        pool.history = PoolHistoryReport()
        pool.history?.outages = [outage]
        #expect(
            overview.incident
                == "web was down for 4 s, beginning at \(clock(38_771)): it crashed on lab3; restarted on lab3."
        )
    }

    @Test("a host tells of its own failure, although it ran no VM")
    mutating func ownFailure() {
        pool.events[0].name = "former-incarnation"
        #expect(overview.incident == "lab1 came back from its latest failure at \(clock(38_700)).")
    }

    @Test("clause ids go, and names and addresses stay")
    func plain() {
        #expect(PlainWords.sentenceCase("lab1 waits at [fd00::1] [INC-2]") == "lab1 waits at [fd00::1].")
    }
}
