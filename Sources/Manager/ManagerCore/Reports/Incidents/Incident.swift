package import DaemonAPI
package import ManagerAPI
import PoolModel

/// A line of an incident's history, such as a restart.
package struct IncidentNote: Equatable, Sendable {
    /// When the event happened, in seconds since 1970.
    package var wallSeconds: Int64
    package var text: String

    package init(wallSeconds: Int64, text: String) {
        self.wallSeconds = wallSeconds
        self.text = text
    }
}

/// Everything from the first problem of a pool until it has had none for a while.
package struct Incident: Equatable, Sendable {
    package enum State: String, Sendable {
        case open, resolved
        /// Another master reports the pool's problems, under another id.
        case superseded
        /// The message of `holdfast alerts test`.
        case test
    }
    package let id: String
    package let openedWallSeconds: Int64
    package var state = State.open
    package var closedWallSeconds: Int64?
    /// The highest level of the incident's problems so far.
    package var level: AlertLevel
    /// The title of the incident's first problem of that level.
    package var title: String
    package var problems: [Problem] = []
    /// The newest lines of the incident's history, oldest first.
    package var notes: [IncidentNote] = []
    /// How many earlier lines were dropped.
    package var omittedNoteCount = 0
    /// An earlier master or manager has opened the incident.
    package var isContinued = false
    /// Grows with each change on this host.
    package var revision = 0
    /// When this host opened or closed the incident.
    var stateSince = MonotonicInstant.distantPast

    package init(id: String, openedWallSeconds: Int64, level: AlertLevel, title: String) {
        self.id = id
        self.openedWallSeconds = openedWallSeconds
        self.level = level
        self.title = title
    }

    package var lasting: [Problem] { problems.filter { $0.untilWallSeconds == nil } }

    package var mark: IncidentMark {
        IncidentMark(id: id, openedWallSeconds: openedWallSeconds, level: level.rawValue, title: title)
    }
}
