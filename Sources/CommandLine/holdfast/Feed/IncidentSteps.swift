import DaemonAPI
import ManagerAPI

/// The newest series of faults in a host's events, with what the pool did about it.
struct IncidentSteps: Encodable, Equatable {
    struct Step: Encodable, Equatable {
        var wallMilliseconds: Int64
        var level: String
        var sentence: String
    }

    /// When its first fault was noticed.
    let wallMilliseconds: Int64
    /// Oldest first.
    let steps: [Step]

    /// Faults that are further apart belong to different incidents.
    private static let quietMilliseconds: Int64 = 120_000
    /// Warnings that describe a setting or a plan, and no fault.
    private static let standing: Set = [
        "weakened-safety", "waiting-to-join", "plan-dropped", "operator-request",
    ]
    /// Steps of the protocol that the other events already tell.
    private static let routine: Set = ["proposing", "mastership-changed", "phase-changed", "certified"]
    private static let namedVMLimit = 4

    /// Finds the last incident in events that are sorted by time; nil if there was no fault.
    init?(events: [EventReport], ledger: LedgerReport?) {
        func level(_ event: EventReport) -> EventLevelOption {
            EventLevelOption(rawValue: event.level) ?? .critical
        }
        let events = events.filter { level($0) >= .notice && !Self.standing.contains($0.name) }
        let faults = events.filter { level($0) >= .warning }
        guard var first = faults.last else { return nil }
        let end = first.wallMilliseconds + Self.quietMilliseconds
        for fault in faults.reversed() {
            guard first.wallMilliseconds - fault.wallMilliseconds < Self.quietMilliseconds else { break }
            first = fault
        }
        let span = first.wallMilliseconds...max(end, first.wallMilliseconds)
        let inside = events.filter { span.contains($0.wallMilliseconds) }
        wallMilliseconds = first.wallMilliseconds
        let reported = inside.filter { !Self.routine.contains($0.name) }.map {
            Step(wallMilliseconds: $0.wallMilliseconds, level: $0.level, sentence: $0.sentence)
        }
        let restarts = ledger.flatMap { Self.restarts(in: $0, span) }
        steps = (reported + [restarts].compactMap { $0 }).sorted { $0.wallMilliseconds < $1.wallMilliseconds }
    }

    /// One step for all VMs that were lost with a host during `span` and ran again.
    private static func restarts(in ledger: LedgerReport, _ span: ClosedRange<Int64>) -> Step? {
        var lost: Set<String> = []
        var back: [LedgerEntry] = []
        for entry in ledger.entries {
            if entry.kind == .hostLost, span.contains(entry.wallSeconds * 1000 + 999) {
                lost.insert(entry.vm)
            }
            if entry.kind == .running, lost.remove(entry.vm) != nil { back.append(entry) }
        }
        guard let last = back.last else { return nil }
        let places = back.prefix(namedVMLimit).map { entry in
            let host = entry.host.flatMap { ledger.hosts.indices.contains($0) ? ledger.hosts[$0] : nil }
            return entry.vm + (host.map { " on \($0)" } ?? "")
        }
        let more = back.count > namedVMLimit ? " and \(back.count - namedVMLimit) more" : ""
        return Step(
            // The ledger has whole seconds. The end of the second keeps this step after its cause.
            wallMilliseconds: last.wallSeconds * 1000 + 999,
            level: "notice",
            sentence: "restarted: \(places.joined(separator: ", "))\(more)"
        )
    }
}
