import DaemonAPI
import ManagerAPI
import Testing

@testable import holdfast

@Suite("The full-screen status")
struct WatchTests {
    private let plain = Ink(isColoured: false)

    private func lines(_ report: StatusReport, _ pool: PoolPicture = PoolPicture()) -> [String] {
        var report = report
        (report.timing.heartbeatIntervalMilliseconds, report.timing.storageTimeoutMilliseconds) = (500, 1500)
        return WatchText(report: report, pool: pool, ink: plain, width: 80).lines
    }

    private func event(_ seconds: Int64, _ level: String, _ name: String) -> EventReport {
        EventReport(
            sequence: 1,
            atNanoseconds: seconds * 1_000_000_000,
            wallMilliseconds: seconds * 1000,
            level: level,
            name: name,
            messageID: "",
            sentence: "\(name) at \(seconds)",
            fields: [:]
        )
    }

    @Test("nothing changes while healthy ages change")
    func calm() {
        var later = SampleReports.healthy()
        (later.lease.leftMilliseconds, later.hosts[1].heartbeatAgeMilliseconds) = (3100, 480)
        later.hosts[2].slotAgeMilliseconds = 20
        #expect(lines(later) == lines(SampleReports.healthy()))
    }

    @Test("a late heartbeat shows before the host is unheard, and no column moves")
    func late() {
        var report = SampleReports.healthy()
        report.hosts[2].heartbeatAgeMilliseconds = 1200
        #expect(lines(report).contains("  ! The heartbeats of lab3 have stopped."))
        #expect(lines(report).contains("lab1  member       ok         ok         -    all members"))
        #expect(lines(report).contains("lab3  member       1 s        ok         -    all members"))
    }

    @Test("a rehearsal says that nothing is armed")
    func rehearsal() {
        var report = SampleReports.healthy()
        report.warnings = [WarningReport(code: RehearsalReport.warningCode, message: "it rehearses")]
        #expect(lines(report).first == "Rehearsal: nothing is armed")
    }

    @Test("only rows that differ are drawn again, and a new size draws all")
    func redraw() {
        var frame = ScreenFrame()
        func draw(_ body: [String], columns: Int = 20) -> String {
            frame.draw(title: "title", body: body, clock: "12:00", size: (columns, 6), plain)
        }
        #expect(draw(["a", "b"]).contains("title"))
        #expect(draw(["a", "b"]).isEmpty)
        #expect(draw(["a", "c"]) == "\u{1B}[4;1H\u{1B}[2Kc")
        #expect(draw(["a", "c"], columns: 30).contains("title"))
    }

    @Test("scrolling stops at both ends, and q ends the view")
    func keys() {
        var frame = ScreenFrame()
        for (keys, offset) in [("\u{1B}[B\u{1B}[B", 2), ("G", 7), ("k", 6), ("\u{1B}[5~", 3), ("g", 0)] {
            let goesOn = frame.take(keys: Array(keys.utf8))
            _ = frame.draw(title: "", body: (0..<10).map(String.init), clock: "", size: (80, 6), plain)
            #expect(goesOn && frame.offset == offset)
        }
        let goesOn = frame.take(keys: Array("jq".utf8))
        #expect(!goesOn)
    }

    @Test("lines keep their width; colours take no room, and control characters are dropped")
    func width() {
        let red = Ink(isColoured: true).bad("abcdef")
        #expect(ScreenLine.cut(red, to: 6) == red)
        #expect(ScreenLine.cut(red, to: 4) == "\u{1B}[31mabc…\u{1B}[0m")
        #expect(
            ScreenLine.wrap("one two\u{1B}[2J abcdefghijklm", to: 10) == [
                "one two", "[2J", "abcdefghij", "klm",
            ]
        )
    }

    @Test("the last incident is the newest series of faults, with the restarts that followed")
    func incident() throws {
        let start = [event(1, "warning", "weakened-safety"), event(2, "notice", "view-adopted")]
        #expect(WatchedIncident(events: start, ledger: nil) == nil)
        let events = [
            event(100, "error", "storage-lost"), event(1000, "warning", "peer-unheard"),
            event(1005, "notice", "view-adopted"), event(1016, "error", "host-lost"),
            event(2000, "notice", "view-adopted"),
        ]
        var ledger = LedgerReport()
        ledger.hosts = SampleReports.names
        let entries: [(Int64, String, LedgerKind)] = [
            (1016, "db", .hostLost), (1017, "db", .running), (1018, "unrelated", .running),
            (1500, "db", .running),
        ]
        ledger.entries = entries.map {
            LedgerEntry(
                number: 1,
                wallSeconds: $0,
                vm: $1,
                kind: $2,
                host: 2,
                orderID: nil,
                proofs: [],
                text: ""
            )
        }
        let incident = try #require(WatchedIncident(events: start + events, ledger: ledger))
        #expect(
            incident.steps.map(\.sentence) == [
                "peer-unheard at 1000", "view-adopted at 1005", "host-lost at 1016", "restarted: db on lab3",
            ]
        )
    }
}
