import Config
import Control
import DaemonAPI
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
    static func ofConfiguration(_ settings: DaemonSettings) -> [WarningReport] {
        var list: [WarningReport] = []
        func warn(_ code: Condition.Code, _ message: String) {
            list.append(WarningReport(code, message: message))
        }
        if settings.policy.removalLimit == 0 {
            warn(
                .removalLimitOff,
                "policy.removal-limit = 0: a host that flaps is let in again and again, and its VMs are"
                    + " restarted"
                    + " each time [FAULT-7]"
            )
        }
        if settings.policy.selfFenceLimit == 0 {
            warn(
                .selfFenceLimitOff,
                "policy.self-fence-limit = 0: a host that fences itself after each boot does so for ever"
                    + " [FAULT-8]"
            )
        }
        if settings.policy.crashLimit == 0 {
            warn(
                .crashLimitOff,
                "policy.crash-limit = 0: a host whose daemon keeps crashing is not fenced for that"
            )
        }
        if settings.fencing.allowSoftdog {
            warn(
                .softdogAllowed,
                "fencing.allow-softdog = true: the software watchdog does not reset a host whose kernel"
                    + " hangs, and its"
                    + " VMs may then run twice"
            )
        }
        if settings.fencing.guestCgroup == nil, settings.xapi == nil {
            warn(
                .noGuestCgroup,
                "fencing.guest-cgroup is not set: a host that fences itself cannot prove that its guests have"
                    + " stopped, so its VMs restart as late as after a power loss"
            )
        }
        if settings.heartbeat.networks.count == 1 {
            warn(
                .oneNetwork,
                "one heartbeat network: a single switch or cable can partition the pool; configure a second"
                    + " one"
            )
        }
        return list
    }

    /// A restart was requested, but the new daemon could not take over.
    static func restartWaits(_ obstacle: String) -> WarningReport {
        WarningReport(
            .restartWaits,
            message:
                "the requested restart waits, and this daemon keeps running, because the new daemon would"
                + " fail: \(obstacle)"
        )
    }

    /// A port that `interfaces` names is not there, or not there any more.
    static func portMissing(_ port: String, _ network: HeartbeatNetwork, _ file: String) -> WarningReport {
        WarningReport(
            .portMissing,
            message:
                "heartbeat network \(network.name): this host has no port \(port), so the state of that link"
                + " is unknown and it does not count in a partition; repair the port, or correct 'interfaces'"
                + " in \(file)"
        )
    }

    /// A port that `interfaces` names was never connected.
    static func portUnused(_ port: String, _ network: HeartbeatNetwork, _ file: String) -> WarningReport {
        WarningReport(
            .portUnused,
            message:
                "heartbeat network \(network.name): port \(port) has never had a carrier, so it does not"
                + " count in a partition; connect it and turn it on, or correct 'interfaces' in \(file)"
        )
    }

    /// A ping target has not answered since the daemon's start.
    static func pingTargetUnheard(
        _ pingTarget: NetworkAddress,
        _ network: HeartbeatNetwork
    ) -> WarningReport {
        WarningReport(
            .witnessUnheard,
            message:
                "heartbeat network \(network.name): ping target \(pingTarget) has not answered since the"
                + " daemon's start, so it does not count in a partition; check whether it answers 'ping', or"
                + " correct the network's 'ping-target'"
        )
    }

    /// The times in this host's `xhad.conf` are not those for which the statefile was formatted.
    static func otherTimes(_ own: TimingSettings, pool: TimingChoice) -> WarningReport? {
        guard own.choice != pool else { return nil }
        return WarningReport(
            .otherTimes,
            message:
                "the timing of this host is \(own.words), but the statefile was formatted for another choice:"
                + " hosts that differ treat each other's heartbeats as late, and a healthy one can be fenced"
                + " for it; run 'xe pool-ha-disable' and 'xe pool-ha-enable'"
        )
    }

    /// The statefile does not allow the majority lease that the settings ask for.
    static func otherMajorityLease(_ settings: DaemonSettings, _ header: StatefileHeader) -> WarningReport? {
        let (wanted, stated) = (settings.timing.majorityLease, header.majorityLease)
        // A pool configuration states the value itself.
        guard settings.pool == nil, wanted != stated,
            header.hostNames.count(where: { !$0.isEmpty }) > 2
        else {
            return nil
        }
        let effect =
            wanted > stated
            ? "if a host's death stalls the storage, the others fence themselves sooner than you asked"
            : "when most hosts fail together, their VMs still wait that long"
        let remedy = "run 'xe pool-ha-disable' and 'xe pool-ha-enable'"
        return WarningReport(
            .otherMajorityLease,
            message:
                "timing.majority-lease is \(wanted), but the statefile was formatted for \(stated)"
                + ": \(effect); \(remedy)"
        )
    }

    /// The pool has moved, and the configuration still names the old statefile.
    static func moved(_ settings: DaemonSettings) -> WarningReport? {
        guard let former = settings.statefile.movedFrom else { return nil }
        let line = StatefileSettings.line(naming: settings.statefile.source.address)
        return WarningReport(
            .statefileMoved,
            message:
                "the pool's statefile is \(settings.statefile.path) now, and \(settings.file) still names \(former): a"
                + " host that loses its state directory would look there; write '\(line)' into [statefile]"
        )
    }

    /// The warnings that follow from what this host is.
    static func ofHost(_ settings: DaemonSettings) -> [WarningReport] {
        [virtualHost(VirtualHost.evidence(), watchdog: settings.timing.derived.watchdog)].compactMap { $0 }
    }

    /// This host is a virtual machine, whose clock may miss time.
    static func virtualHost(_ evidence: String?, watchdog: TimeSpan) -> WarningReport? {
        guard let evidence else { return nil }
        return WarningReport(
            .virtualHost,
            message:
                "this host is itself a virtual machine: \(evidence). Do not pause it, do not restore it from a snapshot"
                + " with memory, and do not migrate it with a stop of more than \(watchdog): its clock does not count"
                + " that time, and its VMs may run twice (docs/reference/assumptions.md)"
        )
    }

    /// The sleep ban could not be written.
    static func maySleep(_ error: SystemError) -> WarningReport {
        WarningReport(
            .maySleep,
            message:
                "\(error): systemd may suspend this host while it is armed, and its VMs may then run twice; run"
                + " 'systemctl mask sleep.target'"
        )
    }

    /// A statefile fault that may recur, shown in every status until the daemon restarts.
    ///
    /// Returns nil for faults whose current state the status already shows.
    static func doubt(_ doubt: StatefileDoubt, _ context: AnnouncementContext) -> WarningReport? {
        switch doubt {
        case .notKept, .divided: return nil
        case .wentBack:
            // The text has no figures, so repeated faults produce only one warning.
            return WarningReport(
                .statefileWentBack,
                message:
                    "the statefile went back to an older state since this daemon started: a snapshot was restored, or a"
                    + " replica fell back; see 'holdfast events', and check the array's replication"
            )
        case .otherWriter:
            let sentence = DoubtSentence.of(doubt, names: context.names, timing: context.timing)
            return WarningReport(.hostNameTwice, message: sentence)
        }
    }

    /// The kernel reports that the path may repeat writes, but the configuration denies it.
    static func repeatsDenied(_ statefile: StatefileSettings, _ facts: DeviceFacts) -> WarningReport? {
        guard facts.mayRepeatWrites, !statefile.pathMayRepeatWrites(facts) else { return nil }
        return WarningReport(
            .multipathRepeatsDenied,
            message:
                "statefile \(statefile.path) is on multipath or NBD, which can repeat a write, but"
                + " statefile.path-may-repeat-writes = false says that it does not: a late repetition can"
                + " cause a running host to be certified dead; remove the line"
        )
    }

    /// A host's death can stall the statefile for longer than the present members survive.
    static func storageStall(_ facts: DaemonFacts) -> WarningReport? {
        guard let storage = facts.device?.clusterStorage, let engine = facts.engine else { return nil }
        let members = engine.view.members.count
        let cover = StallCover(
            storage,
            timing: facts.settings.timing.choice,
            majorityLease: min(facts.settings.timing.majorityLease, facts.header?.majorityLease ?? .zero),
            hostCount: members > 0 ? members : facts.hosts.count { !$0.isEmpty }
        )
        return cover.isEnough ? nil : WarningReport(.storageStall, message: "\(cover)")
    }

    /// Datagrams queued for dead peers can fill the send buffer, so that live peers do not hear this host.
    ///
    /// `bytes` is the size of that buffer.
    static func smallSendRoom(_ network: String, bytes: Int, peers: Int) -> WarningReport? {
        let needed = peers * SendRoom.ofOneReceiver
        guard bytes < needed else { return nil }
        return WarningReport(
            .smallSendBuffer,
            message:
                "network \(network): its socket has a send buffer of \(bytes) bytes, and \(peers) peers need"
                + " \(needed): while several of them are without power, the others may not hear this host for up"
                + " to 3 s; run holdfastd with CAP_NET_ADMIN, or set net.core.wmem_max = \(needed)"
        )
    }

    /// Memory that may be paged out.
    static func notLocked(_ error: SystemError) -> WarningReport {
        WarningReport(
            .noMlock,
            message:
                "memory is not locked (\(error)): under memory pressure a page fault can stop a loop and"
                + " fence this"
                + " host; run with CAP_IPC_LOCK or LimitMEMLOCK=infinity"
        )
    }

    /// A thread without its priority.
    static func notRealtime(_ thread: String, _ grant: RealtimeGrant) -> WarningReport? {
        switch grant {
        case .granted, .ordinary: return nil
        case .refused: return WarningReport(.noRealtime, message: "the \(thread) thread: \(grant)")
        }
    }

    /// No immediate reset by sysrq.
    static func noSysrq(_ path: String) -> WarningReport {
        WarningReport(
            .noSysrq,
            message: "\(path) cannot be written: this host is reset by its watchdog alone"
        )
    }

    /// The software watchdog is in use.
    static func softdog(_ facts: WatchdogFacts) -> WarningReport {
        WarningReport(
            .softdog,
            message:
                "watchdog \(facts.path) is the kernel's software watchdog: a hung kernel does not reset this"
                + " host"
        )
    }

    /// An earlier run armed the watchdog, but a module parameter prevents it from resetting the host.
    static func resetsNothing(_ facts: WatchdogFacts, _ limit: WatchdogLimit?) -> WarningReport? {
        guard let limit else { return nil }
        return WarningReport(
            .resetsNothing,
            message:
                "watchdog \(facts.path) does not protect this host: \(limit); its VMs may run twice. Move them"
                + " away ('holdfast host maintenance on'), and load \(limit.found.module) without that"
                + " parameter"
        )
    }

    /// Once armed, the watchdog runs until the host is off.
    static func noWayOut(_ facts: WatchdogFacts) -> WarningReport? {
        guard facts.hasNoWayOut == true else { return nil }
        return WarningReport(
            .nowayout,
            message:
                "watchdog \(facts.path) cannot be stopped once it is armed (nowayout): after a leave it is"
                + " still fed, by this daemon or by a process that it leaves behind; killing both resets this host"
        )
    }

    /// softdog stops on a kernel panic, so the host hangs unless the kernel reboots by itself.
    static func panicStandsStill(_ facts: WatchdogFacts, kernelPanic: String?) -> WarningReport? {
        guard facts.isSoftdog, kernelPanic == "0" else { return nil }
        return WarningReport(
            .softdogPanic,
            message:
                "watchdog \(facts.path) does not fire after a kernel panic, and kernel.panic = 0: such a host"
                + " hangs until somebody resets it; set kernel.panic = 5"
        )
    }

    /// The watchdog cannot warn the kernel before its timeout.
    static func noPretimeout(_ facts: WatchdogFacts) -> WarningReport {
        WarningReport(
            .noPretimeout,
            message:
                "fencing.watchdog-pretimeout is set, but watchdog \(facts.path) (\(facts.identity)) offers none:"
                + " a host that it resets leaves no dump"
        )
    }
}
