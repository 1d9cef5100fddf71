import PoolModel

/// An event that operators must learn of even if nobody reads the logs.
package struct PoolAlert: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// A host was certified dead, either unexpectedly or while it had VMs.
        case hostLost = "host-lost"
        /// A host stopped itself.
        case hostFenced = "host-fenced"
        /// A member lost access to the statefile; the vouches of its peers keep it alive.
        case hostStorageLost = "host-storage-lost"
        /// The member reaches the statefile again.
        case hostStorageBack = "host-storage-back"
        /// No host reaches the statefile.
        case statefileLost = "statefile-lost"
        /// The statefile is reachable again.
        case statefileBack = "statefile-back"
        /// Another host is master.
        case masterChanged = "master-changed"
        /// A protected VM does not run and cannot be started.
        case vmDown = "machine-down"
        /// The VM is no longer down.
        case vmBack = "machine-back"
        /// A VM runs on two hosts.
        case vmTwice = "machine-twice"
        /// A protected VM runs, but would not be restarted if its host failed.
        case vmAtRisk = "machine-at-risk"
        /// A member's manager shows no sign of life.
        case managerSilent = "manager-silent"
        /// That manager works again.
        case managerBack = "manager-back"
        /// The pool can no longer tolerate the configured failures.
        case overcommitted = "over-committed"
        /// The pool can tolerate the configured failures again.
        case planHolds = "plan-holds"
        /// The pool tolerates fewer failures than before, but still the configured number.
        case planDropped = "plan-dropped"
    }
    package var kind: Kind
    /// What it is about: a host or a VM; empty for the pool.
    package var subject: String
    /// What happened and what follows.
    package var sentence: String
    /// The identity of the VM that it is about.
    package var uuid: String?

    init(_ kind: Kind, _ subject: String, _ sentence: String) {
        (self.kind, self.subject, self.sentence) = (kind, subject, sentence)
    }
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

    func wasReported(_ name: String) -> Bool { reported.contains(name) }

    /// Ends a condition and returns whether it was reported.
    @discardableResult
    mutating func end(_ name: String) -> Bool {
        since[name] = nil
        return reported.remove(name) != nil
    }
}
