package import DaemonAPI

/// How long each phase took from the failure of a host until one of its VMs ran again, on the master's clock.
package struct FailoverTimes: Codable, Hashable, Sendable {
    /// From the host's last sign of life until the master noticed the silence.
    package var detectMilliseconds = 0
    /// From then until the master adopted a view without the host.
    package var agreeMilliseconds = 0
    /// From then until the host was certified dead.
    package var certifyMilliseconds = 0
    /// From then until the start order that succeeded; it includes waits for memory and for earlier groups.
    package var placeMilliseconds = 0
    /// From then until the master saw the VM running.
    package var startMilliseconds = 0

    package init() {}

    /// The phases in their order, each with its name.
    package var phases: [(name: String, milliseconds: Int)] {
        [
            ("detect", detectMilliseconds), ("agree", agreeMilliseconds), ("certify", certifyMilliseconds),
            ("place", placeMilliseconds), ("start", startMilliseconds),
        ]
    }

    package var totalMilliseconds: Int { phases.reduce(0) { $0 + $1.milliseconds } }

    /// `31.2 s after the failure: detect 5.0 s, agree 1.1 s, ...`.
    package var message: String {
        func seconds(_ milliseconds: Int) -> String {
            "\(milliseconds / 1000).\(milliseconds % 1000 / 100) s"
        }
        return "\(seconds(totalMilliseconds)) after the failure: "
            + phases.map { "\($0.name) \(seconds($0.milliseconds))" }.joined(separator: ", ")
    }
}

/// Counts that outlast the history's lines and a change of the master.
package struct HistoryTotals: Codable, Hashable, Sendable {
    /// How many starts succeeded, by their cause: `requested`, `host-lost`, `crashed`.
    package var starts: [String: UInt64] = [:]
    /// The times of all failovers, by the name of the phase; `total` holds their sums.
    package var failovers: [String: HistogramReport] = [:]
    package var lastFailover: FailoverTimes?
    /// When the failover was complete, in seconds since 1970.
    package var lastFailoverWallSeconds: Int64?

    /// A histogram without failovers.
    ///
    /// Its bounds go from 0.25 s to 10 min.
    package static let noFailovers = HistogramReport(
        boundsMicroseconds: [
            250, 1000, 2500, 5000, 10_000, 20_000, 30_000, 45_000, 60_000, 120_000, 300_000, 600_000,
        ]
        .map { $0 * 1000 }
    )

    package init() {}

    package mutating func add(_ failover: FailoverTimes, wallSeconds: Int64) {
        for (name, milliseconds) in failover.phases + [("total", failover.totalMilliseconds)] {
            failovers[name, default: HistoryTotals.noFailovers].add(microseconds: Int64(milliseconds) * 1000)
        }
        lastFailover = failover
        lastFailoverWallSeconds = wallSeconds
    }
}
