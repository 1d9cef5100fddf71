package import DaemonAPI
package import PoolModel

/// Turns conditions into alerts: once when one has lasted for its delay, and once when it ends.
package struct AlertTimer: Sendable {
    /// Conditions that share an event of their own are one alert, so a VM that stays down is reported once.
    private struct Key: Hashable {
        let name: String
        let subject: Condition.Subject
    }

    private struct Entry {
        var condition: Condition
        var since: MonotonicInstant
        /// The entry's place among the alerts; nil until it is reported.
        var number: Int?
        var goneSince: MonotonicInstant?
    }

    private var entries: [Key: Entry] = [:]
    private var count = 0
    private let reportsErrors: Bool

    /// With `reportsErrors`, every error is reported after `Alert.timeout`, whatever its own alert.
    package init(reportsErrors: Bool = false) { self.reportsErrors = reportsErrors }

    /// The conditions that were reported and have not ended, oldest first.
    package var standing: [Condition] { AlertTimer.reported(entries.values) }

    /// Takes all present conditions, and returns those to report now.
    package mutating func update(_ conditions: [Condition], now: MonotonicInstant)
        -> (begun: [Condition], ended: [Condition])
    {
        var former = exchange(&entries, with: [:])
        var begun: [Condition] = []
        for condition in conditions {
            guard let alert = alert(for: condition) else { continue }
            let name = alert.event == .condition ? condition.code.rawValue : alert.event.rawValue
            let key = Key(name: name, subject: condition.subject)
            guard entries[key] == nil else { continue }
            var entry = former.removeValue(forKey: key) ?? Entry(condition: condition, since: now)
            // The time of planned work does not count towards the alarm that may follow.
            if entry.condition.severity == .pending, condition.severity != .pending { entry.since = now }
            entry.condition = condition
            entry.goneSince = nil
            if entry.number == nil, now - entry.since >= alert.delay {
                count += 1
                entry.number = count
                begun.append(condition)
            }
            entries[key] = entry
        }
        for (key, var entry) in former where entry.number != nil {
            let goneSince = entry.goneSince ?? now
            guard now - goneSince < alert(for: entry.condition)?.endDelay ?? .zero else { continue }
            entry.goneSince = goneSince
            entries[key] = entry
            former[key] = nil
        }
        return (begun, AlertTimer.reported(former.values))
    }

    private func alert(for condition: Condition) -> Condition.Alert? {
        reportsErrors && condition.severity == .error ? .general : condition.kind.alert
    }

    private static func reported(_ entries: some Sequence<Entry>) -> [Condition] {
        entries.filter { $0.number != nil }.sorted { $0.number ?? 0 < $1.number ?? 0 }.map(\.condition)
    }
}
