package import PoolModel

/// A readable test case for the simulator: a pool, timed acts and expected outcomes.
package struct Scenario: Equatable, Sendable {
    /// When a run is over.
    package enum Ending: Equatable, Sendable {
        /// At this instant.
        case after(TimeSpan)
        /// When the pool is whole, which it has to be by this instant ([LIVE-1]).
        case whenWhole(atMost: TimeSpan)
    }

    /// A failure from an earlier run of this scenario, with that run's trace hash.
    package struct Finding: Equatable, Sendable {
        /// The promise, or the expectation.
        package var broke: String
        package var time: TimeSpan
        /// `Playback.traceHash` of that run.
        package var traceHash: UInt64

        package init(broke: String, time: TimeSpan, traceHash: UInt64) {
            self.broke = broke
            self.time = time
            self.traceHash = traceHash
        }
    }

    /// What the scenario is about, in a few words.
    package var title = ""
    /// How many hosts; they are called lab1, lab2, ...
    package var hosts: Int
    /// The timing profile.
    package var timing = TimingChoice.fast
    /// The seed of all random choices.
    package var seed: UInt64 = 1
    /// The world and host settings that differ from the defaults.
    package var settings: [Setting] = []
    /// What is done to the world, earliest first.
    package var acts: [TimedAct] = []
    /// The expected outcomes.
    package var expectations: [Expectation] = []
    /// When the run is over.
    package var ending: Ending
    /// What xhad does in this case; lines of prose.
    package var xhad: [String] = []
    /// Why our outcome is safe, or better; lines of prose.
    package var why: [String] = []
    /// The failure recorded from an earlier run.
    package var found: Finding?

    /// A scenario in which nothing happens.
    package init(hosts: Int, ending: Ending) {
        self.hosts = hosts
        self.ending = ending
    }

    /// The latest instant that a run can reach.
    package var end: TimeSpan {
        switch ending {
        case .after(let time), .whenWhole(let time): time
        }
    }

    /// The instant of the first act that is a fault, nil when there is none.
    package var firstFault: TimeSpan? { acts.first { !$0.act.isMending }?.time }
}
