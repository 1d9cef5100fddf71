import DaemonAPI
import ManagerAPI
import Testing

@testable import holdfast

@Suite("The last incident in the page's feed")
struct IncidentStepsTests {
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

    @Test("the last incident is the newest series of faults, with the restarts that followed")
    func incident() throws {
        let start = [event(1, "warning", "weakened-safety"), event(2, "notice", "view-adopted")]
        #expect(IncidentSteps(events: start, ledger: nil) == nil)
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
        let incident = try #require(IncidentSteps(events: start + events, ledger: ledger))
        #expect(
            incident.steps.map(\.sentence) == [
                "peer-unheard at 1000", "view-adopted at 1005", "host-lost at 1016", "restarted: db on lab3",
            ]
        )
    }
}
