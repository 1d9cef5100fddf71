/// `incarnations`: which incarnation of each host the view names, and when that host last showed a sign of
/// life.
package struct IncarnationsCommand: AdminQuestion {
    package typealias Reply = IncarnationsReport
    package static let name = "incarnations"
    package init() {}
}

/// What the manager needs before it acts against a lost host, taken from one published state of the engine.
///
/// Instants are nanoseconds of this host's boot clock.
package struct IncarnationsReport: Codable, Sendable, Equatable {
    package struct Host: Codable, Sendable, Equatable {
        package var name: String
        package var row: Int
        /// The incarnation number that the adopted view names.
        package var number: UInt32 = 0
        /// The highest number that was seen in its slot or heartbeats.
        package var newestNumber: UInt32 = 0
        package var isMember = false
        /// Why a view removed the host; nil for a member, and for a host that was never admitted.
        package var reason: RemovalWord?
        /// The view that removed the host; meaningful with `reason`.
        package var removedIn: UInt64 = 0
        /// Whether the incarnation `number` is certified dead.
        package var isCertified = false
        /// What the host's newest incarnation last said it was doing.
        package var phase = PhaseWord.empty
        /// Whether a heartbeat arrived within the network timeout Tn.
        package var isHeard = false
        /// When a heartbeat or a change of its slot was last seen; nil if this daemon run saw none.
        package var lastSignNanoseconds: Int64?
        /// The boot id of its newest incarnation, and its self-fences in a row.
        package var boot: String?
        package var selfFences: Int?
        /// The host had no VM of the pool, so it may be still running other VMs ([LEAVE-5]).
        package var mayHaveWithdrawn = false

        package init(name: String, row: Int) { (self.name, self.row) = (name, row) }
    }

    /// Every host, including this one; free rows are left out.
    package var hosts: [Host] = []
    /// This host's name.
    package var own = ""
    /// The master of the adopted view, which may not act yet ([VIEW-6]).
    package var master: String?
    /// Whether this host is a member of an active pool.
    package var isActive = false
    /// When the newest good round was issued; nil before the first.
    package var lastRoundNanoseconds: Int64?
    /// The network timeout Tn.
    package var networkTimeoutMilliseconds = 0
    /// The storage timeout Ts.
    package var storageTimeoutMilliseconds = 0
    /// The certainly-dead time D.
    package var certainlyDeadMilliseconds: Int?

    package init() {}
}

extension IncarnationsReport.Host {
    /// Whether a decided view removed this incarnation because it failed, and no later incarnation was seen.
    ///
    /// It is false for a host that was leaving, had left, was disabled, ran unguarded, or was empty.
    package var hasFailed: Bool {
        guard !isMember, newestNumber == number, phase == .member, !mayHaveWithdrawn else {
            return false
        }
        switch reason {
        case .silent, .partitioned, .storageLost: return true
        case .askedOut, .left, .knownDead, .formedWithout, nil: return false
        }
    }
}

/// `confirm-removed-off` ([DEAD-4]): fence agents confirmed that the incarnation which a view removed is off.
package struct ConfirmRemovedOffCommand: AdminCommand, Equatable {
    package typealias Reply = Accepted
    package static let name = "confirm-removed-off"
    /// The host, by its name in the host table.
    package var host: String
    /// The view that removed the host, before the agents were started.
    package var removedIn: UInt64
    /// The agents, for the log.
    package var by: String

    package init(host: String, removedIn: UInt64, by: String) {
        (self.host, self.removedIn, self.by) = (host, removedIn, by)
    }
}
