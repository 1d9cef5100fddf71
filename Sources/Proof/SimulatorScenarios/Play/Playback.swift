package import LivesetEngine
package import PoolModel

/// What a run of a scenario gave.
package struct Playback: Sendable {
    /// Something that did not hold.
    package struct Failure: Equatable, Sendable {
        /// The promise (`SAFE-1`), or the expectation without its time; the same in a shorter scenario.
        package let kind: String
        /// Whether a promise of the protocol was broken, not an expectation of the scenario.
        package let isPromise: Bool
        /// When it was found.
        package let time: TimeSpan
        /// What was expected and what was seen, in words.
        package let reason: String
    }

    /// What did not hold; the first one ends the run, claims about events are judged after it.
    package internal(set) var failures: [Failure] = []
    /// The decisions.
    package internal(set) var chronicle = Chronicle()
    /// How much simulated time passed.
    package internal(set) var simulated = TimeSpan.zero
    /// How many events the world carried out.
    package internal(set) var events = 0
    /// The clauses of the protocol that any host has passed.
    package internal(set) var reached = ClauseSet()
    /// Identifies the run by a hash over its whole trace; zero when nobody asked for it.
    package internal(set) var traceHash: UInt64 = 0
    /// The last entries of the trace, and where each host stands; only when something did not hold.
    package internal(set) var tail = ""

    /// Whether all held.
    package var holds: Bool { failures.isEmpty }

    /// What went wrong, with the last entries of the trace; nil when all held.
    package var failure: String? {
        failures.isEmpty ? nil : failures.map(\.reason).joined(separator: "\n") + "\n" + tail
    }

    /// The sums of this run.
    package var tally: Tally { Tally(self) }

    /// As a finding of the scenario; nil when all held.
    package var finding: Scenario.Finding? {
        failures.first.map { Scenario.Finding(broke: $0.kind, time: $0.time, traceHash: traceHash) }
    }
}
