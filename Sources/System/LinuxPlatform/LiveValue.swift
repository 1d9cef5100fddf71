import Synchronization

/// A value that an ordinary thread replaces while real-time threads use it.
///
/// A reader never waits, and frees nothing as long as it is at most one version behind.
package final class LiveValue<Value: Sendable>: Sendable {
    private let values: Mutex<(newest: Value, former: Value)>
    private let changes = Atomic<Int>(0)

    package init(_ value: Value) { values = Mutex((value, value)) }

    /// The newest value; it may wait for a lock.
    package var value: Value { values.withLock { $0.newest } }

    package func replace(with value: Value) {
        values.withLock { values in
            values = (value, values.newest)
            changes.add(1, ordering: .releasing)
        }
    }

    /// The newest value, unless the reader has seen it or it is being replaced; `seen` starts at 0.
    package func news(since seen: inout Int) -> Value? {
        guard changes.load(ordering: .acquiring) != seen else { return nil }
        guard
            let (value, count) = values.withLockIfAvailable({ ($0.newest, changes.load(ordering: .relaxed)) })
        else { return nil }
        seen = count
        return value
    }
}
