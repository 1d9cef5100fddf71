package import DaemonAPI
package import PoolModel

/// Decides which message one receiver gets next.
///
/// There is no queue of messages. A message is made from the incident when it is sent, so a receiver that was
/// away gets one message with all the news.
package struct ReceiverSchedule: Sendable {
    private struct Delivery {
        var revision: Int
        var level: AlertLevel
        var at: MonotonicInstant
    }
    package var pace: AlertPace
    private let since: MonotonicInstant
    private var delivered: [String: Delivery] = [:]
    private var owedEnds: Set<String> = []
    private var failures = 0
    private var retryAt = MonotonicInstant.distantPast
    /// When the hourly allowance is full again.
    private var refilledAt = MonotonicInstant.distantPast
    /// Incidents whose last message was given up.
    package private(set) var droppedCount: UInt64 = 0

    /// A schedule that ignores incidents which were closed before `since`.
    package init(_ pace: AlertPace, since: MonotonicInstant) {
        self.pace = pace
        self.since = since
    }

    /// Whether the receiver has got a message about this incident from this host.
    package func hasHeard(of incident: Incident) -> Bool { delivered[incident.id] != nil }

    /// How many of `incidents` have news for the receiver.
    package func waitingCount(_ incidents: [Incident]) -> Int {
        incidents.count { due($0) != nil && delivered[$0.id]?.revision != $0.revision }
    }

    /// Forgets the incidents that are gone.
    package mutating func keep(_ incidents: [Incident]) {
        let ids = Set(incidents.map(\.id))
        droppedCount += UInt64(owedEnds.subtracting(ids).count)
        owedEnds = Set(incidents.filter { $0.state != .open && due($0) != nil }.map(\.id))
        delivered = delivered.filter { ids.contains($0.key) }
    }

    /// The next incident to send, and when; nil if none has news.
    ///
    /// Of several that are due, the first wins.
    package func next(_ incidents: [Incident], now: MonotonicInstant) -> (
        incident: Incident, at: MonotonicInstant
    )? {
        let earliest = max(now, retryAt, refilledAt - (.seconds(3600) - cost))
        return incidents.compactMap { incident in due(incident).map { (incident, max($0, earliest)) } }
            .min { $0.1 < $1.1 }
    }

    package mutating func sent(_ incident: Incident, now: MonotonicInstant) {
        delivered[incident.id] = Delivery(revision: incident.revision, level: incident.level, at: now)
        if incident.state != .open { owedEnds.remove(incident.id) }
        refilledAt = max(refilledAt, now) + cost
        retryNow()
    }

    /// The next attempt waits 5 s, then twice as long each time, up to 5 minutes.
    ///
    /// Returns the wait.
    @discardableResult
    package mutating func failed(now: MonotonicInstant) -> TimeSpan {
        let wait = min(TimeSpan.seconds(5) * (1 << min(failures, 6)), .seconds(300))
        failures = failures + 1
        retryAt = now + wait
        return wait
    }

    package mutating func retryNow() {
        failures = 0
        retryAt = .distantPast
    }

    /// What one message takes of the hourly allowance.
    private var cost: TimeSpan { .seconds(3600) / max(pace.messagesPerHour, 1) }

    private func due(_ incident: Incident) -> MonotonicInstant? {
        guard incident.level >= pace.level else { return nil }
        let last = delivered[incident.id]
        guard incident.state == .open else {
            guard last?.revision != incident.revision, incident.stateSince >= since else { return nil }
            let isPointless = incident.state == .superseded && last == nil
            return isPointless ? nil : incident.stateSince
        }
        // Send nothing if all problems have ended; the message that resolves the incident follows soon.
        guard incident.problems.contains(where: { $0.untilWallSeconds == nil }) else { return nil }
        guard let last else { return incident.stateSince + pace.groupWait }
        if incident.level > last.level { return last.at + pace.groupWait }
        return last.at + (last.revision == incident.revision ? pace.repeatInterval : pace.updateInterval)
    }
}
