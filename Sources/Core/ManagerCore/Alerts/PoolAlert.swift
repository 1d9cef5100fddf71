import PoolModel

/// Something that an operator has to know of, whoever looks at the logs.
package struct PoolAlert: Hashable, Sendable {
    /// What kind.
    package enum Kind: String, CaseIterable, Sendable {
        /// A host was lost, and VMs with it or the certainty that it runs none.
        case hostLost = "host-lost"
        /// A host stopped itself.
        case hostFenced = "host-fenced"
        /// A member lost its way to the statefile; it lives on the others' vouches.
        case hostStorageLost = "host-storage-lost"
        /// It has it again.
        case hostStorageBack = "host-storage-back"
        /// No host reaches the statefile.
        case statefileLost = "statefile-lost"
        /// It is back.
        case statefileBack = "statefile-back"
        /// Another host is master.
        case masterChanged = "master-changed"
        /// A protected VM does not run and cannot be started.
        case vmDown = "machine-down"
        /// It runs again.
        case vmBack = "machine-back"
        /// A VM runs on two hosts.
        case vmTwice = "machine-twice"
        /// The pool can no longer take the host failures that it is to take.
        case overcommitted = "over-committed"
        /// It can again.
        case planHolds = "plan-holds"
        /// It can take fewer than before, and still as many as it is to take.
        case planDropped = "plan-dropped"
    }
    /// What kind.
    package var kind: Kind
    /// What it is about: a host or a VM; empty for the pool.
    package var subject: String
    /// What happened and what follows.
    package var sentence: String

    /// The alert with these fields.
    init(_ kind: Kind, _ subject: String, _ sentence: String) {
        (self.kind, self.subject, self.sentence) = (kind, subject, sentence)
    }
}

/// A value that counts once it has stayed the same for a while.
struct Debounced<Value: Equatable & Sendable>: Sendable {
    private(set) var value: Value
    private var candidate: Value
    private var since = MonotonicInstant.distantPast

    init(_ value: Value) { (self.value, candidate) = (value, value) }

    /// Takes the present value; gives the former one when the new one has just begun to count.
    mutating func take(_ present: Value, after span: TimeSpan, now: MonotonicInstant) -> Value? {
        if present != candidate { (candidate, since) = (present, now) }
        guard candidate != value, now - since >= span else { return nil }
        defer { value = candidate }
        return value
    }
}

/// Things that go on for a while before they are told, each once.
struct OngoingCondition: Sendable {
    private var since: [String: MonotonicInstant] = [:]
    private var told: Set<String> = []

    /// It goes on; true when it has gone on for `span` and was not told yet.
    mutating func isNews(_ name: String, after span: TimeSpan, now: MonotonicInstant) -> Bool {
        let begin = since[name] ?? now
        since[name] = begin
        return now - begin >= span && told.insert(name).inserted
    }

    /// It is over; whether it had been told.
    @discardableResult
    mutating func end(_ name: String) -> Bool {
        since[name] = nil
        return told.remove(name) != nil
    }
}
