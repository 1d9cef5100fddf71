import DaemonAPI

/// `fence-list`: the fence agents, and the result of their last check from this host.
package struct FenceListCommand: AdminQuestion {
    package typealias Reply = FenceListReport
    package static let name = "fence-list"
    package init() {}
}

/// The fence agents, without their options.
package struct FenceListReport: Codable, Sendable, Equatable {
    /// The agents of one host that must all confirm *off*.
    package struct Level: Codable, Hashable, Sendable {
        package enum State: String, Codable, Sendable, CaseIterable {
            case untested, working, failing
            /// The agents said *off* for a host that ran, and are not used.
            case distrusted
        }

        package var host: String
        package var level: Int
        /// The names of the programs.
        package var agents: [String]
        package var state = State.untested
        /// Whether the agents were seen to switch this very host off; only then is their *off* a proof of
        /// death.
        package var isVerified = false
        /// What a verification by this host waits for; nil if none runs.
        package var verificationStep: String?
        /// Why this host's last verification failed; nil if it did not.
        package var verificationError: String?
        /// Whether a check runs, or was requested.
        package var isBeingChecked = false
        /// `on`, `off` or `mixed`, as the last check found it.
        package var power: String?
        /// What went wrong last; nil if nothing did.
        package var error: String?
        /// How long ago the last check ended; nil before the first.
        package var checkAgeMilliseconds: Int?
        /// How long the slowest agent took to tell the power state.
        package var answerMilliseconds: Int?

        package init(host: String, level: Int, agents: [String]) {
            self.host = host
            self.level = level
            self.agents = agents
        }
    }

    package var levels: [Level]

    package init(levels: [Level]) { self.levels = levels }
}

/// Which fence agents are distrusted and which are verified, in a form that hosts can merge in any order.
///
/// Each level of agents has a counter that only grows: odd means distrusted. A second counter, under another
/// id, is odd while the level is verified. The highest counter wins.
package struct AgentTrust: Codable, Hashable, Sendable {
    /// The counters, by the hash of a level's settings.
    package private(set) var counters: [String: Int]

    package init(counters: [String: Int] = [:]) { self.counters = counters }

    package func trusts(_ id: String) -> Bool { counters[id, default: 0].isMultiple(of: 2) }

    package mutating func set(_ id: String, isTrusted: Bool) {
        if trusts(id) != isTrusted { counters[id, default: 0] &+= 1 }
    }

    package func isVerified(_ proofID: String) -> Bool { !trusts(proofID) }

    package mutating func set(_ proofID: String, isVerified: Bool) { set(proofID, isTrusted: !isVerified) }

    /// Takes over what another host knows about the levels `ids`.
    package mutating func merge(_ other: AgentTrust, about ids: [String]) {
        for id in ids where other.counters[id, default: 0] > counters[id, default: 0] {
            counters[id] = other.counters[id]
        }
    }
}
