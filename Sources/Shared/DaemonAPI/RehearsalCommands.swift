/// `rehearsal-begin`: this host begins a rehearsal, and the other hosts follow it.
package struct RehearsalBeginCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "rehearsal-begin"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `rehearsal-end`: this host ends the rehearsal, and the other hosts follow it.
package struct RehearsalEndCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "rehearsal-end"
    /// The operator, for the log.
    package var by: String?
    package init(by: String? = nil) { self.by = by }
}

/// `rehearsal`: what the present or the last rehearsal has found.
package struct RehearsalCommand: AdminQuestion {
    package typealias Reply = RehearsalReport
    package static let name = "rehearsal"
    package init() {}
}

/// What one host knows of a rehearsal.
package struct RehearsalReport: Codable, Sendable, Equatable {
    package enum State: String, Codable, Sendable, CaseIterable {
        /// This host has never rehearsed on this statefile.
        case none
        /// It rehearses, and its engine is not in an active pool yet.
        case beginning
        case running
        case ended
    }

    /// The code of the warning that a rehearsing host shows in its status.
    package static let warningCode = "rehearsal"

    package var state = State.none
    /// Why a requested rehearsal has not begun; nil if nothing is known to prevent it.
    package var obstacle: String?
    /// When it began here, in seconds since 1970.
    package var beganWallSeconds: Int64 = 0
    /// Why it ended here.
    package var endReason: String?
    package var hosts: [String] = []
    /// The hosts that an armed pool would have as members now.
    package var members: [String] = []
    package var timing = TimingReport()
    /// What each host has counted; a host that never took part is missing.
    package var tallies: [String: RehearsalTally] = [:]
    /// The newest decisions that this host has made or seen, oldest first.
    package var decisions: [RehearsalDecision] = []

    package init() {}
}

/// One thing that an armed pool would have done.
package struct RehearsalDecision: Codable, Sendable, Equatable {
    package enum Kind: String, Codable, Sendable, CaseIterable {
        /// This host would have reset itself, because its lease ended.
        case leaseEnded = "reset-lease"
        /// This host would have reset itself, because the pool removed it.
        case removedItself = "reset-removed"
        /// The watchdog would have reset this host.
        case watchdog = "reset-watchdog"
        /// The pool would have removed another host.
        case fence
        /// The VMs of another host would have been restarted.
        case restart
        /// This host would have lived on vouches.
        case vouched
        /// All hosts would have lived without the statefile.
        case allLost = "all-lost"
        /// This host would have lived in a majority without the statefile.
        case majority
        /// All hosts would have lived without the network.
        case hold
        /// This host would have stayed a member across a restart of its daemon.
        case resumed

        /// Whether a host that kept running would have been reset.
        package var isReset: Bool { self == .leaseEnded || self == .removedItself || self == .watchdog }
    }

    /// Counts this host's decisions from 1.
    package var number = 0
    /// When, in seconds since 1970.
    package var wallSeconds: Int64 = 0
    package var kind: Kind
    package var host: String
    /// "would have fenced lab2, because ...".
    package var sentence: String

    package init(_ kind: Kind, host: String, sentence: String) {
        (self.kind, self.host, self.sentence) = (kind, host, sentence)
    }
}

/// What one host has counted and measured in a rehearsal.
package struct RehearsalTally: Codable, Sendable, Equatable {
    /// The worst moment of one kind.
    package struct Moment: Codable, Sendable, Equatable {
        /// By how much a periodic event was overdue.
        package var milliseconds = 0
        /// When, in seconds since 1970.
        package var wallSeconds: Int64 = 0
        /// The peer that was not heard.
        package var peer: String?

        package init(milliseconds: Int = 0, wallSeconds: Int64 = 0, peer: String? = nil) {
            (self.milliseconds, self.wallSeconds, self.peer) = (milliseconds, wallSeconds, peer)
        }
    }

    /// How long this host would have been an armed member.
    package var seconds = 0
    /// Whether guests really run there now.
    package var hasGuests = false
    /// Its decisions, by the word of their kind.
    package var counts: [String: Int] = [:]
    /// The longest wait for a good statefile round.
    package var storage = Moment()
    /// The longest wait for a heartbeat of a peer that was writing its slot.
    package var network = Moment()
    /// The longest wait for a feed of the watchdog.
    package var daemon = Moment()

    package init() {}

    package func count(_ kind: RehearsalDecision.Kind) -> Int { counts[kind.rawValue] ?? 0 }
}

extension StatusReport {
    /// Whether this is the status of a rehearsal, in which nothing is armed.
    package var isRehearsing: Bool { warnings.contains { $0.code == RehearsalReport.warningCode } }
}
