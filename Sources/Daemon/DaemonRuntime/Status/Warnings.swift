import Config
import Control
import DaemonAPI
import DaemonRules
import Health
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout

/// Warnings about reduced protection, which are logged at startup and shown in every status.
enum SafetyWarnings {
    /// The warnings that follow from the configuration alone.
    static func ofConfiguration(_ settings: DaemonSettings) -> [Condition] {
        let checks: [(Condition.Code, Bool)] = [
            (.removalLimitOff, settings.policy.removalLimit == 0),
            (.selfFenceLimitOff, settings.policy.selfFenceLimit == 0),
            (.crashLimitOff, settings.policy.crashLimit == 0),
            (.softdogAllowed, settings.fencing.allowSoftdog),
            (.noGuestCgroup, settings.fencing.guestCgroup == nil && settings.xapi == nil),
            (.oneNetwork, settings.heartbeat.networks.count == 1),
        ]
        return checks.filter(\.1).map { Condition($0.0) }
    }

    /// Warns of the hosts that lose many heartbeats.
    ///
    /// If this host hears several peers and loses heartbeats of them all, the warning names this host.
    static func packetLoss(_ facts: DaemonFacts) -> [Condition] {
        guard let figures = facts.loop?.figures, let engine = facts.engine else { return [] }
        let heard = engine.view.members.without(engine.own).filter { engine.peers[$0].isHeard }
        return facts.settings.heartbeat.networks.prefix(4).enumerated().flatMap { index, network in
            let lossy = heard.filter(figures.lossyPeers[index].contains)
            let hosts = lossy.count > 1 && lossy == heard ? [engine.own] : lossy
            return hosts.map {
                Condition(.packetLoss, .host(facts.name($0)), ["network": network.name])
            }
        }
    }

    /// A restart was requested, but the new daemon could not take over.
    static func restartWaits(_ obstacle: String) -> Condition {
        Condition(.restartWaits, ["error": obstacle])
    }

    /// A port that `interfaces` names is not there, or not there any more.
    static func portMissing(_ port: String, _ network: HeartbeatNetwork, _ file: String) -> Condition {
        Condition(.portMissing, ["file": file, "port": "\(port) of heartbeat network \(network.name)"])
    }

    /// A port that `interfaces` names was never connected.
    static func portUnused(_ port: String, _ network: HeartbeatNetwork) -> Condition {
        Condition(.portUnused, ["network": network.name, "port": port])
    }

    /// A ping target has not answered since the daemon's start.
    static func pingTargetUnheard(
        _ pingTarget: NetworkAddress,
        _ network: HeartbeatNetwork
    ) -> Condition {
        Condition(.pingTargetUnheard, ["network": network.name, "target": "\(pingTarget)"])
    }

    /// The times in this host's `xhad.conf` are not those for which the statefile was formatted.
    static func otherTimes(_ own: TimingSettings, pool: TimingChoice) -> Condition? {
        guard own.choice != pool else { return nil }
        return Condition(.otherTimes, ["timing": own.words])
    }

    /// The statefile does not allow the majority lease that the settings ask for.
    static func otherMajorityLease(_ settings: DaemonSettings, _ header: StatefileHeader) -> Condition? {
        let (wanted, stated) = (settings.timing.majorityLease, header.majorityLease)
        // A pool configuration states the value itself.
        guard settings.pool == nil, wanted != stated,
            header.hostNames.count(where: { !$0.isEmpty }) > 2
        else {
            return nil
        }
        return Condition(.otherMajorityLease, ["wanted": "\(wanted)", "stated": "\(stated)"])
    }

    /// The pool has moved, and the configuration still names the old statefile.
    static func moved(_ settings: DaemonSettings) -> Condition? {
        guard let former = settings.statefile.movedFrom else { return nil }
        let line = StatefileSettings.line(naming: settings.statefile.source.address)
        return Condition(
            .statefileMoved,
            ["path": settings.statefile.path, "file": settings.file, "former": "\(former)", "line": line]
        )
    }

    /// The warnings that follow from what this host is.
    static func ofHost(_ settings: DaemonSettings) -> [Condition] {
        [virtualHost(VirtualHost.evidence(), watchdog: settings.timing.derived.watchdog)].compactMap { $0 }
    }

    /// A heartbeat port is one that the kernel lets any account bind.
    static func unprivilegedPort(_ settings: DaemonSettings) -> Condition? {
        let first = SmallFile.firstLine(of: "/proc/sys/net/ipv4/ip_unprivileged_port_start").flatMap {
            Int($0)
        }
        let port = settings.heartbeat.networks.map(\.bind.port).first { $0 >= min(first ?? 1024, 1024) }
        return port.map { Condition(.unprivilegedPort, ["port": "\($0)"]) }
    }

    /// This host is a virtual machine, whose clock may miss time.
    static func virtualHost(_ evidence: String?, watchdog: TimeSpan) -> Condition? {
        guard let evidence else { return nil }
        return Condition(.virtualHost, ["evidence": evidence, "limit": "\(watchdog)"])
    }

    /// The sleep ban could not be written.
    static func maySleep(_ error: SystemError) -> Condition {
        Condition(.maySleep, ["error": "\(error)"])
    }

    /// A statefile fault that may recur, shown in every status until the daemon restarts.
    ///
    /// Returns nil for faults whose current state the status already shows.
    static func doubt(_ doubt: StatefileDoubt) -> Condition? {
        switch doubt {
        case .notKept, .divided: return nil
        case .wentBack:
            // The text has no figures, so repeated faults produce only one warning.
            return Condition(.statefileWentBack)
        case .otherWriter(let incarnation): return Condition(.hostNameTwice, ["boot": "\(incarnation.boot)"])
        }
    }

    /// The kernel reports that the path may repeat writes, but the configuration denies it.
    static func repeatsDenied(_ statefile: StatefileSettings, _ facts: DeviceFacts) -> Condition? {
        guard facts.mayRepeatWrites, !statefile.pathMayRepeatWrites(facts) else { return nil }
        return Condition(.multipathRepeatsDenied, ["path": statefile.path])
    }

    /// A host's death can stall the statefile for longer than the present members survive.
    static func storageStall(_ facts: DaemonFacts) -> Condition? {
        guard let storage = facts.device?.clusterStorage, let engine = facts.engine else { return nil }
        let members = engine.view.members.count
        let cover = StallCover(
            storage,
            timing: facts.settings.timing.choice,
            majorityLease: min(facts.settings.timing.majorityLease, facts.header?.majorityLease ?? .zero),
            hostCount: members > 0 ? members : facts.hosts.count { !$0.isEmpty }
        )
        return cover.isEnough ? nil : Condition(.storageStall, ["reason": "\(cover)"])
    }

    /// Datagrams queued for dead peers can fill the send buffer, so that live peers do not hear this host.
    ///
    /// `bytes` is the size of that buffer.
    static func smallSendRoom(_ network: String, bytes: Int, peers: Int) -> Condition? {
        let needed = peers * SendRoom.ofOneReceiver
        guard bytes < needed else { return nil }
        return Condition(
            .smallSendBuffer,
            ["network": network, "bytes": "\(bytes)", "peers": "\(peers)", "needed": "\(needed)"]
        )
    }

    /// Memory that may be paged out.
    static func notLocked(_ error: SystemError) -> Condition {
        Condition(.noMlock, ["error": "\(error)"])
    }

    /// A thread without its priority.
    static func notRealtime(_ thread: String, _ grant: RealtimeGrant) -> Condition? {
        switch grant {
        case .granted, .ordinary: return nil
        case .refused: return Condition(.noRealtime, ["thread": thread, "error": "\(grant)"])
        }
    }

    /// No immediate reset by sysrq.
    static func noSysrq(_ path: String) -> Condition {
        Condition(.noSysrq, ["path": path])
    }

    /// The software watchdog is in use.
    static func softdog(_ facts: WatchdogFacts) -> Condition {
        Condition(.softdog, ["path": facts.path])
    }

    /// An earlier run armed the watchdog, but a module parameter prevents it from resetting the host.
    static func resetsNothing(_ facts: WatchdogFacts, _ limit: WatchdogLimit?) -> Condition? {
        guard let limit else { return nil }
        return Condition(
            .resetsNothing,
            ["path": facts.path, "reason": "\(limit)", "module": limit.found.module]
        )
    }

    /// Once armed, the watchdog runs until the host is off.
    static func noWayOut(_ facts: WatchdogFacts) -> Condition? {
        guard facts.hasNoWayOut == true else { return nil }
        return Condition(.nowayout, ["path": facts.path])
    }

    /// softdog stops on a kernel panic, so the host hangs unless the kernel reboots by itself.
    static func panicStandsStill(_ facts: WatchdogFacts, kernelPanic: String?) -> Condition? {
        guard facts.isSoftdog, kernelPanic == "0" else { return nil }
        return Condition(.softdogPanic, ["path": facts.path])
    }

    /// The watchdog cannot warn the kernel before its timeout.
    static func noPretimeout(_ facts: WatchdogFacts) -> Condition {
        Condition(.noPretimeout, ["path": facts.path, "identity": facts.identity])
    }
}
