import Config
import DaemonAPI
import FoundationEssentials
import ManagerCore

/// One message about an incident, in words for people.
struct IncidentText {
    let incident: Incident
    let settings: AlertSettings
    /// The sending host.
    let host: String
    /// When the message is sent, in seconds since 1970.
    let wallSeconds: Int64

    /// How many problems a message lists.
    static let problemLimit = 40

    /// `2026-03-01T12:00:00Z`.
    static func time(_ wallSeconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(wallSeconds)).ISO8601Format()
    }

    /// `[pool] Resolved: lab2 is lost (2026-03-01 12:00:00 UTC)`; mail programs join equal subjects.
    var subject: String {
        let state =
            switch incident.state {
            case .open, .test: ""
            case .resolved: "Resolved: "
            case .superseded: "Superseded: "
            }
        let time = IncidentText.time(incident.openedWallSeconds).dropLast().replacing("T", with: " ")
        return "[\(settings.poolName)] \(state)\(incident.title) (\(time) UTC)"
    }

    func runbook(_ problem: Problem) -> String { settings.runbookURL + "#" + problem.alertName.lowercased() }

    /// The problems that a message lists: the gravest lasting ones, then those that are over.
    var listed: [Problem] {
        let ended = incident.problems.filter { $0.untilWallSeconds != nil }
        return Array(
            (incident.lasting.sorted { $0.level > $1.level } + ended).prefix(IncidentText.problemLimit)
        )
    }

    var body: String {
        var lines = [summary]
        for problem in listed {
            let end = problem.untilWallSeconds.map { "over since \(IncidentText.time($0))" }
            let state =
                end ?? "\(problem.level.rawValue), since \(IncidentText.time(problem.sinceWallSeconds))"
            lines += ["", "* \(problem.title) (\(state))", "  \(problem.message)"]
            if end == nil, !problem.remedy.isEmpty { lines.append("  What to do: \(problem.remedy)") }
            // Leave out a `file:` link, which a reader on a phone cannot open.
            if end == nil, !settings.runbookURL.hasPrefix("file:") {
                lines.append("  More: \(runbook(problem))")
            }
        }
        let unlisted = incident.problems.count - IncidentText.problemLimit
        if unlisted > 0 {
            lines += ["", "\(unlisted) more problems are not listed; see 'holdfast alerts status'."]
        }
        if !incident.notes.isEmpty { lines += ["", "What happened:"] }
        if incident.omittedNoteCount > 0 {
            lines.append(
                "  (\(incident.omittedNoteCount) earlier lines are left out; see 'holdfast history --steps')"
            )
        }
        lines += incident.notes.map { "  \(IncidentText.time($0.wallSeconds))  \($0.text)" }
        return (lines + ["", "Incident \(incident.id), sent by \(host)."]).joined(separator: "\n") + "\n"
    }

    private var summary: String {
        let began = "The incident began at \(IncidentText.time(incident.openedWallSeconds))."
        let count = incident.lasting.count
        return switch incident.state {
        case .open:
            "The pool \(settings.poolName) has \(count == 1 ? "1 problem" : "\(count) problems"). \(began)"
        case .resolved: "The pool \(settings.poolName) has no problem any more. \(began)"
        case .superseded:
            "\(host) is no longer the master. The new master reports the problems that last. \(began)"
        case .test: "This is a test. No action is needed."
        }
    }
}
