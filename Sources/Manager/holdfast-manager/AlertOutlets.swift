import Config
import Control
import DaemonAPI
import ManagerCore
import ManagerRuntime
import PoolModel

/// Where this manager's events and incidents go: its history, the journal, the hooks and the receivers.
final class AlertOutlets: AlertPort, Sendable {
    /// What `events` shows.
    let history = EventHistory()
    private let sender: AlertSender
    private let journal: ManagerLog
    private let hooks: HookRunner

    init(sender: AlertSender, journal: ManagerLog, hooks: HookRunner) {
        self.sender = sender
        self.journal = journal
        self.hooks = hooks
    }

    var hasReceivers: Bool { !sender.settings.receivers.isEmpty }
    var resolveAfter: TimeSpan { sender.settings.resolveAfter }

    func show(_ event: EventReport) { history.append(event) }
    func runHooks(for event: EventReport) { hooks.push(event) }
    func submit(_ incidents: [Incident], isSender: Bool) { sender.submit(incidents, isSender: isSender) }

    func log(_ event: EventReport) {
        guard let kind = EventKind(rawValue: event.name), let level = EventLevel(rawValue: event.level) else {
            preconditionFailure("the service loop makes its events from a kind and a level")
        }
        let record = EventRecord(kind, level, event.message, fields: event.fields)
        journal.record(record, wallNanoseconds: event.wallMilliseconds * 1_000_000)
    }
}
