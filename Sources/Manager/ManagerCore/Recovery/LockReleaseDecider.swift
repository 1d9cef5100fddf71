package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// Decides which clients of dead hosts the master takes over, so that their storage frees the disk locks.
///
/// A take-over of a living host's client would take the disks away from its guests. No order waits for it.
package struct LockReleaseDecider: Sendable {
    package struct NFSClient: Hashable, Sendable {
        package let server: String
        package let port: UInt16
        package let name: String
        package let minorVersion: UInt32
        /// NFSv3: the address that the dead host used; nil for NFSv4.
        package let source: String?
    }

    /// Who holds the locks.
    package enum Holder: Hashable, Sendable {
        case nfs(NFSClient)
        /// They are blocklisted.
        case ceph(CephClients)

        fileprivate var sortKey: String {
            switch self {
            case .nfs(let client): "\(client.server) \(client.name)"
            case .ceph(let clients): clients.addresses.first ?? ""
            }
        }
    }

    /// The clients of one dead life at one server or cluster.
    package struct Target: Hashable, Sendable {
        package let host: String
        package let removedIn: UInt64
        package let holder: Holder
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
            func add(_ holder: Holder, isTwin: (AgentReport) -> Bool) {
                let twin = lives.hosts.first { $0.row != host.row && reports[$0.row].map(isTwin) == true }
                targets.insert(
                    Target(host: host.name, removedIn: host.removedIn, holder: holder, twin: twin?.name)
                )
            }
            for mount in report.facts?.nfsMounts ?? [] {
                guard let name = mount.client ?? (mount.ownAddress == nil ? nil : mount.lockName) else {
                    continue
                }
                let client = NFSClient(
                    server: mount.server,
                    port: mount.port,
                    name: name,
                    minorVersion: mount.version == "4.2" ? 2 : 1,
                    source: mount.ownAddress
                )
                add(.nfs(client)) { ($0.facts?.nfsMounts ?? []).contains { $0.sharesClient(with: mount) } }
            }
            for clients in CephClients.merged(report.cephClients) {
                let own = Set(clients.addresses)
                add(.ceph(clients)) { $0.cephClients.contains { !own.isDisjoint(with: $0.addresses) } }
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
        return due.sorted { ($0.host, $0.holder.sortKey) < ($1.host, $1.holder.sortKey) }
    }

    /// Records the result of a take-over; `error` is nil after a success.
    package mutating func ended(_ target: Target, error: String?, now: MonotonicInstant) -> PoolAlert? {
        running.remove(target)
        let count = (tries[target]?.count ?? 0) + 1
        tries[target] = (count, error == nil ? .distantFuture : now + LockReleaseDecider.pause)
        if let error { return count < LockReleaseDecider.attempts ? nil : giveUp(target, error) }
        let deed =
            switch target.holder {
            case .nfs(let client):
                "the NFS server \(client.server) \(client.source == nil ? "has dropped" : "was told to drop")"
                    + " any locks of '\(client.name)', the client name"
            case .ceph(let clients): "Ceph has blocklisted the RBD clients (\(clients.addresses.count))"
            }
        return PoolAlert(.locksReleased, target.host, "\(deed) of \(target.host), which is certified dead")
    }

    private mutating func giveUp(_ target: Target, _ why: String) -> PoolAlert {
        tries[target] = (LockReleaseDecider.attempts, .distantFuture)
        let text =
            switch target.holder {
            case .nfs(let client):
                "the NFS server \(client.server) keeps the locks of \(target.host): \(why). VMs with disks there"
                    + " start when "
                    + (client.source == nil
                        ? "the lease runs out, which can take 105 s" : "\(target.host) has booted")
            case .ceph:
                "the RBD clients of \(target.host) are not blocklisted: \(why). Each start of its VMs tries again;"
                    + " if that fails too, the guest's first write can take 30 s"
            }
        return PoolAlert(.locksKept, target.host, text)
    }
}

extension AgentReport {
    var cephClients: [CephClients] { running.flatMap { $0.cephClients ?? [] } }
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
