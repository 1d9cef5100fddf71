import Config
import Control
import DaemonAPI
import FoundationEssentials
import ManagerCore

/// The body of a webhook's request; docs/how-to/monitoring.md describes it.
private struct WebhookMessage: Encodable {
    struct Entry: Encodable {
        var kind, subject, level, title, message, runbook, since: String
        var until: String?
    }
    struct Note: Encodable { var at, text: String }

    let version = 1
    var incident, state, level, title, text, pool, host, openedAt, sentAt: String
    var closedAt: String?
    var problemCount: Int
    var problems: [Entry]
    var notes: [Note]
}

/// An alert in Alertmanager's API v2.
private struct PostableAlert: Encodable {
    var labels, annotations: [String: String]
    var startsAt, endsAt: String
}

extension IncidentText {
    /// How long Alertmanager keeps an alert that is not repeated.
    ///
    /// That covers a change of the master.
    private static let alertLifeSeconds: Int64 = 600

    func webhook() throws -> Data {
        try IncidentText.json(
            WebhookMessage(
                incident: incident.id,
                state: incident.state.rawValue,
                level: incident.level.rawValue,
                title: incident.title,
                text: subject + "\n\n" + body,
                pool: settings.poolName,
                host: host,
                openedAt: IncidentText.time(incident.openedWallSeconds),
                sentAt: IncidentText.time(wallSeconds),
                closedAt: incident.closedWallSeconds.map(IncidentText.time),
                problemCount: incident.lasting.count,
                problems: listed.map {
                    WebhookMessage.Entry(
                        kind: $0.kind,
                        subject: $0.subject,
                        level: $0.level.rawValue,
                        title: $0.title,
                        message: $0.sentence,
                        runbook: runbook($0),
                        since: IncidentText.time($0.sinceWallSeconds),
                        until: $0.untilWallSeconds.map(IncidentText.time)
                    )
                },
                notes: incident.notes.map {
                    WebhookMessage.Note(at: IncidentText.time($0.wallSeconds), text: $0.text)
                }
            )
        )
    }

    /// One alert for each problem of at least `level`.
    ///
    /// No label names the sender, so every master updates the same.
    func alertmanager(level: AlertLevel) throws -> Data {
        let isTest = incident.state == .test
        let expiry = wallSeconds + (isTest ? 120 : IncidentText.alertLifeSeconds)
        return try IncidentText.json(
            incident.problems.filter { isTest || $0.level >= level }.map { problem in
                PostableAlert(
                    labels: [
                        "alertname": problem.alertName, "pool": settings.poolName, "subject": problem.subject,
                        // Routes know only these two, and the shipped rules use them in the same way.
                        "severity": problem.level == .warning ? "warning" : "critical",
                    ].filter { !$0.value.isEmpty },
                    annotations: [
                        "summary": problem.title, "description": problem.sentence,
                        "runbook_url": runbook(problem),
                        "incident": incident.id,
                    ],
                    startsAt: IncidentText.time(
                        min(problem.sinceWallSeconds, problem.untilWallSeconds ?? expiry)
                    ),
                    endsAt: IncidentText.time(problem.untilWallSeconds ?? expiry)
                )
            }
        )
    }

    private static func json(_ value: some Encodable) throws -> Data {
        Data(try value.jsonBytes())
    }
}
