import DaemonAPI
import PoolModel

/// Tells the daemon whether guests may run here, where they write, and that this manager lives.
final class GuestReporter: LoopPart {
    let shared: LoopState
    private let reader: RecordReader
    /// What the daemon was told last; nil if it must be told again.
    var reported: Bool?
    private var reportedAt = MonotonicInstant.distantPast
    /// The daemon needs them for a tombstone, so it is told of a change in the same turn ([WRITE-3]).
    var routes = WriteRoutes() { didSet { if routes != oldValue { reported = nil } } }

    /// How often an unchanged report is repeated.
    private static let interval = TimeSpan.seconds(2)

    init(_ shared: LoopState, reader: RecordReader) {
        self.shared = shared
        self.reader = reader
    }

    func reportIfDue(running: Bool, _ now: MonotonicInstant) {
        if running != reported || now - reportedAt > GuestReporter.interval { report(running: running) }
    }

    func report(running: Bool, hasWritten: Bool? = nil) {
        var command = GuestsCommand(running: running)
        if reader.canRead(host.now()) { command.beat = core?.slotBeat }
        command.hasWritten = hasWritten
        command.routes = routes
        reported = (try? daemon.report(command)) == nil ? nil : running
        reportedAt = host.now()
    }
}
