import DaemonAPI
import ManagerAPI
import PoolModel

/// Tells the daemon whether guests may run here, where they write, and that this manager lives.
final class GuestReporter: LoopPart {
    /// Which guests may run here.
    enum Presence {
        case none
        /// Only such as are no VMs of the pool, and use no disk of one ([LEAVE-5]).
        case others
        case pool
    }

    let shared: LoopState
    private let reader: RecordReader
    /// What the daemon was told last; nil if it must be told again.
    var reported: Presence?
    private var reportedAt = MonotonicInstant.distantPast
    /// The daemon needs them for a tombstone, so it is told of a change in the same turn ([WRITE-3]).
    var routes = WriteRoutes() { didSet { if routes != oldValue { reported = nil } } }

    /// How often an unchanged report is repeated.
    private static let interval = TimeSpan.seconds(2)

    init(_ shared: LoopState, reader: RecordReader) {
        self.shared = shared
        self.reader = reader
    }

    func reportIfDue(_ guests: Presence, _ now: MonotonicInstant) {
        if guests != reported || now - reportedAt > GuestReporter.interval { report(guests) }
    }

    /// Returns the end of this host's lease; until the next report, the host does not leave or withdraw.
    func permit(in liveset: LivesetSnapshot) throws(StartRefusal) -> MonotonicInstant {
        report(.pool)
        return try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
    }

    func report(_ guests: Presence, hasWritten: Bool? = nil) {
        var command = GuestsCommand(running: guests != .none)
        command.hasOnlyOthers = guests == .others ? true : nil
        if reader.canRead(host.now()) { command.beat = core?.slotBeat }
        command.hasWritten = hasWritten
        command.routes = routes
        reported = (try? daemon.report(command)) == nil ? nil : guests
        reportedAt = host.now()
    }
}
