package import DaemonAPI

extension StatusReport {
    package func isQuarantined(_ host: HostReport) -> Bool { host.phase == .quarantined && sees(host) }

    /// The newest view that any host shows.
    package var newestEpochShown: UInt64 { hosts.map(\.epoch).max() ?? 0 }

    /// The pool has views, and this run of the host's daemon has adopted none of them.
    package var isOutsideOfThePool: Bool { epoch == 0 && newestEpochShown > 0 }

    package var isHAOff: Bool { poolState == .disabled }

    /// How long a daemon that has just started may still wait, by design; nil if it is late or hindered.
    package var secondsToJoin: Int? {
        // A host that hears working members forms no pool of its own. It is about to be admitted.
        let isAwaited = joinObstacle?.obstacle == .notCertified && !membersElsewhere.isEmpty
        let margin = isAwaited ? 30_000 : 10_000
        let left = (timing.largestCertainlyDeadMilliseconds + margin - daemonAgeMilliseconds) / 1000
        let waits = isAwaited || [nil, .earlierIncarnation, .lateWriteWait].contains(joinObstacle?.obstacle)
        return [.empty, .joining].contains(phase) && waits && statefile.error == nil && left > 0 ? left : nil
    }

    /// This host has left a pool that goes on without it.
    package var hasLeft: Bool { phase == .left && !isHAOff }

    /// Why this host's manager has an old or empty picture of the other hosts; nil if it is current.
    package var blindness: String? {
        guard !isHAOff, hasLeft || epoch == 0 || !statefile.isLive else { return nil }
        let cause = hasLeft ? "left the pool" : epoch == 0 ? "not joined yet" : "lost the statefile"
        return "\(host) has \(cause), so it cannot judge the other hosts; ask on one of them"
    }

    /// Whether what the host says in its slot is current.
    package func readsSlot(of host: HostReport) -> Bool { statefile.isLive && host.isStorageLive }

    /// Whether the host gives any sign of life.
    package func sees(_ host: HostReport) -> Bool { host.isOwn || host.isHeard || host.isStorageLive }

    /// Two heartbeats of a member in a row are missing, which shows long before it is unheard.
    package func isLate(_ host: HostReport) -> Bool {
        !host.isOwn && host.standing == .member && host.phase != .left
            && host.heartbeatAgeMilliseconds ?? .max > timing.lateHeartbeatMilliseconds
    }

    /// The hosts that are armed and alive in a pool that this host has not joined, or has left.
    package var membersElsewhere: [String] {
        guard phase != .member, phase != .leaving, joinObstacle?.obstacle != .poolDisabled else { return [] }
        // The slot of a powered-off host still shows its last state.
        return hosts.filter { !$0.isOwn && $0.isHeard && $0.phase == .member }.map(\.name)
    }
}
