import DaemonAPI

/// Lists the reasons why one host's guests are not fully protected.
struct Protection {
    let shortcomings: [String]

    var isFull: Bool { shortcomings.isEmpty }

    init(of report: StatusReport) {
        var found: [String] = []
        switch report.poolState {
        case .active: break
        // A host that adopted no view knows nothing of the pool's state.
        case .enabling where report.isOutsideOfThePool: break
        case .enabling:
            found.append("the pool is still enabling: no VM is restarted before every host has joined")
        case .disabled:
            let command = report.isUnderXAPI == true ? "xe pool-ha-enable" : "holdfast pool ha-enable"
            found.append("high availability is off for the pool; '\(command)' turns it on")
        }
        if report.phase != .member {
            found.append(Protection.sentence(of: report.phase, report.joinObstacle))
        }
        if report.phase == .member || report.phase == .leaving {
            if !report.fencing.isArmed {
                found.append("the watchdog is not armed: \(report.fencing.error ?? "no device was opened")")
            }
            if report.lease.ground == .none {
                found.append("this host has no lease: it is about to fence itself")
            }
            if let sentence = report.lease.majoritySentence {
                found.append("\(sentence); it fences itself then, unless the storage is back")
            }
        }
        // A host that has left does no rounds.
        if !report.statefile.isLive, report.phase != .left {
            let place = "statefile \(report.statefile.path)"
            var error = report.statefile.error ?? "no round succeeded lately"
            // Do not repeat the long address.
            if error.hasPrefix(place + ": ") { error.removeFirst(place.count + 2) }
            found.append("the \(place) cannot be used: \(error)")
        }
        for path in report.statefile.paths where report.statefile.isLive && path.state == "failed" {
            found.append("the path to the statefile over \(path.name) has failed; other paths work")
        }
        if report.statefile.isLive, report.statefile.isHanging, let error = report.statefile.error {
            found.append(error)
        }
        if report.hold {
            found.append("a hold is in force: no host hears another, only the statefile shows who is alive")
        }
        if !report.netOK {
            found.append("a heartbeat link of this host is down or its ping target does not answer")
        }
        for network in report.networks where !network.isOpen || network.error != nil {
            found.append("heartbeat network \(network.name): \(network.error ?? "its socket is not open")")
        }
        found += report.hosts.filter { $0.standing == .member && !$0.isOwn }.compactMap(Protection.error)
        let gone = report.hosts.filter { $0.standing != .member && !$0.isOwn }.map(\.name)
        if !gone.isEmpty, report.phase == .member {
            found.append("not in the liveset: \(gone.joined(separator: ", ")); see 'holdfast why \(gone[0])'")
        }
        found += report.hosts.compactMap(Protection.majorityWait)
        if report.isUnderXAPI == true, report.phase == .member, report.master == nil {
            found.append("no host holds the master lock, so XAPI restarts no VM until one claims it")
        }
        if let master = report.master, report.isUnderXAPI == true, gone.contains(master) {
            found.append(
                "the coordinator \(master) has left without a death certificate, so no VM is restarted"
            )
        }
        found += report.warnings.filter { $0.code == "xapi-failed" }.map(\.message)
        shortcomings = found + (report.managerFaults ?? [])
    }

    private static func majorityWait(for host: HostReport) -> String? {
        guard let wait = host.majorityWaitMilliseconds else { return nil }
        return
            "\(host.name) may still run with other silent hosts, so it counts as alive for up to \(wait / 1000) s;"
            + " see 'holdfast why \(host.name)'"
    }

    /// What is wrong with another member, as this host sees it.
    private static func error(of member: HostReport) -> String? {
        if member.phase == .unguarded { return "\(member.name) runs unguarded after an emergency disable" }
        if !member.isHeard { return "\(member.name) is not heard over the network" }
        if !member.isStorageLive { return "\(member.name) has lost its storage" }
        if !member.netOK {
            return "a heartbeat link of \(member.name) is down or its ping target does not answer"
        }
        return nil
    }

    private static func sentence(of phase: PhaseWord, _ obstacle: JoinObstacleReport?) -> String {
        let state =
            switch phase {
            case .empty: "this host has not started to join"
            case .joining: "this host is not in the liveset yet"
            case .member: "this host is in the liveset"
            case .leaving: "this host is leaving"
            case .left: "this host has left the pool"
            case .fenced: "this host has fenced itself"
            case .unguarded: "this host runs unguarded after an emergency disable"
            case .heldOut: "this host stays out of the liveset by itself"
            case .disabled: "this host is disarmed, the pool is disabled"
            }
        guard let obstacle else { return state }
        return "\(state): \(obstacle.sentence)"
    }
}

extension StatusReport {
    /// The newest view that any host shows.
    var newestEpochShown: UInt64 { hosts.map(\.epoch).max() ?? 0 }

    /// The pool has views, and this run of the host's daemon has adopted none of them.
    var isOutsideOfThePool: Bool { epoch == 0 && newestEpochShown > 0 }

    /// The hosts that are armed and alive in a pool that this host has not joined, or has left.
    var membersElsewhere: [String] {
        guard phase != .member, phase != .leaving, joinObstacle?.obstacle != .poolDisabled else { return [] }
        // The slot of a powered-off host still shows its last state.
        return hosts.filter { !$0.isOwn && $0.isHeard && $0.phase == .member }.map(\.name)
    }
}
