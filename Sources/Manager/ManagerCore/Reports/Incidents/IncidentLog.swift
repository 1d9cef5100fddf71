import DaemonAPI
package import ManagerAPI
package import PoolModel

/// Gathers the pool's problems into incidents.
///
/// Only the master keeps an incident. The other hosts keep its mark, so that the next master continues it.
package struct IncidentLog: Sendable {
    package enum Role: Equatable, Sendable {
        /// This host reports for the pool, and sees these problems.
        case sender([Problem])
        /// Another host is master, and shows this mark.
        case follower(IncidentMark?)
        /// The pool has no master, or this host cannot judge it.
        case undecided
    }

    package private(set) var open: Incident?
    /// The incidents that this host closed lately, oldest first.
    ///
    /// A receiver may not have heard of them yet.
    private var closed: [Incident] = []
    private var inherited: IncidentMark?
    /// Notes from just before an incident, which belong to it because restarts can be faster than alerts.
    private var earlyNotes: [IncidentNote] = []
    private var resolvesAt = MonotonicInstant.distantPast
    private let host: String

    static let noteLimit = 40
    static let endedLimit = 200
    static let closedLimit = 16
    /// How long the last message of an incident is retried.
    static let closedMemory = TimeSpan.seconds(86_400)
    /// How long an inherited incident stays open at least; a new manager needs 30 s to see a VM still down.
    static let takeoverTimeout = TimeSpan.seconds(45)

    /// `inherited` is the mark that the previous manager of this host left.
    package init(host: String, inherited: IncidentMark?) {
        self.host = host
        self.inherited = inherited
    }

    /// What this host shows to the others.
    package var mark: IncidentMark? { open?.mark ?? inherited }

    /// All incidents that a receiver may have to hear of, the open one first.
    package var incidents: [Incident] { (open.map { [$0] } ?? []) + closed }

    /// Takes the present state, and the `notes` that are new since the last call.
    package mutating func look(
        _ role: Role,
        notes: [IncidentNote],
        resolveAfter: TimeSpan,
        now: MonotonicInstant,
        wallSeconds: Int64
    ) {
        closed.removeAll { now - $0.stateSince > IncidentLog.closedMemory }
        earlyNotes = (earlyNotes.filter { wallSeconds - $0.wallSeconds <= 60 } + notes).suffix(1000)
        switch role {
        case .undecided: break
        case .follower(let mark):
            if open?.id != mark?.id { close(as: .superseded, now, wallSeconds) }
            open = nil
            inherited = mark
        case .sender(let problems):
            guard var incident = open ?? begin(problems, now, wallSeconds) else { return }
            incident.update(problems, earlyNotes, wallSeconds)
            if incident != open { incident.revision += 1 }
            open = incident
            inherited = nil
            earlyNotes = []
            if !problems.isEmpty {
                resolvesAt = max(resolvesAt, now + resolveAfter)
            } else if now >= resolvesAt {
                close(as: .resolved, now, wallSeconds)
            }
        }
    }

    private mutating func begin(_ problems: [Problem], _ now: MonotonicInstant, _ wallSeconds: Int64)
        -> Incident?
    {
        var incident: Incident
        if let mark = inherited {
            let level = AlertLevel(rawValue: mark.level) ?? .error
            incident = Incident(
                id: mark.id,
                openedWallSeconds: mark.openedWallSeconds,
                level: level,
                title: mark.title
            )
            incident.isContinued = true
            resolvesAt = now + IncidentLog.takeoverTimeout
        } else {
            guard let first = problems.first else { return nil }
            let id = "\(wallSeconds)-\(host)"
            incident = Incident(
                id: id,
                openedWallSeconds: wallSeconds,
                level: first.level,
                title: first.title
            )
            resolvesAt = now
        }
        incident.stateSince = now
        return incident
    }

    private mutating func close(as state: Incident.State, _ now: MonotonicInstant, _ wallSeconds: Int64) {
        guard var incident = open else { return }
        incident.state = state
        incident.closedWallSeconds = wallSeconds
        incident.stateSince = now
        incident.revision += 1
        open = nil
        closed = (closed + [incident]).suffix(IncidentLog.closedLimit)
    }
}

extension Incident {
    fileprivate mutating func update(_ present: [Problem], _ news: [IncidentNote], _ wallSeconds: Int64) {
        var unknown = Dictionary(present.map { ($0.key, $0) }) { first, _ in first }
        for index in problems.indices {
            guard var problem = unknown.removeValue(forKey: problems[index].key) else {
                problems[index].untilWallSeconds = problems[index].untilWallSeconds ?? wallSeconds
                continue
            }
            let hasLasted = problems[index].untilWallSeconds == nil
            problem.sinceWallSeconds = hasLasted ? problems[index].sinceWallSeconds : wallSeconds
            problems[index] = problem
        }
        for var problem in present where unknown.removeValue(forKey: problem.key) != nil {
            problem.sinceWallSeconds = wallSeconds
            problems.append(problem)
            if problem.level > level {
                level = problem.level
                title = problem.title
            }
        }
        if problems.count - present.count > IncidentLog.endedLimit {
            problems.removeAll { $0.untilWallSeconds.map { wallSeconds - $0 > 60 } ?? false }
        }
        omittedNoteCount += max(0, notes.count + news.count - IncidentLog.noteLimit)
        notes = (notes + news).suffix(IncidentLog.noteLimit)
    }
}
