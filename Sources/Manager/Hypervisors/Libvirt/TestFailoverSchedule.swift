import ManagerAPI
import PoolModel

/// What this host has tried, and what it tries next.
struct TestFailoverSchedule {
    /// A test failover's result, which is kept on disk.
    struct Entry: Codable, Equatable {
        /// The entry counts only while the VM has this `Subject.fingerprint`.
        var fingerprint: UInt64
        var wallSeconds: Int64
        /// Why the test VM did not start; nil if it did.
        var error: String?
    }

    /// A VM as it would be tried now.
    struct Subject {
        /// A hash of the test VM and the host's software.
        var fingerprint: UInt64
        /// The last change or test failover.
        var since: MonotonicInstant
        /// The test failovers in a row that have proved nothing.
        var misses = 0
    }

    /// Both by UUID.
    var entries: [String: Entry] = [:]
    private(set) var subjects: [String: Subject] = [:]

    private static let longestWait = TimeSpan.seconds(86_400)

    /// Takes the fingerprints of all VMs.
    mutating func update(_ fingerprints: [String: UInt64], now: MonotonicInstant) {
        subjects = fingerprints.reduce(into: [:]) { new, item in
            let former = subjects[item.key]
            new[item.key] =
                former?.fingerprint == item.value ? former : Subject(fingerprint: item.value, since: now)
        }
    }

    /// `entry` is nil for a test failover without a result.
    mutating func record(_ entry: Entry?, of uuid: String, now: MonotonicInstant) {
        entries = entries.filter { subjects[$0.key] != nil }
        if let entry { entries[uuid] = entry }
        guard var subject = subjects[uuid] else { return }
        subject.since = now
        subject.misses = entry != nil && entry?.error == nil ? 0 : subject.misses + 1
        subjects[uuid] = subject
    }

    /// A migration of the VM has failed, so its proof no longer counts, and it is tried at once.
    mutating func doubt(_ uuid: String) {
        guard entries[uuid]?.error == nil else { return }
        entries[uuid] = nil
        subjects[uuid]?.since = .distantPast
    }

    /// The results that still count.
    var current: [String: Entry] { entries.filter { subjects[$0.key]?.fingerprint == $0.value.fingerprint } }

    /// The VMs to try; failed test failovers come first, as they keep VMs off this host.
    ///
    /// A successful test failover is repeated after a day.
    func due(after delay: TimeSpan, now: MonotonicInstant, wallSeconds: Int64) -> [String] {
        let current = current
        return subjects.filter { uuid, subject in
            let wait = min(
                delay * (1 << min(max(subject.misses - 1, 0), 12)),
                TestFailoverSchedule.longestWait
            )
            return current[uuid].map { $0.error != nil || abs(wallSeconds - $0.wallSeconds) >= 86_400 }
                ?? true && now - subject.since >= wait
        }.keys.map { (current[$0].map { $0.error == nil ? 2 : 0 } ?? 1, $0) }.sorted(by: <).map(\.1)
    }
}
