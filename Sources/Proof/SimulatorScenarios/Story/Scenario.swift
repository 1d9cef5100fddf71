package import PoolModel

/// A story about a pool that a person can read and the simulator can play: who, what, when, and what follows.
package struct Scenario: Equatable, Sendable {
    /// When a run is over.
    package enum Ending: Equatable, Sendable {
        /// At this instant.
        case after(TimeSpan)
        /// When the pool is whole, which it has to be by this instant ([LIVE-1]).
        case whenWhole(atMost: TimeSpan)
    }

    /// What a run of this scenario once broke, and the hash of its trace then.
    package struct Finding: Equatable, Sendable {
        /// The promise, or the expectation.
        package var broke: String
        /// The instant.
        package var time: TimeSpan
        /// `Playback.traceHash` of that run.
        package var traceHash: UInt64

        /// The finding with these figures.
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
    /// The choice from which all times follow.
    package var timing = TimingChoice.fast
    /// The seed of all chance.
    package var seed: UInt64 = 1
    /// What world and hosts are like, where that is not the default.
    package var settings: [Setting] = []
    /// What is done to the world, earliest first.
    package var acts: [TimedAct] = []
    /// What has to follow.
    package var expectations: [Expectation] = []
    /// When the run is over.
    package var ending: Ending
    /// What xhad does in this case; lines of prose.
    package var xhad: [String] = []
    /// Why our outcome is safe, or better; lines of prose.
    package var why: [String] = []
    /// What it once broke.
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
