import Config
import Control
import DaemonAPI
import FoundationEssentials
import ManagerCore

/// The body of a webhook's request; docs/how-to/monitoring.md describes it.
private struct WebhookMessage: Encodable {
    struct Entry: Encodable {
        var kind, subject, level, title, message, remedy, runbook, since: String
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

extension IncidentText {
    func webhook() throws -> Data {
        let message = WebhookMessage(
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
                    message: $0.message,
                    remedy: $0.remedy,
                    runbook: runbook($0),
                    since: IncidentText.time($0.sinceWallSeconds),
                    until: $0.untilWallSeconds.map(IncidentText.time)
                )
            },
            notes: incident.notes.map {
                WebhookMessage.Note(at: IncidentText.time($0.wallSeconds), text: $0.text)
            }
        )
        return Data(try message.jsonBytes())
    }
}
