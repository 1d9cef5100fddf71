package import PoolModel

/// Decides whether a pool survives the stall that a host's death causes on its cluster storage.
package struct StallCover: Sendable, CustomStringConvertible {
    private let storage: ClusterStorage
    private let stall: TimeSpan
    private let choice: TimingChoice
    private let majorityLease: TimeSpan
    private let hostCount: Int

    /// `majorityLease` is the majority lease Tm in force, which is zero if the lease is off.
    ///
    /// `extra` is what the storage's settings add to its usual stall; it may be negative.
    package init(
        _ storage: ClusterStorage,
        timing: TimingChoice,
        majorityLease: TimeSpan,
        hostCount: Int,
        extra: TimeSpan = .zero
    ) {
        stall = storage.stall + extra
        (self.storage, choice, self.majorityLease, self.hostCount) = (
            storage, timing, majorityLease, hostCount
        )
    }

    /// Whether the hosts that survive one host's failure are a majority ([LEASE-Q]).
    private var hasMajority: Bool { hostCount >= 3 }

    /// The stall that [LEASE-S] covers: the grace period minus two round intervals (G - 2r).
    private var tolerance: TimeSpan {
        Timing(choice).stallWithoutMajority
    }

    /// The longest stall that the survivors of a death outlast.
    package var survived: TimeSpan { hasMajority ? tolerance + majorityLease : tolerance }

    package var isEnough: Bool { survived >= stall }

    /// The figures, and what to change if they do not suffice.
    package var description: String {
        let cause = "the statefile is on \(storage), which a host's death can stall for \(stall)"
        if isEnough {
            let limit = tolerance >= stall ? "" : " while it has 3 or more members"
            return "\(cause); the pool survives \(survived)\(limit)"
        }
        let reason =
            !hasMajority
            ? "with fewer than 3 members"
            : majorityLease == .zero
                ? "without the majority lease" : "with a majority lease of \(majorityLease)"
        return
            "\(cause), but \(reason) the pool survives only \(survived): one death can reset all other hosts;"
            + " \(remedy) (docs/how-to/storage.md)"
    }

    private var remedy: String {
        let change =
            if case .xapi = choice {
                "enable HA with a longer timeout"
            } else if hasMajority {
                "set timing.majority-lease to \(stall) or more on a statefile that allows it"
            } else {
                "set timing.storage-stall-tolerance to \(stall) or more"
            }
        return (hasMajority ? "" : "run a third host, ") + "\(change), or move the statefile to other storage"
    }
}
