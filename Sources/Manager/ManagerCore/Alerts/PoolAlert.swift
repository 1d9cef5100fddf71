package import DaemonAPI
import PoolModel

/// An event that operators must learn of even if nobody reads the logs.
package struct PoolAlert: Hashable, Sendable {
    package var kind: EventKind
    /// What it is about: a host or a VM; empty for the pool.
    package var subject: String
    /// What happened and what follows.
    package var sentence: String
    /// The identity of the VM that it is about.
    package var uuid: String?

    init(_ kind: EventKind, _ subject: String, _ sentence: String) {
        (self.kind, self.subject, self.sentence) = (kind, subject, sentence)
    }

    package var level: EventLevel { PoolAlert.levels[kind] ?? .notice }

    private static let levels: [EventKind: EventLevel] = [
        .statefileLost: .critical, .vmTwice: .critical, .fenceAgentLied: .critical,
        .cannotFailOver: .critical,
        .hostLost: .error, .hostFenced: .error, .hostStorageLost: .error, .vmDown: .error,
        .managerSilent: .error,
        .vmCutOff: .error, .ruleBroken: .warning, .vmAtRisk: .warning, .checkpointsLost: .warning,
        .overcommitted: .warning,
        .fenceAgentFailed: .warning, .locksKept: .warning,
        .mediumMissing: .warning,
    ]
}

/// A value that takes effect only after it has been stable for a while.
struct Debounced<Value: Equatable & Sendable>: Sendable {
    private(set) var value: Value
    private var candidate: Value
    private var since = MonotonicInstant.distantPast

    init(_ value: Value) { (self.value, candidate) = (value, value) }

    /// Records the current value; returns the previous one when the new one takes effect.
    mutating func take(_ present: Value, after span: TimeSpan, now: MonotonicInstant) -> Value? {
        if present != candidate { (candidate, since) = (present, now) }
        guard candidate != value, now - since >= span else { return nil }
        defer { value = candidate }
        return value
    }
}

/// Conditions that are reported once, after they have lasted for a while.
struct OngoingCondition: Sendable {
    private var since: [String: MonotonicInstant] = [:]
    private var reported: Set<String> = []

    /// Records that a condition persists; true if it has lasted for `span` and was not yet reported.
    mutating func isNews(_ name: String, after span: TimeSpan, now: MonotonicInstant) -> Bool {
        let begin = since[name] ?? now
        since[name] = begin
        return now - begin >= span && reported.insert(name).inserted
    }

    /// Some condition has not lasted long enough to be reported.
    var isPending: Bool { since.count > reported.count }

    func wasReported(_ name: String) -> Bool { reported.contains(name) }

    /// Ends a condition and returns whether it was reported.
    @discardableResult
    mutating func end(_ name: String) -> Bool {
        since[name] = nil
        return reported.remove(name) != nil
    }
}
