import DaemonAPI
import Health
import PoolModel

// Brings alerts to the history, the journal, the hooks and the receivers.
extension ServiceLoop {
    func raiseAlerts(surveyed: [Condition]) {
        seen.hasReceivers = alertPort.hasReceivers
        seen.resolveAfter = alertPort.resolveAfter
        let found = alerts.step(seen, liars: agents.hostsWithLiars, surveyed: surveyed).map(makeEvent)
        found.forEach(alertPort.show)
        owed.add(found, now: seen.now)
        if alerts.speaks { owed.consumeAll().forEach(send) }
        alertPort.submit(alerts.log.incidents, isSender: alerts.speaks && alerts.problems != nil)
    }

    func announce(_ alert: PoolAlert) {
        let event = makeEvent(alert)
        alertPort.show(event)
        send(event)
    }

    private func send(_ event: EventReport) {
        alertPort.log(event)
        alertPort.runHooks(for: event)
    }

    /// Runs the hooks for new events of the daemon, skipping those from before the manager started.
    func runHooksForDaemonEvents() {
        guard let report = try? daemon.events(since: nextEvent ?? .max / 2) else { return }
        guard let next = nextEvent else { return nextEvent = report.next }
        // A restarted daemon resets its count.
        guard report.next >= next else { return nextEvent = 0 }
        nextEvent = report.next
        for event in report.events where event.level != "debug" && event.level != "info" {
            alertPort.runHooks(for: event)
        }
    }

    private func makeEvent(_ alert: PoolAlert) -> EventReport {
        var fields = ["HOST": settings.host]
        if !alert.subject.isEmpty { fields["SUBJECT"] = alert.subject }
        fields["UUID"] = alert.uuid
        fields["CODE"] = alert.code
        return EventReport(
            sequence: 0,
            atNanoseconds: work.now().nanoseconds,
            wallMilliseconds: work.wallMilliseconds,
            level: alert.level.rawValue,
            name: alert.kind.rawValue,
            messageID: alert.kind.messageID,
            message: alert.message,
            fields: fields
        )
    }
}
