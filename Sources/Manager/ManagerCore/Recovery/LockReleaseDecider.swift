package import DaemonAPI
import ManagerAPI
package import PoolModel

/// Decides which NFS clients of dead hosts the master takes over, so that their servers free the disk locks.
///
/// A take-over of a living host's client would take the disks away from its guests. No start waits for it.
package struct LockReleaseDecider: Sendable {
    /// One client of one dead life at one server.
    package struct Target: Hashable, Sendable {
        package let host: String
        package let removedIn: UInt64
        package let server: String
        package let port: UInt16
        package let client: String
        package let minorVersion: UInt32
        /// NFSv3: the address that the dead host used; nil for NFSv4.
        package let source: String?
        /// Another host that reports the same client name; the take-over is then refused.
        let twin: String?

        /// Whether the take-over is still allowed; a worker asks this just before its last step.
        package func isDue(_ lives: IncarnationsReport, _ reports: [Int: AgentReport], now: MonotonicInstant)
            -> Bool
        {
            LockReleaseDecider.targets(lives, reports, now: now).contains(self)
        }
    }

    private var tries: [Target: (count: Int, next: MonotonicInstant)] = [:]
    /// The take-overs that have not ended yet.
    private var running: Set<Target> = []

    /// Later than this after a host's last sign, its leases have run out, and it may run outside the pool.
    private static let window = TimeSpan.seconds(300)
    private static let attempts = 5
    private static let pause = TimeSpan.seconds(2)

    package init() {}

    /// Whether a failed take-over waits for its next try.
    package var hasRetries: Bool { tries.values.contains { $0.next < .distantFuture } }

    /// Every client that may be taken over at this moment; `reports` are the hosts' last ones, by row.
    package static func targets(
        _ lives: IncarnationsReport,
        _ reports: [Int: AgentReport],
        now: MonotonicInstant
    )
        -> Set<Target>
    {
        guard lives.leads(at: now) else { return [] }
        var targets: Set<Target> = []
        for host in lives.hosts where host.isDeadWithLocks && now - (host.lastSign ?? .distantPast) < window {
            guard let report = reports[host.row], report.number == host.number else { continue }
            for mount in report.facts?.nfsMounts ?? [] {
                guard let client = mount.client ?? (mount.ownAddress == nil ? nil : mount.lockName) else {
                    continue
                }
                let twin = lives.hosts.first { other in
                    let mounts = reports[other.row]?.facts?.nfsMounts ?? []
                    return other.row != host.row && mounts.contains { $0.sharesClient(with: mount) }
                }
                targets.insert(
                    Target(
                        host: host.name,
                        removedIn: host.removedIn,
                        server: mount.server,
                        port: mount.port,
                        client: client,
                        minorVersion: mount.version == "4.2" ? 2 : 1,
                        source: mount.ownAddress,
                        twin: twin?.name
                    )
                )
            }
        }
        return targets
    }

    /// The take-overs to begin now; the caller reports each with `ended`.
    package mutating func due(
        _ lives: IncarnationsReport,
        _ reports: [Int: AgentReport],
        now: MonotonicInstant,
        into notices: inout [PoolAlert]
    ) -> [Target] {
        let targets = LockReleaseDecider.targets(lives, reports, now: now)
        // A finished take-over is remembered while its host stays out, so that it is not repeated.
        tries = tries.filter { target, state in
            let isOut = lives.host(named: target.host)?.isMember == false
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
        return due.sorted { ($0.host, $0.server, $0.client) < ($1.host, $1.server, $1.client) }
    }

    /// Records the result of a take-over; `error` is nil after a success.
    package mutating func ended(_ target: Target, error: String?, now: MonotonicInstant) -> PoolAlert? {
        running.remove(target)
        let count = (tries[target]?.count ?? 0) + 1
        tries[target] = (count, error == nil ? .distantFuture : now + LockReleaseDecider.pause)
        if let error { return count < LockReleaseDecider.attempts ? nil : giveUp(target, error) }
        let deed = target.source == nil ? "has dropped" : "was told to drop"
        return PoolAlert(
            .locksReleased,
            target.host,
            "the NFS server \(target.server) \(deed) any locks of '\(target.client)', the client name of"
                + " \(target.host), which is certified dead"
        )
    }

    private mutating func giveUp(_ target: Target, _ why: String) -> PoolAlert {
        tries[target] = (LockReleaseDecider.attempts, .distantFuture)
        let end =
            target.source == nil ? "the lease runs out, which can take 105 s" : "\(target.host) has booted"
        return PoolAlert(
            .locksKept,
            target.host,
            "the NFS server \(target.server) keeps the locks of \(target.host): \(why). VMs with disks there start"
                + " when \(end)"
        )
    }
}

extension IncarnationsReport.Host {
    /// Whether this life is certified dead, did not leave cleanly, and no later life was seen.
    ///
    /// A later life has the same client name, and its own mount has freed the old locks.
    fileprivate var isDeadWithLocks: Bool {
        !isMember && isCertified && newestNumber == number && reason != nil && reason != .left
            && [.member, .fenced, .unguarded].contains(phase)
    }
}
