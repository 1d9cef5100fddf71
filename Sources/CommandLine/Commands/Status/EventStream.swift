import Control
import DaemonAPI

/// Fetches the events of the daemon or the manager incrementally.
struct EventStream {
    private let server: Server
    private let client: AdminClient
    private var next: UInt64 = 0
    private var remarks: [String] = []
    private var isThere = true

    init(of server: Server, _ connection: Connection) {
        self.server = server
        client = connection.client(of: server)
    }

    /// What is new since the last call.
    mutating func consume() throws(CommandFailure) -> [EventReport] {
        var report = try client.ask(server, EventsCommand(since: next))
        if report.next < next {
            remarks.append("\(server.rawValue) was restarted")
            report = try client.ask(server, EventsCommand(since: 0))
        } else if next > 0, report.oldestKept > next {
            remarks.append("\(report.oldestKept - next) events were dropped before they were shown")
        }
        next = report.next
        return report.events
    }

    /// Like `take`, for an optional server.
    ///
    /// An outage adds one remark instead of throwing.
    mutating func consumeIfThere() -> [EventReport] {
        do throws(CommandFailure) {
            let events = try consume()
            isThere = true
            return events
        } catch {
            if isThere { remarks.append("\(server.rawValue) does not answer: its events are missing") }
            isThere = false
            return []
        }
    }

    /// The remarks about the stream itself since the last call.
    mutating func consumeRemarks() -> [String] {
        defer { remarks = [] }
        return remarks
    }
}
