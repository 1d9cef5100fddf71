package import DaemonAPI
import Health
import PoolModel

/// An event that operators must learn of even if nobody reads the logs.
package struct PoolAlert: Hashable, Sendable {
    package var kind: EventKind
    /// What the alert is about: a host or a VM; empty for the pool.
    package var subject: String
    /// What happened and what follows.
    package var message: String
    /// The identity of the VM that the alert is about.
    package var uuid: String?
    /// The code of the condition that begins or ends; nil for a single event.
    package var code: String?
    /// The condition that begins; nil for an end or a single event.
    package var condition: Condition?

    init(_ kind: EventKind, _ subject: String, _ message: String) {
        self.kind = kind
        self.subject = subject
        self.message = message
    }

    /// The alert for a condition that has lasted; nil if its kind has none.
    init?(_ condition: Condition) {
        guard let alert = condition.kind.alert else { return nil }
        self.init(alert.event, about: condition, condition.alertText)
        self.condition = condition
    }

    /// The alert for the end of a condition; nil if its kind has none.
    init?(endOf condition: Condition) {
        guard let event = condition.kind.alert?.end?.event, let text = condition.endText else { return nil }
        self.init(event, about: condition, text)
    }

    private init(_ kind: EventKind, about condition: Condition, _ message: String) {
        self.init(kind, condition.subject.name, message)
        uuid = condition.details["uuid"]
        code = condition.code.rawValue
    }

    /// The level of the alert's condition, as every other view shows it.
    package var level: EventLevel {
        guard let condition else { return PoolAlert.levels[kind] ?? .notice }
        return EventLevel(rawValue: condition.severity.rawValue) ?? .warning
    }

    /// The levels of the single events.
    private static let levels: [EventKind: EventLevel] = [
        .fenceAgentLied: .critical,
        .hostLost: .error,
        .hostFenced: .error,
        .checkpointsLost: .warning,
        .fenceAgentFailed: .warning, .locksKept: .warning,
        .mediumMissing: .warning,
    ]
}

/// A value that takes effect only after it has been stable for a while.
struct Debounced<Value: Equatable & Sendable>: Sendable {
    private(set) var value: Value
    private var candidate: Value
    private var since = MonotonicInstant.distantPast

    init(_ value: Value) {
        self.value = value
        candidate = value
    }

    /// Records the current value; returns the previous value when the new value takes effect.
    mutating func update(_ present: Value, after span: TimeSpan, now: MonotonicInstant) -> Value? {
        if present != candidate {
            candidate = present
            since = now
        }
        guard candidate != value, now - since >= span else { return nil }
        defer { value = candidate }
        return value
    }
}
