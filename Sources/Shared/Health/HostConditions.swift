package import DaemonAPI

extension StatusReport {
    /// All conditions that this host knows of, ranked.
    ///
    /// `managers` are those that its manager has found; there are none below XAPI.
    package func conditions(with managers: [Condition]) -> [Condition] {
        let own = warnings
        if hasLeft, managers.contains(where: { $0.code == .hostInMaintenance && $0.subject == .host(host) }) {
            return ([Condition(.ownMaintenance, .host(host))] + own).ranked
        }
        // Report only one condition for a host that awaits a statefile or is isolated. All else that it knows
        // follows from that condition, or is old.
        if let path = awaitedStatefile {
            return [Condition(.statefileAbandoned, .host(host), ["path": path])]
        }
        if let length = gate?.isolatedMilliseconds {
            let details = ["seconds": "\(length / 1000)", "cause": isolationCause]
            return [Condition(gate?.isOpen == true ? .isolatedEmpty : .isolated, .host(host), details)]
        }
        let hosts = HostConditions(report: self, managers: managers).all
        // While high availability is off, nothing is promised that could be checked.
        let managers = isHAOff ? managers.filter { $0.code != .notChecked } : managers
        // Leave out the manager's conditions while this host is outside the pool, because they are old.
        let all = hosts + own + (phase == .member || isHAOff ? managers : [])
        return (isUnderXAPI == true ? all.map(\.underXAPI) : all).ranked
    }

    /// Why an isolated host has no lease, as sentences without the last full stop.
    private var isolationCause: String {
        guard !statefile.isLive else { return "The statefile has just come back" }
        let peers = hosts.filter { $0.standing == .member && !$0.isOwn }
        let (heard, unheard) = (peers.filter(\.isHeard), peers.filter { !$0.isHeard })
        let isBehindGate = statefile.path.hasPrefix("/") && gate?.isOpen != true
        let storage =
            isBehindGate
            ? "Its closed gate cuts its path to the statefile" : "It does not reach the statefile"
        guard !heard.isEmpty else { return "\(storage), and it hears no other host" }
        let restarted = heard.filter { $0.phase != .member }
        let obstacle =
            if !unheard.isEmpty {
                "it hears \(PlainWords.list(heard.map(\.name))), but not \(PlainWords.list(unheard.map(\.name)))"
            } else if !restarted.isEmpty {
                "\(PlainWords.list(restarted.map(\.name))) left the pool meanwhile"
            } else {
                "they do not answer its heartbeats; check its routes and its firewall"
            }
        return "\(storage), so it needs the word of the other hosts: \(obstacle)"
    }
}

/// The conditions of the hosts, their storage and their networks, from the status of one daemon.
private struct HostConditions {
    let report: StatusReport
    let managers: [Condition]

    private var own: Condition.Subject { .host(report.host) }

    var all: [Condition] {
        // A host that has left does no rounds, so it knows nothing of the storage or its peers.
        let faults = report.hasLeft ? [] : statefile + networks + members + absentHosts + coordinator
        return standing(hasFaults: faults.contains { $0.severity != .pending }) + lease + faults
    }

    private func standing(hasFaults: Bool) -> [Condition] {
        var found: [Condition] = []
        if report.isHAOff {
            let command = report.isUnderXAPI == true ? "xe pool-ha-enable" : "holdfast pool ha-enable"
            let state = report.fencing.isArmed ? "" : ", and this host is not armed"
            found.append(Condition(.poolNotActive, .pool, ["command": command, "state": state]))
            if report.phase != .unguarded, report.joinObstacle?.obstacle ?? .poolDisabled == .poolDisabled {
                return found
            }
        } else if report.poolState == .enabling, report.epoch > 0 {
            found.append(Condition(.poolEnabling))
        }
        if let seconds = report.secondsToJoin {
            return found + [
                Condition(hasFaults ? .joiningWithFaults : .joining, own, ["seconds": "\(seconds)"])
            ]
        }
        let state: String
        switch report.phase {
        case .member: return found
        case .quarantined: return found + [Condition(.ownQuarantine, own)]
        case .unguarded: return found + [Condition(.hostUnguarded, own)]
        case .left where report.isUnderXAPI != true: return found + [Condition(.left, own)]
        case .left: state = "has left the pool, and is not armed"
        case .empty, .joining: state = "has not joined yet"
        case .leaving: state = "is leaving"
        case .fenced: state = "has fenced itself"
        case .disabled: state = "is not armed"
        }
        let reason = report.joinObstacle.map { ". \($0.message)" } ?? ""
        return found + [Condition(.notMember, own, ["state": state + reason])]
    }

    private var lease: [Condition] {
        guard report.phase == .member || report.phase == .leaving, !report.isHAOff else { return [] }
        var found: [Condition] = []
        if !report.fencing.isArmed {
            let error = report.fencing.error ?? "no device was opened"
            found.append(Condition(.watchdogNotArmed, own, ["error": error]))
        }
        for host in report.hosts
        where host.standing == .member && host.isStorageLive && host.cannotPromise == true {
            let cause =
                (host.isOwn ? report.statefile.lateWriteWait : nil) ?? "'holdfast status' there says why"
            found.append(Condition(.noLeaseHelp, .host(host.name), ["cause": cause]))
        }
        if let obstacle = report.gate?.obstacle, obstacle.kind != .xapi {
            found.append(Condition(.noGate, own, ["reason": obstacle.description]))
        }
        if report.lease.ground == .none { found.append(Condition(.noLease, own)) }
        if let partners = report.lease.partners, let left = report.lease.majorityLeftMilliseconds {
            let details = ["partners": partners.joined(separator: ", "), "seconds": "\(left / 1000)"]
            found.append(Condition(.majorityLease, own, details))
        }
        return found + (report.lease.partners ?? []).map { Condition(.storageLost, .host($0)) }
    }

    private var statefile: [Condition] {
        let statefile = report.statefile
        guard !statefile.isLive else {
            let failed = statefile.paths.filter { $0.state == .failed }
            let hang = statefile.isHanging ? statefile.error : nil
            return failed.map { Condition(.pathFailed, own, ["path": $0.name]) }
                + [hang].compactMap { $0.map { Condition(.statefileHangs, own, ["error": $0]) } }
        }
        // A host that still waits to join has not lost the statefile; so far it only reads.
        let isWaiting = report.joinObstacle?.obstacle == .earlierIncarnation || report.secondsToJoin != nil
        guard statefile.error != nil || !isWaiting, report.phase != .left else { return [] }
        var error = statefile.error ?? "it has not answered lately"
        // Do not repeat the long address.
        let place = "statefile \(statefile.path): "
        if error.hasPrefix(place) { error.removeFirst(place.count) }
        let details = ["path": statefile.path, "error": error]
        let isGeneral = report.phase == .member && report.lease.ground == .allLost
        return [
            isGeneral
                ? Condition(.statefileLost, .pool, details) : Condition(.statefileUnusable, own, details)
        ]
    }

    private var networks: [Condition] {
        // A daemon that has never read the statefile has not opened its sockets either.
        guard !report.hosts.isEmpty else { return [] }
        var found = report.hold ? [Condition(.networkHold)] : []
        for host in report.hosts where host.isOwn || host.standing == .member && report.readsSlot(of: host) {
            let subject = Condition.Subject.host(host.name)
            switch LinkVerdict(of: host, in: report) {
            case .ok: break
            case .settling where report.phase != .member: break
            case .settling:
                found.append(
                    Condition(.linkSettling, subject, ["seconds": "\(report.timing.settlingSeconds)"])
                )
            case .unproved: found.append(Condition(.linkUnproved, subject))
            case .down: found.append(Condition(.linkDown, subject))
            }
        }
        for network in report.networks where !network.isOpen || network.error != nil {
            let error = network.error ?? "its socket is not open"
            found.append(Condition(.networkFailed, own, ["network": network.name, "error": error]))
        }
        return found
    }

    private var members: [Condition] {
        guard report.phase != .left else { return [] }
        let members = report.hosts.filter { $0.standing == .member }
        let heard = members.filter { $0.phase == .member && !report.isLate($0) }.map(\.name)
        return members.filter { !$0.isOwn }.compactMap { host in
            let subject = Condition.Subject.host(host.name)
            if host.phase == .unguarded { return Condition(.hostUnguarded, subject) }
            if host.phase == .left, report.isHAOff { return nil }
            let isRunning = host.isStorageLive && host.mayBeOff != true
            if !host.isHeard, isRunning, !report.hold, !report.isHAOff, report.phase == .member {
                return Condition(.heartbeatsLost, subject)
            }
            if !host.isHeard { return Condition(.hostUnheard, subject) }
            if !host.isStorageLive, report.statefile.isLive { return Condition(.storageLost, subject) }
            guard report.phase == .member, !report.isHAOff else { return nil }
            // A member that has booted is heard again before a view has removed its former incarnation.
            if host.phase != .member, host.phase != .leaving { return absence(of: host) }
            if report.isLate(host) { return Condition(.heartbeatsLate, subject) }
            guard heard.contains(host.name), report.readsSlot(of: host) else { return nil }
            let missing = heard.filter { $0 != host.name && !host.hears.contains($0) }
            if !missing.isEmpty { return Condition(.hostDeaf, subject, ["peers": PlainWords.list(missing)]) }
            return isUnreachableForXAPI(host) ? Condition(.xapiUnreachable, subject) : nil
        }
    }

    /// Whether XAPI cannot reach `host`; it uses only the management network, which is the first one.
    private func isUnreachableForXAPI(_ host: HostReport) -> Bool {
        guard report.isUnderXAPI == true, let network = report.networks.first else { return false }
        return network.heartbeatAgesMilliseconds[host.name] ?? .max > report.timing.networkTimeoutMilliseconds
    }

    private var absentHosts: [Condition] {
        var found = report.hosts.compactMap { host in
            host.majorityWaitMilliseconds.map {
                Condition(.majorityWait, .host(host.name), ["seconds": "\($0 / 1000)"])
            }
        }
        guard report.phase == .member, !report.isHAOff else { return found }
        found += report.hosts.filter { $0.standing != .member && !$0.isOwn }.compactMap(absence)
        if report.hosts.count == 1, report.isUnderXAPI != true { found.append(Condition(.oneHost)) }
        return found
    }

    /// The condition of a peer that does not work as a member; nil if it is in maintenance.
    private func absence(of host: HostReport) -> Condition? {
        let subject = Condition.Subject.host(host.name)
        return switch HostState(of: host, in: report, managers, hasReported: false) {
        case .inMaintenance: nil
        case .quarantined: Condition(.hostQuarantined, subject)
        case .joining: Condition(.hostJoining, subject)
        case .unguarded: Condition(.hostUnguarded, subject)
        case let state: Condition(.hostAbsent, subject, ["state": state.rawValue])
        }
    }

    private var coordinator: [Condition] {
        guard report.isUnderXAPI == true else { return [] }
        guard let master = report.master else {
            return report.phase == .member ? [Condition(.noCoordinator)] : []
        }
        let isGone = report.hosts.contains { $0.name == master && !$0.isOwn && $0.standing != .member }
        return isGone ? [Condition(.coordinatorGone, .host(master))] : []
    }
}
