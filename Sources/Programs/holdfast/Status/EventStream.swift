import AdminProtocol
import AdminSocket

/// The events of one program of this host, taken piece by piece.
struct EventStream {
    private let server: Server
    private let client: AdminClient
    private var next: UInt64?
    private var remarks: [String] = []
    private var isThere = true

    /// The events of `server` from a sequence number on; nil for those that are still to come.
    init(of server: Server, _ connection: Connection, from first: UInt64?) {
        (self.server, next) = (server, first)
        client = connection.client(of: server)
    }

    /// What is new since the last call.
    mutating func take() throws(CommandFailure) -> [EventReport] {
        guard let next else {
            self.next = try client.ask(server, EventsCommand(since: .max / 2)).next
            return []
        }
        var report = try client.ask(server, EventsCommand(since: next))
        if report.next < next {
            remarks.append("\(server.rawValue) was started anew")
            report = try client.ask(server, EventsCommand(since: 0))
        } else if next > 0, report.oldestKept > next {
            remarks.append("\(report.oldestKept - next) events were dropped before they were shown")
        }
        self.next = report.next
        return report.events
    }

    /// The same of a program without which the others are worth seeing; its absence is told once.
    mutating func takeIfThere() -> [EventReport] {
        do throws(CommandFailure) {
            let events = try take()
            isThere = true
            return events
        } catch {
            if isThere { remarks.append("\(server.rawValue) does not answer: its events are missing") }
            isThere = false
            return []
        }
    }

    /// What to say about the stream itself since the last call.
    mutating func takeRemarks() -> [String] {
        defer { remarks = [] }
        return remarks
    }
}
