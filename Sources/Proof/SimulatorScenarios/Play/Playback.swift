package import LivesetEngine
package import PoolModel
package import Simulator

/// The result of one run of a scenario.
package struct Playback: Sendable {
    /// Something that did not hold.
    package struct Failure: Equatable, Sendable {
        /// The promise (`SAFE-1`) or the expectation without its time, which shrinking does not change.
        package let kind: String
        /// Whether a promise of the protocol was broken, not an expectation of the scenario.
        package let isPromise: Bool
        /// When the failure was found.
        package let time: TimeSpan
        /// What was expected and what was seen, in words.
        package let reason: String
    }

    /// The failures; the first one ends the run, and claims about events are checked afterwards.
    package internal(set) var failures: [Failure] = []
    /// The decisions.
    package internal(set) var chronicle = Chronicle()
    /// How much simulated time passed.
    package internal(set) var simulated = TimeSpan.zero
    /// How many events the world carried out.
    package internal(set) var events = 0
    /// The clauses of the protocol that any host has passed.
    package internal(set) var reached = ClauseSet()
    /// The pairs of features that were at work together.
    package internal(set) var metFeatures: Set<FeaturePair> = []
    /// What the oracles HISTORY and WHAT-IF have compared.
    var judged = (outages: 0, restarts: 0)
    /// Identifies the run by a hash over its whole trace; zero when nobody asked for it.
    package internal(set) var traceHash: UInt64 = 0
    /// The last trace entries and each host's status; set only after a failure.
    package internal(set) var tail = ""

    /// Whether all held.
    package var holds: Bool { failures.isEmpty }

    /// What went wrong, with the last entries of the trace; nil when all held.
    package var failure: String? {
        failures.isEmpty ? nil : failures.map(\.reason).joined(separator: "\n") + "\n" + tail
    }

    /// The statistics of this run.
    package var tally: Tally { Tally(self) }

    /// The first failure as a finding of the scenario; nil when nothing failed.
    package var finding: Scenario.Finding? {
        failures.first.map { Scenario.Finding(broke: $0.kind, time: $0.time, traceHash: traceHash) }
    }
}
