import DaemonAPI
import PoolModel

extension Condition {
    /// The names of the conditions, on which scripts may rely; each has one row in `Kind.all`.
    package enum Code: String, Codable, CaseIterable, Sendable {
        // The pool's state, and this host's place in it.
        case poolNotActive = "pool-not-active"
        case notMember = "not-member"
        case left
        case ownHoldOut = "own-hold-out"
        case joiningWithFaults = "joining-with-faults"
        case joining
        case ownMaintenance = "own-maintenance"
        case poolEnabling = "pool-enabling"
        case cannotFailOver = "cannot-fail-over"
        case watchdogNotArmed = "watchdog-not-armed"
        case isolated
        case isolatedEmpty = "isolated-empty"
        case noLease = "no-lease"
        case noLeaseHelp = "no-lease-help"
        case oneHost = "one-host"
        case twoHosts = "two-hosts"
        case mixedVersions = "mixed-versions"
        case unknown
        // The other hosts.
        case statefileAbandoned = "statefile-abandoned"
        case hostUnguarded = "host-unguarded"
        case heartbeatsLost = "heartbeats-lost"
        case hostUnheard = "host-unheard"
        case heartbeatsLate = "heartbeats-late"
        case hostDeaf = "host-deaf"
        case hostAbsent = "host-absent"
        case hostJoining = "host-joining"
        case hostHeldOut = "host-held-out"
        case majorityWait = "majority-wait"
        case hostInMaintenance = "host-in-maintenance"
        case cannotArm = "cannot-arm"
        case noAnswer = "no-answer"
        case clockApart = "clock-apart"
        case noCoordinator = "no-coordinator"
        case coordinatorGone = "coordinator-gone"
        case xapiFailed = "xapi-failed"
        case xapiWaits = "xapi-waits"
        case xapiUnreachable = "xapi-unreachable"
        case fenceAgentLied = "fence-agent-lied"
        case agentNotVerified = "agent-not-verified"
        // The statefile.
        case statefileLost = "statefile-lost"
        case statefileUnusable = "statefile-unusable"
        case storageLost = "storage-lost"
        case majorityLease = "majority-lease"
        case statefileHangs = "statefile-hangs"
        case pathFailed = "path-failed"
        case statefileDivided = "statefile-divided"
        case statefileWentBack = "statefile-went-back"
        case statefileMoved = "statefile-moved"
        case hostNameTwice = "host-name-twice"
        case multipathRepeatsDenied = "multipath-repeats-denied"
        case cephLock = "ceph-lock"
        case cephAccess = "ceph-access"
        case cephMinSize = "ceph-min-size"
        case storageStall = "storage-stall"
        case onePortal = "one-portal"
        case oneServer = "one-server"
        case onePath = "one-path"
        case slowStorage = "slow-storage"
        case slowRound = "slow-round"
        case noDirectIO = "no-direct-io"
        case otherMajorityLease = "other-majority-lease"
        // The heartbeat networks.
        case networkHold = "network-hold"
        case linkDown = "link-down"
        case linkUnproved = "link-unproved"
        case linkSettling = "link-settling"
        case networkFailed = "network-failed"
        case networkUnheard = "network-unheard"
        case oneNetwork = "one-network"
        case sharedPort = "shared-port"
        case oneCable = "one-cable"
        case bridgeSTP = "bridge-stp"
        case slowLACP = "slow-lacp"
        case bondUnmonitored = "bond-unmonitored"
        case leasedAddress = "leased-address"
        case smallMTU = "small-mtu"
        case smallPathMTU = "small-path-mtu"
        case mtuNotMeasured = "mtu-not-measured"
        case longSilence = "long-silence"
        case delayNotMeasured = "delay-not-measured"
        case noLinkEvidence = "no-link-evidence"
        case portsUnknown = "ports-unknown"
        case portMissing = "port-missing"
        case portUnused = "port-unused"
        case witnessUnheard = "witness-unheard"
        case smallSendBuffer = "small-send-buffer"
        // The watchdog, and the daemon's own set-up.
        case resetsNothing = "resets-nothing"
        case maySleep = "may-sleep"
        case otherTimes = "other-times"
        case softdog
        case softdogAllowed = "softdog-allowed"
        case softdogPanic = "softdog-panic"
        case virtualHost = "virtual-host"
        case noGate = "no-gate"
        case nowayout
        case noRealtime = "no-realtime"
        case noMlock = "no-mlock"
        case noSysrq = "no-sysrq"
        case noGuestCgroup = "no-guest-cgroup"
        case noMachineProof = "no-machine-proof"
        case sameMachineID = "same-machine-id"
        case noPretimeout = "no-pretimeout"
        case removalLimitOff = "removal-limit-off"
        case selfFenceLimitOff = "self-fence-limit-off"
        case crashLimitOff = "crash-limit-off"
        case poolConfiguration = "pool-configuration"
        case restartWaits = "restart-waits"
        case otherWarning = "other-warning"
        // The managers and their hypervisors.
        case managerDown = "manager-down"
        case managerSilent = "manager-silent"
        case managerFailed = "manager-failed"
        case notChecked = "not-checked"
        case libvirtDown = "libvirt-down"
        case noHook = "no-hook"
        case guestsStartAtBoot = "guests-start-at-boot"
        case autostartTwice = "autostart-twice"
        case autostart
        case noMigration = "no-migration"
        case mixedHypervisors = "mixed-hypervisors"
        // The VMs, and the room for them.
        case vmTwice = "vm-twice"
        case vmMayRunTwice = "vm-may-run-twice"
        case vmMissing = "vm-missing"
        case vmHalted = "vm-halted"
        case vmDown = "vm-down"
        case vmNotRunning = "vm-not-running"
        case vmAtRisk = "vm-at-risk"
        case vmCutOff = "vm-cut-off"
        case vmOffBridge = "vm-off-bridge"
        case ruleBroken = "rule-broken"
        case overCommitted = "over-committed"
        case noRoom = "no-room"
        case noVMProtected = "no-vm-protected"
        case noRoomReserved = "no-room-reserved"
        case rackNotTolerated = "rack-not-tolerated"
        case vmCannotStart = "vm-cannot-start"
        case vmInDoubt = "vm-in-doubt"
        case vmObstacle = "vm-obstacle"
        case vmCannotMigrate = "vm-cannot-migrate"
        case vmMedium = "vm-medium"
        case deadUplink = "dead-uplink"
        case localNetwork = "local-network"
        case duplicateMAC = "duplicate-mac"
        case nfsMount = "nfs-mount"
        case shortDiskWait = "short-disk-wait"
        case diskOnDRBD = "disk-on-drbd"
        case untriedStorage = "untried-storage"
        case vmNotChecked = "vm-not-checked"
        case vmUnprotected = "vm-unprotected"
    }
}

// A row without a message shows the one that its source has written.
extension Condition.Kind {
    private typealias Alert = Condition.Alert

    /// The table of conditions; among equally grave ones, an earlier row gives the headline.
    package static let all = [standing, hosts, storage, networks, daemon, managers, vms].flatMap(\.self)

    private static let standing: [Self] = [
        Self(
            .poolNotActive,
            .error,
            "high availability is off for the pool{state}",
            consequence: "No VM is restarted when its host fails.",
            remedy: "Turn it on with '{command}'.",
            headline: Headline("High availability is off", .bad)
        ),
        Self(
            .notMember,
            .error,
            "{host} {state}",
            consequence: "Its VMs are not protected.",
            remedy: "",
            headline: Headline("This host is not protected", .bad)
        ),
        Self(
            .left,
            .error,
            "{host} has left the pool, and is not armed",
            consequence: "Its VMs are not protected.",
            remedy: "Let it join again with 'systemctl restart holdfastd'.",
            headline: Headline("This host is not protected", .bad)
        ),
        Self(
            .ownHoldOut,
            .error,
            "{host} stays out of the pool by itself, because it has failed too often",
            consequence: "It takes no VMs.",
            remedy: "Repair the cause, then run 'holdfast host clear-hold-out' on {host}.",
            headline: Headline("This host is not protected", .bad)
        ),
        Self(
            .joiningWithFaults,
            .error,
            "{host} has just started, and is not protected yet",
            consequence: "It takes no VMs.",
            remedy: "Wait: it joins by itself, usually within {seconds} s.",
            headline: Headline("This host is not protected", .bad)
        ),
        Self(
            .joining,
            .pending,
            "{host} has just started, and is not protected yet",
            consequence: "It takes no VMs.",
            remedy: "Wait: it joins by itself, usually within {seconds} s.",
            headline: Headline("This host is joining", .warning)
        ),
        Self(
            .ownMaintenance,
            .pending,
            "{host} is in maintenance",
            consequence: "It takes no VMs, and does not know the state of the pool.",
            remedy:
                "You may reboot it or switch it off. Afterwards, run 'holdfast host maintenance off'. For"
                + " the state of the pool, run 'holdfast status' on another host.",
            headline: Headline("This host is in maintenance", .info)
        ),
        Self(
            .poolEnabling,
            .error,
            "the pool is still enabling: no VM is restarted before every host has joined",
            consequence: "No VM is restarted when its host fails.",
            remedy: "Start the hosts that are missing."
        ),
        Self(
            .cannotFailOver,
            .critical,
            "this pool cannot fail over: {cause}",
            consequence: "No VM is restarted when its host fails.",
            remedy: "",
            alert: Alert(.cannotFailOver, after: .zero, end: (.canFailOver, "the pool can fail over again"))
        ),
        Self(
            .watchdogNotArmed,
            .critical,
            "the watchdog is not armed: {error}",
            consequence: "A hung host is not reset, and its VMs may then run twice.",
            remedy: "Check the watchdog with 'holdfast watchdog info'."
        ),
        Self(
            .isolated,
            .critical,
            "{host} has been cut off for {seconds} s. Its VMs run, without disks and network. {cause}",
            consequence:
                "They go on if the network returns before the pool removes the host. Otherwise it resets.",
            remedy:
                "Repair its network. It waits for policy.isolation-limit at most. To reset it now, run 'holdfast"
                + " host fence {host}' there.",
            headline: Headline("Cut off", .bad)
        ),
        Self(
            .isolatedEmpty,
            .error,
            "{host} has been cut off for {seconds} s. It runs no VM of the pool, and its gate is open. {cause}",
            consequence: "It takes no VMs. It joins again without a reset.",
            remedy: "Repair its network.",
            headline: Headline("Cut off", .bad)
        ),
        Self(
            .noLease,
            .error,
            "{host} has no lease: it is about to fence itself",
            consequence: "Its VMs restart on other hosts.",
            remedy: ""
        ),
        Self(
            .noLeaseHelp,
            .critical,
            "{host} cannot help the pool through an outage of the storage: {cause}",
            consequence:
                "If the storage is away for more than a few seconds, every host with VMs may be reset.",
            remedy: "Repair what the message on {host} names."
        ),
        Self(
            .oneHost,
            .error,
            "the pool has only one host",
            consequence: "No other host can take over its VMs.",
            remedy: "Add a host; 'holdfast pool tokens new' prints the command for it."
        ),
        Self(
            .twoHosts,
            .note,
            "the pool has two hosts",
            consequence: "Two hosts cannot tell some failures apart, and may then hold or fence one.",
            remedy: "Add a third host if you can."
        ),
        Self(
            .mixedVersions,
            .note,
            "the hosts run the versions {versions}",
            consequence: "Newer commands and settings may not work yet.",
            remedy: "Upgrade the other hosts, one after the other."
        ),
        Self(
            .unknown,
            .error,
            "{host} reports a problem that this version does not know",
            consequence: "The pool may not be protected.",
            remedy: "Run 'holdfast status' on {host}."
        ),
    ]

    private static let hosts: [Self] = [
        Self(
            .statefileAbandoned,
            .critical,
            "{host} has given up its statefile, and waits for the new one at {path}",
            consequence: "The VMs keep running, but none is restarted when its host fails.",
            remedy: "If 'holdfast statefile move' or 'holdfast pool recover' was interrupted, run it again."
        ),
        Self(
            .hostUnguarded,
            .critical,
            "{host} runs unguarded after an emergency disable",
            consequence: "Its VMs are not restarted when it fails.",
            remedy: "Reboot {host} when its VMs may stop."
        ),
        Self(
            .heartbeatsLost,
            .error,
            "{host} reaches the statefile, but is not heard over the network",
            consequence:
                "Its VMs keep running. The host that is cut off is fenced after policy.path-loss-limit, or sooner if "
                + "its ports have no carrier.",
            remedy: "Check the cables and the firewall for the heartbeat's UDP port.",
            alert: Alert(.condition, after: .zero)
        ),
        Self(
            .hostUnheard,
            .error,
            "{host} is not heard over the network",
            consequence: "If it has lost its storage too, it is fenced within seconds.",
            remedy:
                "Check the power and the network of {host}, and the firewall for the heartbeat's UDP port."
        ),
        Self(
            .heartbeatsLate,
            .error,
            "the heartbeats of {host} have stopped",
            consequence: "It is removed unless they return.",
            remedy: ""
        ),
        Self(
            .hostDeaf,
            .error,
            "{host} does not hear {peers}",
            consequence: "The pool is divided, and a host may be fenced.",
            remedy: "Check the network of {host}."
        ),
        Self(
            .hostAbsent,
            .error,
            "{host} is {state}",
            consequence: "The host takes no VMs, so the pool tolerates fewer failures.",
            remedy: "Bring {host} back; 'holdfast why {host}' says what happened."
        ),
        Self(
            .hostJoining,
            .error,
            "{host} is joining",
            consequence: "It takes no VMs yet.",
            remedy: "Wait a moment; if this stays, run 'holdfast status' on {host}."
        ),
        Self(
            .hostHeldOut,
            .error,
            "{host} stays out of the pool by itself, because it has failed too often",
            consequence: "It takes no VMs.",
            remedy: "Repair the cause, then run 'holdfast host clear-hold-out' on {host}."
        ),
        Self(
            .majorityWait,
            .error,
            "{host} may still run with other silent hosts, so it counts as alive for up to {seconds} s",
            consequence: "Its VMs wait that long.",
            remedy: "See 'holdfast why {host}'."
        ),
        Self(
            .hostInMaintenance,
            .pending,
            "{host} is in maintenance",
            consequence: "The host takes no VMs, and counts as a failure.",
            remedy:
                "When the work on {host} is done, run 'holdfast host maintenance off {host}'. A rolling"
                + " reboot does that by itself.",
            headline: Headline("Protected, with a host in maintenance", .info)
        ),
        Self(
            .cannotArm,
            .error,
            consequence: "The host takes no part in high availability.",
            remedy: "Repair what is named, then see 'holdfast status' on that host."
        ),
        Self(
            .noAnswer,
            .warning,
            "its manager has not answered",
            consequence: "Faults of that host are missing from this report.",
            remedy: "See 'systemctl status holdfast-manager' there."
        ),
        Self(
            .clockApart,
            .warning,
            "its clock is {seconds} s {direction} this host's",
            consequence:
                "Times in logs do not match, and tokens and certificates expire at the wrong time. "
                + "Fencing does not use this clock.",
            remedy: "Run chrony or systemd-timesyncd on every host."
        ),
        Self(
            .noCoordinator,
            .error,
            "no host holds the master lock",
            consequence: "XAPI restarts no VM until a host claims it.",
            remedy: ""
        ),
        Self(
            .coordinatorGone,
            .critical,
            "the coordinator {host} has left without a death certificate, so no VM is restarted",
            consequence: "No VM is restarted when its host fails.",
            remedy: "See 'holdfast why {host}'."
        ),
        Self(
            .xapiFailed,
            .critical,
            consequence: "XAPI cannot start or stop VMs on that host.",
            remedy: "Run 'xe-toolstack-restart' there."
        ),
        Self(
            .xapiWaits,
            .critical,
            consequence: "No VM is restarted when its host fails.",
            remedy: "Enable that host with 'xe host-enable', or shut it down."
        ),
        Self(
            .xapiUnreachable,
            .critical,
            "{host} runs, but is not heard over the management network",
            consequence: "XAPI cannot reach it, and does not restart its VMs.",
            remedy: "Check the management interface of {host}."
        ),
        Self(
            .fenceAgentLied,
            .critical,
            "a fence agent said that {host} was off while it ran",
            consequence: "Its word no longer counts.",
            remedy: "See 'holdfast fence list'.",
            alert: Alert(.fenceAgentLied, after: .zero)
        ),
        Self(
            .agentNotVerified,
            .warning,
            "{agents} (level {level}) was never seen to switch it off",
            consequence: "Its word is no proof that the host is off, so no restart comes sooner.",
            remedy: "Run 'holdfast fence verify HOST' on another host."
        ),
    ]

    private static let storage: [Self] = [
        Self(
            .statefileLost,
            .critical,
            "the statefile {path} cannot be used by any host: {error}",
            consequence: "Nobody is fenced for it, and nothing is restarted until it is back.",
            remedy: "Repair the storage. If the statefile is lost for good, run 'holdfast pool recover'.",
            xapiRemedy:
                "Repair the heartbeat SR. If it is lost for good, run 'xe pool-ha-disable', then 'xe pool-ha-enable' "
                + "with another SR.",
            alert: Alert(
                .statefileLost,
                end: (.statefileBack, "the statefile {path} is back"),
                endDelay: Alert.settling
            )
        ),
        Self(
            .statefileUnusable,
            .error,
            "the statefile {path} cannot be used: {error}",
            consequence: "The host gets no VMs, and depends on its peers.",
            remedy: "Repair this host's path to the storage.",
            alert: Alert(
                .hostStorageLost,
                end: (.hostStorageBack, "{host} reaches the statefile again"),
                endDelay: Alert.settling
            )
        ),
        Self(
            .storageLost,
            .error,
            "{host} has lost its storage",
            consequence: "It gets no VMs, and depends on its peers.",
            remedy: "Repair the path from {host} to the storage.",
            xapiRemedy:
                "Repair the path from {host} to the heartbeat SR; 'xe pbd-list' shows its connections.",
            alert: Alert(
                .hostStorageLost,
                end: (.hostStorageBack, "{host} reaches the statefile again"),
                endDelay: Alert.settling
            )
        ),
        Self(
            .majorityLease,
            .error,
            "{message}; it fences itself then, unless the storage is back",
            consequence: "All VMs stop then.",
            remedy: ""
        ),
        Self(
            .statefileHangs,
            .error,
            consequence: "The host is about to lose the statefile.",
            remedy: "Repair this host's path to the storage."
        ),
        Self(
            .pathFailed,
            .error,
            "the path to the statefile over {path} has failed",
            consequence: "The host has fewer paths left, or none.",
            remedy: "Repair the path. It is used again by itself."
        ),
        Self(
            .statefileDivided,
            .critical,
            consequence: "Hosts use different copies of the statefile, and VMs may run twice.",
            remedy: "See docs/how-to/storage.md."
        ),
        Self(
            .statefileWentBack,
            .warning,
            consequence: "The pool may have lost decisions.",
            remedy: "See docs/how-to/storage.md."
        ),
        Self(
            .statefileMoved,
            .warning,
            consequence: "A host that loses its state directory would use the old statefile.",
            remedy: "Copy the line from the message into [statefile]."
        ),
        Self(
            .hostNameTwice,
            .critical,
            consequence: "The pool cannot tell which of them runs its VMs.",
            remedy: "Stop holdfastd on the other machine."
        ),
        Self(
            .multipathRepeatsDenied,
            .critical,
            consequence: "A running host can be certified dead.",
            remedy: "Remove that setting."
        ),
        Self(
            .cephLock,
            .critical,
            consequence: "When one host dies, no VM restarts for a long time, and all hosts may be reset.",
            remedy: "Run 'holdfast statefile move' with that address."
        ),
        Self(
            .cephAccess,
            .critical,
            consequence:
                "A daemon that restarts cannot take over the statefile. The Ceph pool was not checked.",
            remedy: "Run the Ceph command that the message names."
        ),
        Self(
            .cephMinSize,
            .warning,
            "the Ceph pool {pool} has size {size} and min_size {min-size}, so it does not survive the "
                + "loss of {lost} of its hosts; that takes 'ceph osd pool set {pool} size {needed}'",
            consequence:
                "After those failures Ceph stops serving the statefile. No VM is restarted, and the other"
                + " hosts may be reset.",
            remedy:
                "Keep more copies, on as many hosts, or tolerate fewer failures. Do not lower min_size to 1."
        ),
        Self(
            .storageStall,
            .warning,
            consequence: "When one host dies, the VMs of all hosts may stop.",
            remedy: "Make one of these changes. Accept the finding only if you measured a shorter stall."
        ),
        Self(
            .onePortal,
            .warning,
            "the statefile has one iSCSI portal",
            consequence:
                "When that address fails, all hosts lose the statefile, and no VM is restarted until it is back.",
            remedy:
                "Add a second portal to the statefile's address, unless this one moves between controllers."
        ),
        Self(
            .oneServer,
            .note,
            "the statefile is behind one NFS address",
            consequence: "When that address fails, no VM is restarted until it is back.",
            remedy: "Use an address that moves to a standby server."
        ),
        Self(
            .onePath,
            .warning,
            "the statefile's device has one path",
            consequence: "One cable or adapter takes the statefile from this host.",
            remedy: "Use a multipath device with two paths, unless the device is redundant by itself."
        ),
        Self(
            .slowStorage,
            .warning,
            "a statefile request took {longest} ms since the daemon's start; the profile's deadline is "
                + "{deadline} ms, and {allowed} ms leave a safe margin",
            consequence:
                "A somewhat slower request misses its deadline, and several in a row can fence the host.",
            remedy:
                "One slow request does no harm; 'holdfast status --verbose' shows the usual times. If it "
                + "recurs, use faster storage, or run 'holdfast pool set timing.profile=conservative'."
        ),
        Self(
            .slowRound,
            .warning,
            "the worst statefile round since the daemon's start took {longest} ms; the profile allows {limit} ms",
            consequence: "Beyond that limit the host counts as without storage, and can be fenced.",
            remedy:
                "Unless you know the cause, check the path to the storage, or choose a slower timing.profile."
        ),
        Self(
            .noDirectIO,
            .warning,
            consequence: "The page cache may hide a lost path for a while.",
            remedy: "Use a block device, or a file system with O_DIRECT."
        ),
        Self(
            .otherMajorityLease,
            .warning,
            consequence: "A death that stalls the storage may reset all hosts.",
            remedy: "Do what the message says."
        ),
    ]

    private static let networks: [Self] = [
        Self(
            .networkHold,
            .error,
            "a hold is in force: no host hears another, only the statefile shows who is alive",
            consequence: "Nobody is fenced for it meanwhile.",
            remedy: "Check the cables and switch ports of the heartbeat networks."
        ),
        Self(
            .linkDown,
            .error,
            "a heartbeat link of {host} is down or its ping target does not answer",
            consequence: "It would be on the losing side if the network split.",
            remedy: "Check the cables and switch ports of the heartbeat networks.",
            xapiRemedy:
                "Check the cables and switch ports; 'xe pif-list params=device,carrier' shows the links."
        ),
        Self(
            .linkUnproved,
            .error,
            "the links of {host} have only just come up, or its ping target does not answer",
            consequence: "It would be on the losing side if the network split.",
            remedy: "Run 'holdfast status' on {host}."
        ),
        Self(
            .linkSettling,
            .pending,
            "the network of {host} has just come up, and is trusted after {seconds} s",
            consequence: "It would be on the losing side if the network split.",
            remedy: "Wait a moment; if this stays, run 'holdfast status' on that host.",
            headline: Headline("Protection is starting", .info)
        ),
        Self(
            .networkFailed,
            .error,
            "heartbeat network {network}: {error}",
            consequence: "The host depends on its other heartbeat networks.",
            remedy: "Check the cables and switch ports of the heartbeat networks."
        ),
        Self(
            .networkUnheard,
            .warning,
            "it does not hear {peers} on network {network}",
            consequence: "These hosts depend on their other heartbeat networks.",
            remedy: "Check cables, addresses, and the firewall for the heartbeat's UDP port."
        ),
        Self(
            .oneNetwork,
            .warning,
            consequence: "One switch can divide the pool, and the smaller side is then fenced.",
            remedy: "Add a second heartbeat network on another switch."
        ),
        Self(
            .sharedPort,
            .warning,
            "the networks {networks} all use port {port}",
            consequence: "One cable or switch takes these networks down together.",
            remedy: "Give each heartbeat network a port of its own, on different switches."
        ),
        Self(
            .oneCable,
            .warning,
            "all heartbeats and the statefile use port {port}",
            consequence:
                "A long fault of that cable fences the host, and one of its switch every host with VMs.",
            remedy: "Add a heartbeat network on another port and switch."
        ),
        Self(
            .bridgeSTP,
            .warning,
            consequence:
                "A link that drops for a second is blocked for half a minute, which can fence the host.",
            remedy: "Turn STP off on that bridge: 'nmcli con mod NAME bridge.stp no', or 'bridge_stp off'."
        ),
        Self(
            .slowLACP,
            .warning,
            consequence:
                "A member that stops forwarding is used for up to 90 s, and the VMs on it wait that long.",
            remedy: "Set lacp_rate=fast on the bond and on the switch."
        ),
        Self(
            .bondUnmonitored,
            .warning,
            consequence: "The bond keeps using a card that has lost its link, which can fence the host.",
            remedy: "Set miimon=100 on the bond."
        ),
        Self(
            .leasedAddress,
            .warning,
            consequence:
                "If its lease ends during an outage, the host can stay cut off for minutes afterwards.",
            remedy: "Make the address static."
        ),
        Self(
            .smallMTU,
            .warning,
            "network {network} has an MTU of {mtu}, and 64 hosts need {needed}",
            consequence: "Heartbeats grow with the pool. Large ones are then fragmented or lost.",
            remedy: "Set an MTU of at least 1500 on the interface."
        ),
        Self(
            .smallPathMTU,
            .warning,
            "packets of {needed} bytes do not reach {peers} on network {network}",
            consequence:
                "Heartbeats grow with the pool. Large ones are then lost, and a healthy host can be fenced.",
            remedy: "Set an MTU of at least 1500 on every switch port or tunnel between the hosts."
        ),
        Self(
            .mtuNotMeasured,
            .note,
            "no echo came from {peers} on network {network}",
            consequence: "A small MTU between these hosts would not be noticed.",
            remedy: "Allow ICMP echo between the hosts."
        ),
        Self(
            .longSilence,
            .warning,
            "the longest silence of a peer since the daemon's start took {longest} ms; the profile allows {limit} ms",
            consequence: "A host that is silent beyond that limit on all networks can be fenced.",
            remedy:
                "Unless you know the cause, check the heartbeat networks, or choose a slower timing.profile."
        ),
        Self(
            .delayNotMeasured,
            .warning,
            "its daemon has reported the time of no {what}",
            consequence: "It is not known whether the timing profile fits this host.",
            remedy: "Run 'holdfast pool check' again once all hosts are armed."
        ),
        Self(
            .noLinkEvidence,
            .warning,
            consequence: "When the network splits, the host with the broken cable may be the one that stays.",
            remedy: "Set 'interfaces' or 'ping-target'."
        ),
        Self(
            .portsUnknown,
            .warning,
            consequence: "Cables and MTU were not checked.",
            remedy: "Allow AF_NETLINK in holdfast-manager.service."
        ),
        Self(
            .portMissing,
            .warning,
            consequence: "That link does not count in a partition.",
            remedy: "Repair the port, or correct 'interfaces'."
        ),
        Self(
            .portUnused,
            .warning,
            consequence: "That link does not count in a partition.",
            remedy: "Connect the port and turn it on, or correct 'interfaces'."
        ),
        Self(
            .witnessUnheard,
            .warning,
            consequence: "The ping target does not count in a partition.",
            remedy: "Check it with 'ping', or correct 'ping-target'."
        ),
        Self(
            .smallSendBuffer,
            .warning,
            consequence:
                "While several peers are without power, the others may not hear this host for up to 3 s.",
            remedy: "Run the daemon under its systemd unit, or set net.core.wmem_max as the message says."
        ),
    ]

    private static let daemon: [Self] = [
        Self(
            .resetsNothing,
            .critical,
            consequence: "Its VMs may run twice.",
            remedy: "Leave the pool, and load the module without that parameter."
        ),
        Self(
            .maySleep,
            .critical,
            consequence: "Its VMs may run twice when it wakes up.",
            remedy: "Run 'systemctl mask sleep.target'."
        ),
        Self(
            .otherTimes,
            .critical,
            consequence: "A healthy host can be fenced because its heartbeats count as late.",
            remedy: "Use the same timing on every host."
        ),
        Self(
            .softdog,
            .warning,
            consequence: "A hung kernel is not reset, and its VMs may then run twice.",
            remedy: "Use a hardware watchdog (docs/how-to/watchdogs.md)."
        ),
        Self(
            .softdogAllowed,
            .note,
            consequence: "The host would accept a watchdog that cannot reset a hung kernel.",
            remedy: "Remove the setting if the host has a hardware watchdog."
        ),
        Self(
            .softdogPanic,
            .warning,
            consequence: "A host whose kernel has panicked hangs until somebody resets it.",
            remedy: "Set kernel.panic = 5 in /etc/sysctl.d."
        ),
        Self(
            .noGate,
            .note,
            "{host} does not use the gate: {reason}",
            consequence:
                "It resets when it loses its heartbeats and its storage together, as in a switch's reboot.",
            remedy: ""
        ),
        Self(
            .virtualHost,
            .warning,
            consequence: "Its clock does not count a pause, so its VMs may then run twice.",
            remedy: "Never pause it, or restore it from a snapshot with memory, while it is a member."
        ),
        Self(
            .nowayout,
            .note,
            consequence:
                "A process feeds it while the daemon is stopped. Killing that process resets the host.",
            remedy: "None is needed."
        ),
        Self(
            .noRealtime,
            .warning,
            consequence: "A busy host may feed its watchdog late and be reset.",
            remedy: "Run the daemon under its systemd unit."
        ),
        Self(
            .noMlock,
            .warning,
            consequence: "A host that swaps may feed its watchdog late and be reset.",
            remedy: "Run the daemon under its systemd unit."
        ),
        Self(
            .noSysrq,
            .note,
            consequence: "Only the watchdog resets this host, which takes some seconds longer.",
            remedy: "Use a kernel with sysrq, or name its file in fencing.sysrq."
        ),
        Self(
            .noGuestCgroup,
            .note,
            consequence: "The VMs of a host that fences itself restart later than they could.",
            remedy:
                "On a host with cgroup v2, set fencing.guest-cgroup in holdfast.toml; for libvirt it is "
                + "/sys/fs/cgroup/machine.slice."
        ),
        Self(
            .noMachineProof,
            .warning,
            consequence:
                "After a power cut of the whole pool, this host waits for 'holdfast host confirm-dead'.",
            remedy: "Give the board a UUID, or name a file that differs in a clone in host.hardware-id-file."
        ),
        Self(
            .sameMachineID,
            .warning,
            consequence: "systemd, DHCP and libvirt can mistake the hosts for one machine.",
            remedy: "Remove /etc/machine-id, run systemd-machine-id-setup and reboot."
        ),
        Self(
            .noPretimeout,
            .warning,
            consequence: "No dump is written.",
            remedy: "Use another watchdog, or remove the setting."
        ),
        Self(
            .removalLimitOff,
            .warning,
            consequence: "A host that keeps failing is admitted again each time.",
            remedy: "Set policy.removal-limit."
        ),
        Self(
            .selfFenceLimitOff,
            .warning,
            consequence: "A host that keeps failing is admitted again each time.",
            remedy: "Set policy.self-fence-limit."
        ),
        Self(
            .crashLimitOff,
            .warning,
            consequence: "A host whose daemon keeps crashing is not fenced.",
            remedy: "Set policy.crash-limit."
        ),
        Self(
            .poolConfiguration,
            .warning,
            consequence: "Further changes of the pool wait.",
            remedy: "Repair what the message names."
        ),
        Self(
            .restartWaits,
            .warning,
            consequence: "The old daemon keeps running.",
            remedy: "Repair what the message names (docs/how-to/configure.md)."
        ),
        Self(
            .otherWarning,
            .warning,
            consequence: "This weakens the protection of the host's VMs.",
            remedy: "Do what the message says."
        ),
    ]

    private static let managers: [Self] = [
        Self(
            .managerDown,
            .error,
            "the manager of {host} does not answer, so no VM is started here",
            consequence: "Nothing is known of the VMs.",
            remedy: "See 'systemctl status holdfast-manager'."
        ),
        Self(
            .managerSilent,
            .error,
            "the manager of {host} is silent: nothing is started or restarted there",
            consequence: "Changes of its VMs may be missed.",
            remedy: "See 'systemctl status holdfast-manager' on {host}.",
            alert: Alert(.managerSilent, end: (.managerBack, "the manager of {host} works again"))
        ),
        Self(
            .managerFailed,
            .error,
            consequence: "The host may not start VMs, or may forget their changes.",
            remedy: ""
        ),
        Self(
            .notChecked,
            .error,
            "the manager has not checked the VMs yet",
            consequence: "Whether they are protected is not known.",
            remedy: "Ask again in a moment."
        ),
        Self(
            .libvirtDown,
            .critical,
            "libvirtd cannot be used: {error}",
            consequence: "No VM can start on this host.",
            remedy: "See 'systemctl status libvirtd' on {host}."
        ),
        Self(
            .noHook,
            .critical,
            "the libvirt hook does not guard {host}: {error}",
            consequence: "A start by hand can boot an old definition, or run a VM twice.",
            remedy: "Make sure that /etc/libvirt/hooks/qemu.d/holdfast is executable, then reload libvirtd."
        ),
        Self(
            .guestsStartAtBoot,
            .critical,
            "{file} has ON_BOOT=start",
            consequence: "After a boot, libvirt-guests can start a VM that already runs elsewhere.",
            remedy: "Set ON_BOOT=ignore in that file."
        ),
        Self(
            .autostartTwice,
            .critical,
            "libvirt starts '{domain}' at boot",
            consequence: "The VM can run twice after a boot, which destroys its disks.",
            remedy: "Run 'virsh autostart --disable {domain}' on each host that has it."
        ),
        Self(
            .autostart,
            .warning,
            "libvirt starts '{domain}' at boot",
            consequence:
                "The VM starts outside the pool. It is not protected, and it keeps its host from leaving.",
            remedy: "Run 'holdfast vm protect NAME', or 'virsh autostart --disable NAME'."
        ),
        Self(
            .noMigration,
            .warning,
            "it cannot migrate to {peer}: {error}",
            consequence:
                "Maintenance and reboots must stop VMs instead of migrating them. Restarts after a "
                + "failure still work.",
            remedy:
                "Try 'virsh -c URI version' there. Over SSH, sshd must run and admit the user "
                + "holdfast-ssh; restart holdfast-manager after you install it. Check "
                + "manager.migration-uri, the firewall, any certificates, and host_uuid in libvirtd.conf."
        ),
        Self(
            .mixedHypervisors,
            .warning,
            "it has {versions}",
            consequence:
                "Some VMs cannot migrate between these hosts, and one that is defined on a newer host may"
                + " fit no older one.",
            remedy:
                "Finish the upgrade (docs/how-to/upgrade-libvirt.md). Until then, define VMs on older hosts."
        ),
    ]

    private static let vms: [Self] = [
        Self(
            .vmTwice,
            .critical,
            "{vm} runs on {hosts}, and together they destroy its disks",
            consequence: "Its data is at risk now.",
            remedy: "End the wrong one at once, on its host. 'holdfast vm stop {vm}' ends all of them.",
            alert: Alert(.vmTwice)
        ),
        Self(
            .vmMayRunTwice,
            .critical,
            "{vm} may run twice: the pool has restarted it, and has only now learnt that {reason}",
            consequence: "Its data is at risk now.",
            remedy:
                "Find that copy and end it at once, check the disks, and confirm with 'holdfast vm start "
                + "{vm} --force'.",
            alert: Alert(.vmTwice, end: (.vmBack, "{vm} is no longer missing"))
        ),
        Self(
            .vmMissing,
            .critical,
            "{vm} {state}",
            consequence: "It is not started until it is found.",
            remedy: "",
            alert: Alert(.vmDown, end: (.vmBack, "{vm} is no longer missing"))
        ),
        Self(
            .vmHalted,
            .critical,
            "{vm} is protected and {state}",
            consequence: "It does no work until the cause is gone.",
            remedy: "See why with 'holdfast why {vm}'.",
            alert: Alert(.vmDown, end: (.vmBack, "{vm} is no longer down"))
        ),
        Self(
            .vmDown,
            .critical,
            "{vm} is protected and is not known to run: {state}",
            consequence: "The pool keeps trying to start it.",
            remedy: "See why with 'holdfast why {vm}'.",
            alert: Alert(.vmDown, after: Alert.timeout, end: (.vmBack, "{vm} is no longer down"))
        ),
        Self(
            .vmNotRunning,
            .error,
            "{vm} is not known to run: {state}",
            consequence: "It may be down.",
            remedy: "See why with 'holdfast why {vm}'."
        ),
        Self(
            .vmAtRisk,
            .critical,
            "no other host would restart {vm} if {place} failed: {reason}",
            consequence: "The VM is not protected.",
            remedy: "See why with 'holdfast pool check --vms'.",
            alert: Alert(.vmAtRisk)
        ),
        Self(
            .vmCutOff,
            .error,
            "{vm} runs on {place}, where {network} has lost its uplink",
            consequence: "The VM is cut off from its network.",
            remedy: "Check the cable and the switch port; 'ip link' shows NO-CARRIER.",
            alert: Alert(.vmCutOff)
        ),
        Self(
            .vmOffBridge,
            .error,
            "{vm} runs, but its port {tap} is no longer on the bridge {bridge}",
            consequence: "The VM is cut off from its network.",
            remedy: "Bring the bridge back. If the port has a VLAN, also run 'holdfast vm migrate {vm}'.",
            alert: Alert(.vmCutOff)
        ),
        Self(
            .ruleBroken,
            .error,
            consequence: "The VMs do not run where the operator wants them.",
            remedy: "See 'holdfast pool rebalance --dry-run'.",
            alert: Alert(.ruleBroken)
        ),
        Self(
            .overCommitted,
            .error,
            "the pool can tolerate {most}, not {wanted}{reason}",
            consequence: "Some protected VMs would stay down after a host failure.",
            remedy: "See what would make room with 'holdfast pool status'.",
            alert: Alert(
                .overcommitted,
                end: (.planHolds, "the pool can tolerate the configured host failures again"),
                endDelay: Alert.settling
            )
        ),
        Self(
            .noRoom,
            .error,
            "the pool has no room to lose another host",
            consequence: "Some protected VMs would stay down after a host failure.",
            remedy: "See what would make room with 'holdfast pool status'."
        ),
        Self(
            .noVMProtected,
            .note,
            "no VM is protected yet",
            consequence: "No VM is restarted when its host fails.",
            remedy: "Protect VMs with 'holdfast vm protect NAME'.",
            headline: Headline("No VM is protected yet", .info)
        ),
        Self(
            .noRoomReserved,
            .note,
            "no memory is reserved for host failures",
            consequence: "New VMs can take the memory that a failover needs.",
            remedy: "Run 'holdfast pool set ha-host-failures-to-tolerate=1'."
        ),
        Self(
            .rackNotTolerated,
            .warning,
            "if the rack {rack} fails, {vms} would stay down",
            consequence: "One failure can keep protected VMs down.",
            remedy: "'holdfast host what-if RACK' says why."
        ),
        Self(
            .vmCannotStart,
            .warning,
            consequence: "The VM stays down once it stops.",
            remedy: "Repair the hosts, or correct the VM with 'virsh edit' on its home."
        ),
        Self(
            .vmInDoubt,
            .warning,
            consequence: "The VM is not started, also not after a host failure.",
            remedy: "See 'holdfast why VM'."
        ),
        Self(
            .vmObstacle,
            .warning,
            consequence: "The VM cannot restart on that host.",
            remedy: "Give the host what it lacks, such as the same shared disk under the same path."
        ),
        Self(
            .vmCannotMigrate,
            .warning,
            consequence: "Maintenance and reboots of its host must stop the VM.",
            remedy: "Remove what binds the VM to its host, or accept the stop."
        ),
        Self(
            .vmMedium,
            .warning,
            consequence:
                "On that host the VM runs with an empty drive. A cloud-init guest can lose its address.",
            remedy:
                "Put the medium on shared storage, eject it with --config, or give it startupPolicy='mandatory'."
        ),
        Self(
            .deadUplink,
            .warning,
            consequence: "On that host the VM is cut off from its network. The host is its last choice.",
            remedy: "Check the cable and the switch port; 'ip link' shows NO-CARRIER."
        ),
        Self(
            .localNetwork,
            .warning,
            consequence:
                "On another host the VM loses its neighbours on that network, and its forwarded ports.",
            remedy: "Put the VM on a bridge that all hosts have, or keep the neighbours together with a rule."
        ),
        Self(
            .duplicateMAC,
            .warning,
            consequence: "On one network, the two VMs take each other's packets.",
            remedy: "Give one of them another address with 'virsh edit' on its home."
        ),
        Self(
            .diskOnDRBD,
            .critical,
            "{vm} has its disk {disk} on DRBD",
            consequence:
                "With DRBD's defaults, a secondary that was cut off calls itself up to date. A restart there"
                + " boots from old data.",
            remedy: "Move the disk to storage that all hosts share, or run 'holdfast vm release {vm}'."
        ),
        Self(
            .untriedStorage,
            .critical,
            "{vm} has its disk {disk} on a shared file system that Holdfast has never been tried with",
            consequence:
                "No other host opens the disk, so the VM is neither restarted elsewhere nor migrated.",
            remedy: "Move the disk to NFS, GlusterFS, a LUN or Ceph RBD, or run 'holdfast vm release {vm}'."
        ),
        Self(
            .shortDiskWait,
            .warning,
            "a write of {vm} to {disk} fails after {seconds} s without the storage, because of {setting}",
            consequence: "A switch's reboot can take 180 s. The VM then gets I/O errors, or is paused.",
            remedy:
                "Let writes wait for 300 s on each host: replacement_timeout for iSCSI, no_path_retry for multipath,"
                + " a hard mount for NFS. multipathd cuts the timeout of all LUNs of a target, so put each under it."
        ),
        Self(
            .nfsMount,
            .warning,
            consequence: "The locks on the VM's disks delay its restart, or do not protect the disks.",
            remedy:
                "Mount the export with vers=4.1 over TCP, and use unique host names."
        ),
        Self(
            .vmNotChecked,
            .note,
            consequence: "The VM can fail to start on another host, although the pool counts on that host.",
            remedy: "Compare that part on all hosts yourself, or start the VM once on each."
        ),
        Self(
            .vmUnprotected,
            .note,
            consequence: "The VM stays down when its host fails.",
            remedy: "Run 'holdfast vm protect NAME'."
        ),
    ]
}
