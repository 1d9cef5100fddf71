package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// Decides which clients of dead hosts the master takes over, so that their storage frees the disk locks.
///
/// A take-over of a living host's client would take the disks away from its guests. No order waits for a
/// take-over.
package struct LockReleaseDecider: Sendable {
    /// The clients of one dead incarnation at one server or cluster.
    package struct Target: Hashable, Sendable {
        package let host: String
        package let removedIn: UInt64
        package let client: DiskClient
        /// Another host that reports the same client name; the take-over is then refused.
        let twin: String?

        /// Whether the take-over is still allowed; a worker asks this just before its last step.
        package func isDue(
            _ incarnations: IncarnationsReport,
            _ reports: [Int: ManagerReport],
            now: MonotonicInstant
        )
            -> Bool
        {
            LockReleaseDecider.targets(incarnations, reports, now: now).contains(self)
        }
    }

    private var tries: [Target: (count: Int, next: MonotonicInstant)] = [:]
    /// The take-overs that have not ended yet.
    private var running: Set<Target> = []

    /// How long after a host's last sign a take-over is allowed.
    ///
    /// Later, its leases have run out, and it may run outside the pool.
    private static let window = TimeSpan.seconds(300)
    /// How often a take-over is tried.
    package static let attempts = 5
    private static let pause = TimeSpan.seconds(2)

    package init() {}

    /// Whether a failed take-over waits for its next try.
    package var hasRetries: Bool { tries.values.contains { $0.next < .distantFuture } }

    /// Every client that may be taken over at this moment; `reports` are the hosts' last ones, by row.
    package static func targets(
        _ incarnations: IncarnationsReport,
        _ reports: [Int: ManagerReport],
        now: MonotonicInstant
    )
        -> Set<Target>
    {
        guard incarnations.leads(at: now) else { return [] }
        var targets: Set<Target> = []
        for host in incarnations.hosts
        where host.isDeadWithLocks && now - (host.lastSign ?? .distantPast) < window {
            guard let report = reports[host.row], report.number == host.number else { continue }
            for client in report.diskClients {
                let twin = incarnations.hosts.first { other in
                    other.row != host.row
                        && reports[other.row].map { client.isShared(with: $0.facts, $0.running) } == true
                }
                targets.insert(
                    Target(host: host.name, removedIn: host.removedIn, client: client, twin: twin?.name)
                )
            }
        }
        return targets
    }

    /// The take-overs to begin now; the caller reports each with `ended`.
    package mutating func due(
        _ incarnations: IncarnationsReport,
        _ reports: [Int: ManagerReport],
        now: MonotonicInstant,
        into notices: inout [PoolAlert]
    ) -> [Target] {
        let targets = LockReleaseDecider.targets(incarnations, reports, now: now)
        // A finished take-over is remembered while its host stays out, so that it is not repeated.
        tries = tries.filter { target, state in
            let isOut = incarnations.host(named: target.host)?.isMember == false
            return state.next < .distantFuture ? targets.contains(target) : isOut
        }
        var due: [Target] = []
        for target in targets where !running.contains(target) && now >= tries[target]?.next ?? now {
            if let twin = target.twin {
                notices.append(
                    giveUp(target, "\(twin) has the same client name or address, and would lose its disks")
                )
            } else {
                due.append(target)
            }
        }
        running.formUnion(due)
        return due.sorted { ($0.host, $0.client.sortKey) < ($1.host, $1.client.sortKey) }
    }

    /// Records the result of a take-over; `error` is nil after a success.
    package mutating func ended(_ target: Target, error: String?, now: MonotonicInstant) -> PoolAlert? {
        running.remove(target)
        let count = (tries[target]?.count ?? 0) + 1
        tries[target] = (count, error == nil ? .distantFuture : now + LockReleaseDecider.pause)
        if let error { return count < LockReleaseDecider.attempts ? nil : giveUp(target, error) }
        let deed = target.client.evictionText
        return PoolAlert(.locksReleased, target.host, "\(deed) of \(target.host), which is fenced")
    }

    private mutating func giveUp(_ target: Target, _ why: String) -> PoolAlert {
        tries[target] = (LockReleaseDecider.attempts, .distantFuture)
        let text = target.client.failureText(host: target.host, reason: why)
        return PoolAlert(.locksKept, target.host, text)
    }
}

extension ManagerReport {
    var diskClients: [DiskClient] { DiskClient.all(facts, running) }
}

extension IncarnationsReport.Host {
    /// Whether this incarnation is certified dead, did not leave cleanly, and no later incarnation was seen.
    ///
    /// A later incarnation has the same client name, and its own mount has freed the old locks.
    fileprivate var isDeadWithLocks: Bool {
        !isMember && isCertified && newestNumber == number && reason != nil && reason != .left
            && [.member, .fenced, .unguarded].contains(phase) && !mayHaveWithdrawn
    }
}
