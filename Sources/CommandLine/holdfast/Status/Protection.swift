import DaemonAPI

/// Lists the reasons why one host's guests are not fully protected.
struct Protection {
    struct Shortcoming {
        enum Kind {
            case fault
            /// Hosts are outside the liveset, which may be planned.
            case absence
            /// It ends by itself within seconds.
            case passing
        }

        var kind = Kind.fault
        var sentence: String
        /// What to do; nil if the sentence says it.
        var advice: String?
    }

    private(set) var all: [Shortcoming] = []

    var shortcomings: [String] { all.map(\.sentence) }
    var isFull: Bool { all.isEmpty }

    private static let checkNetwork = "check the cables and switch ports of the heartbeat networks"

    init(of report: StatusReport) {
        addStanding(report)
        // A host that has left does no rounds, so it knows nothing of the storage or its peers.
        guard !report.hasLeft else { return }
        addStatefile(report)
        addNetworks(report)
        addPeers(report)
        for warning in report.warnings where warning.code == "xapi-failed" { add(warning.message) }
        for fault in report.managerFaults ?? [] { add(fault) }
    }

    private mutating func add(_ sentence: String, _ advice: String? = nil, kind: Shortcoming.Kind = .fault) {
        all.append(Shortcoming(kind: kind, sentence: sentence, advice: advice))
    }

    private mutating func addStanding(_ report: StatusReport) {
        if report.isHAOff {
            let command = report.isUnderXAPI == true ? "xe pool-ha-enable" : "holdfast pool ha-enable"
            let own = report.fencing.isArmed ? "" : ", and this host is not armed"
            add("high availability is off for the pool\(own)", "turn it on with '\(command)'")
            if report.phase != .unguarded, report.joinObstacle?.obstacle ?? .poolDisabled == .poolDisabled {
                return
            }
        } else if report.poolState == .enabling, report.epoch > 0 {
            add(
                "the pool is still enabling: no VM is restarted before every host has joined",
                "start the hosts that are missing"
            )
        }
        if let seconds = report.secondsToJoin {
            add(
                "this host has just started, and is not protected yet",
                "wait: it joins by itself, usually within \(seconds) s",
                kind: .passing
            )
        } else if report.phase == .heldOut {
            add(Protection.sentence(of: .heldOut), HoldOutWords.advice(on: report.host))
        } else if report.phase != .member {
            let rejoin = report.phase == .left && report.isUnderXAPI != true
            add(
                Protection.sentence(of: report.phase)
                    + (report.joinObstacle.map { ". \($0.sentence)" } ?? ""),
                rejoin ? "let it join again with 'systemctl restart holdfastd'" : nil
            )
        }
        guard report.phase == .member || report.phase == .leaving else { return }
        if !report.fencing.isArmed {
            add(
                "the watchdog is not armed: \(report.fencing.error ?? "no device was opened")",
                "check the watchdog with 'holdfast watchdog info'"
            )
        }
        if report.lease.ground == .none { add("this host has no lease: it is about to fence itself") }
        if let sentence = report.lease.majoritySentence {
            add("\(sentence); it fences itself then, unless the storage is back")
        }
    }

    private mutating func addStatefile(_ report: StatusReport) {
        let (statefile, repair) = (report.statefile, "repair this host's path to the storage")
        guard statefile.isLive else {
            // Such a host only reads so far.
            if statefile.error == nil,
                report.joinObstacle?.obstacle == .earlierLife || report.secondsToJoin != nil
            {
                return
            }
            let place = "statefile \(statefile.path)"
            var error = statefile.error ?? "it has not answered lately"
            // Do not repeat the long address.
            if error.hasPrefix(place + ": ") { error.removeFirst(place.count + 2) }
            if report.phase != .left { add("the \(place) cannot be used: \(error)", repair) }
            return
        }
        for path in statefile.paths where path.state == "failed" {
            add("the path to the statefile over \(path.name) has failed; other paths work", repair)
        }
        if statefile.isHanging, let error = statefile.error { add(error, repair) }
    }

    private mutating func addNetworks(_ report: StatusReport) {
        // A daemon that has never read the statefile has not opened its sockets either.
        guard !report.hosts.isEmpty else { return }
        if report.hold {
            add(
                "a hold is in force: no host hears another, only the statefile shows who is alive",
                Self.checkNetwork
            )
        }
        var settling: [String] = []
        for host in report.hosts where host.isOwn || host.standing == .member && report.readsSlot(of: host) {
            let name = host.isOwn ? "this host" : host.name
            switch LinkVerdict(of: host, in: report) {
            case .ok: break
            case .settling: settling.append(host.name)
            case .unproved:
                add(
                    "the links of \(name) have only just come up, or its ping target does not answer",
                    "run 'holdfast status' on \(name)"
                )
            case .down:
                add(
                    "a heartbeat link of \(name) is down or its ping target does not answer",
                    Self.checkNetwork
                )
            }
        }
        if !settling.isEmpty, report.phase == .member {
            add(
                "the network of \(PlainWords.list(settling)) has just come up, and is trusted after"
                    + " \(report.timing.settlingSeconds) s",
                "wait a moment; if this stays, run 'holdfast status' on \(settling[0])",
                kind: .passing
            )
        }
        for network in report.networks where !network.isOpen || network.error != nil {
            add(
                "heartbeat network \(network.name): \(network.error ?? "its socket is not open")",
                Self.checkNetwork
            )
        }
    }

    private mutating func addPeers(_ report: StatusReport) {
        for host in report.hosts where host.standing == .member && !host.isOwn && report.phase != .left {
            if host.phase == .unguarded {
                add("\(host.name) runs unguarded after an emergency disable", "reboot \(host.name)")
            } else if host.phase == .left, report.isHAOff {
                continue
            } else if !host.isHeard {
                add(
                    "\(host.name) is not heard over the network",
                    "check the power and the network of \(host.name)"
                )
            } else if !host.isStorageLive, report.statefile.isLive {
                add("\(host.name) has lost its storage", "repair the path from \(host.name) to the storage")
            }
        }
        let gone = report.hosts.filter { $0.standing != .member && !$0.isOwn }.map(\.name)
        if !gone.isEmpty, report.phase == .member {
            add(
                "out of the pool: \(gone.joined(separator: ", ")); see 'holdfast why \(gone[0])'",
                kind: .absence
            )
        }
        for host in report.hosts {
            guard let wait = host.majorityWaitMilliseconds else { continue }
            add(
                "\(host.name) may still run with other silent hosts, so it counts as alive for up to \(wait / 1000) s;"
                    + " see 'holdfast why \(host.name)'"
            )
        }
        guard report.isUnderXAPI == true else { return }
        if report.phase == .member, report.master == nil {
            add("no host holds the master lock, so XAPI restarts no VM until one claims it")
        }
        if let master = report.master, gone.contains(master) {
            add("the coordinator \(master) has left without a death certificate, so no VM is restarted")
        }
    }

    private static func sentence(of phase: PhaseWord) -> String {
        switch phase {
        case .empty, .joining: "this host has not joined yet"
        case .member: "this host is a member"
        case .leaving: "this host is leaving"
        case .left: "this host has left the pool, and is not armed"
        case .fenced: "this host has fenced itself"
        case .unguarded: "this host runs unguarded after an emergency disable"
        case .heldOut: HoldOutWords.problem("this host")
        case .disabled: "this host is not armed"
        }
    }
}

/// What every host says about one that stays out.
enum HoldOutWords {
    static func problem(_ host: String) -> String {
        "\(host) stays out of the pool by itself, because it has failed too often"
    }

    static func advice(on host: String) -> String {
        "repair the cause, then run 'holdfast host clear-hold-out' on \(host)"
    }
}

extension StatusReport {
    func isHeldOut(_ host: HostReport) -> Bool { host.phase == .heldOut && sees(host) }

    /// The newest view that any host shows.
    var newestEpochShown: UInt64 { hosts.map(\.epoch).max() ?? 0 }

    /// The pool has views, and this run of the host's daemon has adopted none of them.
    var isOutsideOfThePool: Bool { epoch == 0 && newestEpochShown > 0 }

    var isHAOff: Bool { poolState == .disabled }

    var isRehearsing: Bool { warnings.contains { $0.code == RehearsalReport.warningCode } }

    /// How long a daemon that has just started may still wait, by design; nil if it is late or hindered.
    var secondsToJoin: Int? {
        // A host that hears working members forms no pool of its own. It is about to be admitted.
        let isAwaited = joinObstacle?.obstacle == .notCertified && !membersElsewhere.isEmpty
        let margin = isAwaited ? 30_000 : 10_000
        let left = (timing.largestCertainlyDeadMilliseconds + margin - daemonAgeMilliseconds) / 1000
        let waits = isAwaited || [nil, .earlierLife, .quarantine].contains(joinObstacle?.obstacle)
        return [.empty, .joining].contains(phase) && waits && statefile.error == nil && left > 0 ? left : nil
    }

    /// This host has left a pool that goes on without it.
    var hasLeft: Bool { phase == .left && !isHAOff }

    /// Why this host's manager has an old or empty picture of the other hosts; nil if it is current.
    var blindness: String? {
        guard !isHAOff, hasLeft || epoch == 0 || !statefile.isLive else { return nil }
        let cause = hasLeft ? "left the pool" : epoch == 0 ? "not joined yet" : "lost the statefile"
        return "\(host) has \(cause), so it cannot judge the other hosts; ask on one of them"
    }

    /// Whether what the host says in its slot is current.
    func readsSlot(of host: HostReport) -> Bool { statefile.isLive && host.isStorageLive }

    /// Whether the host gives any sign of life.
    func sees(_ host: HostReport) -> Bool { host.isOwn || host.isHeard || host.isStorageLive }

    /// Two heartbeats of a member in a row are missing, which shows long before it is unheard.
    func isLate(_ host: HostReport) -> Bool {
        !host.isOwn && host.standing == .member && host.phase != .left
            && host.heartbeatAgeMilliseconds ?? .max > timing.lateHeartbeatMilliseconds
    }

    /// The hosts that are armed and alive in a pool that this host has not joined, or has left.
    var membersElsewhere: [String] {
        guard phase != .member, phase != .leaving, joinObstacle?.obstacle != .poolDisabled else { return [] }
        // The slot of a powered-off host still shows its last state.
        return hosts.filter { !$0.isOwn && $0.isHeard && $0.phase == .member }.map(\.name)
    }
}
