package import DaemonAPI
import PoolModel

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
            command: "{command}",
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
            .ownQuarantine,
            .error,
            "{host} stays out of the pool by itself, because it has failed too often",
            consequence: "It takes no VMs.",
            remedy: "Repair the cause, then run 'holdfast host clear-quarantine' on {host}.",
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
                "You may reboot it or switch it off. Afterwards, run '{command}'. For"
                + " the state of the pool, run 'holdfast status' on another host.",
            command: "holdfast host maintenance off",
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
            remedy: "Check the watchdog with '{command}'.",
            command: "holdfast watchdog info"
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
            "{host} reaches neither its storage nor enough hosts: it is about to fence itself",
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
            remedy: "Add a host; '{command}' prints the command for it.",
            command: "holdfast pool tokens new"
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
                "If that lasts, the host that is cut off is fenced. Its VMs keep running until then.",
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
            consequence: "The host is removed unless its heartbeats return.",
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
            remedy: "Bring {host} back; '{command}' says what happened.",
            command: "holdfast why {host}"
        ),
        Self(
            .hostJoining,
            .error,
            "{host} is joining",
            consequence: "It takes no VMs yet.",
            remedy: "Wait a moment; if this stays, run 'holdfast status' on {host}."
        ),
        Self(
            .hostQuarantined,
            .error,
            "{host} stays out of the pool by itself, because it has failed too often",
            consequence: "It takes no VMs.",
            remedy: "Repair the cause, then run 'holdfast host clear-quarantine' on {host}."
        ),
        Self(
            .majorityWait,
            .error,
            "{host} may still run with other silent hosts, so it counts as alive for up to {seconds} s",
            consequence: "Its VMs wait that long.",
            remedy: "See '{command}'.",
            command: "holdfast why {host}"
        ),
        Self(
            .hostInMaintenance,
            .pending,
            "{host} is in maintenance",
            consequence: "The host takes no VMs, and counts as a failure.",
            remedy:
                "When the work on {host} is done, run '{command}'. A rolling"
                + " reboot does that by itself.",
            command: "holdfast host maintenance off {host}",
            headline: Headline("Protected, with a host in maintenance", .info)
        ),
        Self(
            .cannotArm,
            .error,
            "it cannot be armed: {error}",
            consequence: "The host takes no part in high availability.",
            remedy: "Repair that, then see 'holdfast status' on {host}."
        ),
        Self(
            .managerUnseen,
            .error,
            "its manager {silence}",
            consequence: "It is not known whether the host can be armed.",
            remedy:
                "Start holdfastd and holdfast-manager there. If they run, their journal says why they cannot write."
        ),
        Self(
            .otherStatefile,
            .error,
            "its configuration names the statefile {own}, not {path}",
            consequence: "The host cannot be armed.",
            remedy: "Change it there, and restart holdfastd."
        ),
        Self(
            .daemonDown,
            .error,
            "its daemon does not answer: {error}",
            consequence: "The host takes no part in high availability.",
            remedy: "See 'systemctl status holdfastd' on {host}."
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
            "the coordinator {host} is gone, but not known to be off, so no VM is restarted",
            consequence: "No VM is restarted when its host fails.",
            remedy: "See '{command}'.",
            command: "holdfast why {host}"
        ),
        Self(
            .xapiFailed,
            .critical,
            "XAPI does not answer on {host}: {error}",
            consequence: "XAPI cannot start or stop VMs on that host.",
            remedy: "See /var/log/xensource.log there, and run 'xe-toolstack-restart'."
        ),
        Self(
            .xapiWaits,
            .critical,
            "XAPI has just started, and waits up to 30 minutes for each disabled host: {hosts}",
            consequence: "No VM is restarted when its host fails.",
            remedy: "Enable that host with 'xe host-enable', or shut it down."
        ),
        Self(
            .xapiMonitorStalled,
            .critical,
            "XAPI's HA monitor on {host}, the coordinator, has not asked for the live hosts for over a minute",
            consequence: "No VM is restarted when its host fails.",
            remedy: "Unless XAPI is still restarting VMs, run 'xe-toolstack-restart' on {host}."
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
            remedy: "See '{command}'.",
            command: "holdfast fence list",
            alert: Alert(.fenceAgentLied, after: .zero)
        ),
        Self(
            .agentNotVerified,
            .warning,
            "no test has shown that {agents} (fence level {level}) can switch this host off",
            consequence: "The pool does not trust that level, so it does not speed up a failover.",
            remedy: "Run 'holdfast fence verify HOST' on another host."
        ),
    ]

    private static let storage: [Self] = [
        Self(
            .statefileLost,
            .critical,
            "the statefile {path} cannot be used by any host: {error}",
            consequence: "Nobody is fenced for it, and nothing is restarted until it is back.",
            remedy: "Repair the storage. If the statefile is lost for good, run '{command}'.",
            command: "holdfast pool recover",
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
            .hostServesStatefile,
            .critical,
            "{host} itself serves the statefile",
            consequence: "When it fails, no VM is restarted, and the other hosts are reset.",
            remedy:
                "Run 'holdfast statefile move' to storage outside the pool. If the address moves to a standby "
                + "server, name it with 'holdfast pool set floating-addresses=ADDRESS'."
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
            "storage is away; {host} lives on with {partners} for another {seconds} s; it fences itself then, "
                + "unless the storage is back",
            consequence: "All VMs stop then.",
            remedy: ""
        ),
        Self(
            .statefileHangs,
            .error,
            "the statefile does not answer: {error}",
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
            "{host} reads and writes another copy of the statefile than {hosts}",
            consequence: "Hosts use different copies of the statefile, and VMs may run twice.",
            remedy: "See docs/how-to/storage.md."
        ),
        Self(
            .statefileWentBack,
            .warning,
            "the statefile went back to an older state: a snapshot was restored, or a replica fell back",
            consequence: "The pool may have lost decisions.",
            remedy: "See docs/how-to/storage.md."
        ),
        Self(
            .statefileMoved,
            .warning,
            "the pool's statefile is {path} now, and {file} still names {former}",
            consequence: "A host that loses its state directory would use the old statefile.",
            remedy: "Write '{line}' into [statefile]."
        ),
        Self(
            .hostNameTwice,
            .critical,
            "another machine writes to the statefile under the name of {host}, in the boot {boot}",
            consequence: "The pool cannot tell which of them runs its VMs.",
            remedy: "Stop holdfastd on the other machine."
        ),
        Self(
            .multipathRepeatsDenied,
            .critical,
            "statefile.path-may-repeat-writes is false, but statefile {path} is on multipath or NBD, "
                + "which can repeat a write",
            consequence: "The VMs of a running host can be started a second time.",
            remedy: "Remove that setting."
        ),
        Self(
            .cephLock,
            .critical,
            "a lock of Ceph can stall the statefile: {reason}",
            consequence: "When one host dies, no VM restarts for a long time, and all hosts may be reset.",
            remedy: "Run 'holdfast statefile move' with that address."
        ),
        Self(
            .cephAccess,
            .critical,
            "Ceph does not answer the checks: {error}",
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
            "the pool may not outlast a stall of its storage: {reason}",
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
                "One slow request does no harm; '{command}' shows the usual times. If it "
                + "recurs, use faster storage, or run 'holdfast pool set timing.profile=conservative'.",
            command: "holdfast status --verbose"
        ),
        Self(
            .slowRound,
            .warning,
            "the slowest statefile access since the daemon's start took {longest} ms; the profile allows {limit} ms",
            consequence: "Beyond that limit the host counts as without storage, and can be fenced.",
            remedy:
                "Unless you know the cause, check the path to the storage, or choose a slower timing.profile."
        ),
        Self(
            .noDirectIO,
            .warning,
            "statefile {path}: its filesystem refuses O_DIRECT",
            consequence: "The page cache may hide a lost path for a while.",
            remedy: "Use a block device, or a file system with O_DIRECT."
        ),
        Self(
            .otherMajorityLease,
            .warning,
            "timing.majority-lease is {wanted}, but the statefile was formatted for {stated}",
            consequence: "A death that stalls the storage may reset all hosts.",
            remedy: "Run 'xe pool-ha-disable' and 'xe pool-ha-enable'."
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
            .addressMissing,
            .error,
            "{host} does not have its heartbeat address {address} on any interface",
            consequence: "It is not heard on that network.",
            remedy: "Bring the address back; 'ip address' shows what the host has.",
            alert: .general
        ),
        Self(
            .packetLoss,
            .error,
            "{host} loses many packets on the network {network}",
            consequence: "If that gets worse, the host can be fenced.",
            remedy: "Check its cable, card and switch port; 'ip -s link' shows errors.",
            alert: .general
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
            "the pool has one heartbeat network",
            consequence: "One switch can divide the pool, and the smaller side is then fenced.",
            remedy: "Add a second heartbeat network on another switch."
        ),
        Self(
            .unprivilegedPort,
            .warning,
            "any local account can bind the heartbeat port {port}",
            consequence:
                "An account that takes it while the daemon restarts, or floods it, gets this host fenced.",
            remedy:
                "Use a heartbeat.port below 1024, and below the sysctl net.ipv4.ip_unprivileged_port_start."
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
            "the bridge {bridge} runs STP, and blocks a link for {seconds} s each time it comes back",
            consequence:
                "A link that drops for a second is blocked for half a minute, which can fence the host.",
            remedy: "Turn STP off on that bridge: 'nmcli con mod NAME bridge.stp no', or 'bridge_stp off'."
        ),
        Self(
            .slowLACP,
            .warning,
            "the bond {bond} uses slow LACP",
            consequence:
                "A link that stops forwarding is used for up to 90 s, and the VMs on it wait that long.",
            remedy: "Set lacp_rate=fast on the bond and on the switch."
        ),
        Self(
            .bondUnmonitored,
            .warning,
            "the bond {bond} does not monitor its links",
            consequence: "The bond keeps using a card that has lost its link, which can fence the host.",
            remedy: "Set miimon=100 on the bond."
        ),
        Self(
            .leasedAddress,
            .warning,
            "the address {address}, which the heartbeats or the storage use, comes from DHCP or a router",
            consequence:
                "If the address expires during an outage, the host can stay cut off for minutes afterwards.",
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
            "its daemon has not yet timed any {what}",
            consequence: "It is not known whether the timing profile fits this host.",
            remedy: "Run '{command}' again once all hosts are armed.",
            command: "holdfast pool check"
        ),
        Self(
            .noLinkEvidence,
            .warning,
            "no port was found below a heartbeat address, and no network has a ping target",
            consequence: "When the network splits, the host with the broken cable may be the one that stays.",
            remedy: "Set 'interfaces' or 'ping-target'."
        ),
        Self(
            .portsUnknown,
            .warning,
            "its network ports cannot be listed: {error}",
            consequence: "Cables and MTU were not checked.",
            remedy: "Allow AF_NETLINK in holdfast-manager.service."
        ),
        Self(
            .portMissing,
            .warning,
            "a port that {file} names is missing: {port}",
            consequence: "That link does not count in a partition.",
            remedy: "Repair the port, or correct 'interfaces'."
        ),
        Self(
            .portUnused,
            .warning,
            "heartbeat network {network}: port {port} has never had a carrier",
            consequence: "That link does not count in a partition.",
            remedy: "Connect the port and turn it on, or correct 'interfaces'."
        ),
        Self(
            .pingTargetUnheard,
            .warning,
            "heartbeat network {network}: ping target {target} has not answered since the daemon's start",
            consequence: "The ping target does not count in a partition.",
            remedy: "Check it with 'ping', or correct 'ping-target'."
        ),
        Self(
            .smallSendBuffer,
            .warning,
            "network {network}: its socket has a send buffer of {bytes} bytes, and {peers} peers need {needed}",
            consequence:
                "While several peers are without power, the others may not hear this host for up to 3 s.",
            remedy: "Run the daemon under its systemd unit, or set net.core.wmem_max = {needed}."
        ),
    ]

    private static let daemon: [Self] = [
        Self(
            .resetsNothing,
            .critical,
            "watchdog {path} does not protect {host}: {reason}",
            consequence: "Its VMs may run twice.",
            remedy: "Run '{command}', and load {module} without that parameter.",
            command: "holdfast host maintenance on"
        ),
        Self(
            .maySleep,
            .critical,
            "systemd may suspend {host} while it is armed: {error}",
            consequence: "Its VMs may run twice when it wakes up.",
            remedy: "Run 'systemctl mask sleep.target'."
        ),
        Self(
            .otherTimes,
            .critical,
            "the timing of {host} is {timing}, but the statefile was formatted for another choice",
            consequence: "A healthy host can be fenced because its heartbeats count as late.",
            remedy: "Use the same timing on every host.",
            xapiRemedy: "Run 'xe pool-ha-disable' and 'xe pool-ha-enable'."
        ),
        Self(
            .softdog,
            .warning,
            "watchdog {path} is the kernel's software watchdog, which does not reset a host whose kernel hangs",
            consequence: "A hung kernel is not reset, and its VMs may then run twice.",
            remedy: "Use a hardware watchdog (docs/how-to/watchdogs.md)."
        ),
        Self(
            .softdogAllowed,
            .note,
            "fencing.allow-softdog = true",
            consequence: "The host would accept a watchdog that cannot reset a hung kernel.",
            remedy: "Remove the setting if the host has a hardware watchdog."
        ),
        Self(
            .softdogPanic,
            .warning,
            "watchdog {path} does not fire after a kernel panic, and kernel.panic = 0",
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
            "{host} is itself a virtual machine: {evidence}",
            consequence: "If the host is paused, its clock misses that time, and its VMs may run twice.",
            remedy:
                "Do not pause it, restore it from a snapshot with memory, or migrate it with a stop of more than "
                + "{limit}."
        ),
        Self(
            .nowayout,
            .note,
            "watchdog {path} cannot be stopped once it is armed (nowayout)",
            consequence:
                "A process feeds it while the daemon is stopped. Killing that process resets the host.",
            remedy: "None is needed."
        ),
        Self(
            .noRealtime,
            .warning,
            "the {thread} thread: {error}",
            consequence: "A busy host may feed its watchdog late and be reset.",
            remedy: "Run the daemon under its systemd unit."
        ),
        Self(
            .noMlock,
            .warning,
            "memory is not locked ({error})",
            consequence: "A host that swaps may feed its watchdog late and be reset.",
            remedy: "Run the daemon under its systemd unit."
        ),
        Self(
            .noSysrq,
            .note,
            "{path} cannot be written",
            consequence: "Only the watchdog resets this host, which takes some seconds longer.",
            remedy: "Use a kernel with sysrq, or name its file in fencing.sysrq."
        ),
        Self(
            .noGuestCgroup,
            .note,
            "fencing.guest-cgroup is not set",
            consequence: "The VMs of a host that fences itself restart later than they could.",
            remedy:
                "On a host with cgroup v2, set fencing.guest-cgroup in holdfast.toml; for libvirt it is "
                + "/sys/fs/cgroup/machine.slice."
        ),
        Self(
            .noMachineProof,
            .warning,
            "nothing identifies its hardware: {reason}",
            consequence:
                "After a power cut of the whole pool, this host waits for 'holdfast host confirm-dead'.",
            remedy: "Give the board a UUID, or name a file that differs in a clone in host.hardware-id-file."
        ),
        Self(
            .sameMachineID,
            .warning,
            "{host} has the same machine-id as {hosts}: they are clones of one disk",
            consequence: "systemd, DHCP and libvirt can mistake the hosts for one machine.",
            remedy: "Remove /etc/machine-id, run systemd-machine-id-setup and reboot."
        ),
        Self(
            .noPretimeout,
            .warning,
            "fencing.watchdog-pretimeout is set, but watchdog {path} ({identity}) offers none",
            consequence: "No dump is written.",
            remedy: "Use another watchdog, or remove the setting."
        ),
        Self(
            .removalLimitOff,
            .warning,
            "policy.removal-limit = 0",
            consequence: "A host that keeps failing is admitted again each time.",
            remedy: "Set policy.removal-limit."
        ),
        Self(
            .selfFenceLimitOff,
            .warning,
            "policy.self-fence-limit = 0",
            consequence: "A host that keeps failing is admitted again each time.",
            remedy: "Set policy.self-fence-limit."
        ),
        Self(
            .crashLimitOff,
            .warning,
            "policy.crash-limit = 0",
            consequence: "A host whose daemon keeps crashing is not fenced.",
            remedy: "Set policy.crash-limit."
        ),
        Self(
            .poolConfiguration,
            .warning,
            "a change of the pool's configuration is held up: {error}",
            consequence: "Further changes of the pool wait.",
            remedy: "Repair what the message names."
        ),
        Self(
            .restartWaits,
            .warning,
            "the requested restart waits, because the new daemon would fail: {error}",
            consequence: "The old daemon keeps running.",
            remedy: "Repair what the message names (docs/how-to/configure.md)."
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
            "the manager of {host} cannot do its work: {error}",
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
            "libvirt cannot be used: {error}",
            consequence: "No VM can start on this host.",
            remedy: "See 'systemctl status {daemon}' on {host}."
        ),
        Self(
            .systemDiskFailed,
            .critical,
            "{host} cannot write to its system disk: {error}",
            consequence: "No VM can start on this host.",
            remedy: "Run '{command}', and repair the disk.",
            command: "holdfast host maintenance on {host}"
        ),
        Self(
            .noHook,
            .critical,
            "libvirt on {host} does not run Holdfast's hook, which checks each start of a VM: {error}",
            consequence: "A start by hand can boot an old definition, or run a VM twice.",
            remedy: "Make sure that /etc/libvirt/hooks/qemu.d/holdfast is executable, then reload {daemon}."
        ),
        Self(
            .noSELinuxModule,
            .warning,
            "SELinux is enforcing, and the policy module holdfast is not loaded",
            consequence: "SELinux can deny live migrations, and the hook that admits each start.",
            remedy: "Run '/usr/libexec/holdfast/package-step load-policy' on {host};"
                + " after 'make install', that path begins with /usr/local."
        ),
        Self(
            .selinuxBoolean,
            .warning,
            "the SELinux boolean {boolean} is off",
            consequence: "No VM with a disk on NFS can start on this host.",
            remedy: "Run 'setsebool -P {boolean} on' on {host}."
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
                + "manager.migration-uri, the firewall, any certificates, and host_uuid in {daemon}.conf."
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
        Self(
            .mixedProcessors,
            .warning,
            "the hosts' processors differ; every host has the CPU model {model}",
            consequence:
                "A VM with host-model or host-passthrough cannot migrate to a host that lacks one of its features.",
            remedy: "Give such VMs that model with 'virsh edit', and restart them."
        ),
        Self(
            .mixedTimeZones,
            .warning,
            "the hosts' time zones differ: {values}",
            consequence:
                "A guest with <clock offset='localtime'/>, as Windows has, gets a wrong time when it starts on"
                + " another host.",
            remedy: "Give all hosts the same zone with 'timedatectl set-timezone'."
        ),
        Self(
            .mixedEmulatorUsers,
            .warning,
            "the hosts run QEMU with different user or group IDs: {values}",
            consequence:
                "A migration would take the image files from the running guest, so the pool refuses it between"
                + " hosts with different users. Do not migrate by hand either.",
            remedy: "Give QEMU's account the same IDs on all hosts, or set user and group in qemu.conf."
        ),
        Self(
            .mixedSecurityDrivers,
            .warning,
            "libvirt's security drivers differ: {values}",
            consequence: "libvirt refuses to migrate a confined guest to a host that lacks its driver.",
            remedy: "Enable the same driver on all hosts; see security_driver in qemu.conf."
        ),
    ]

    private static let vms: [Self] = [
        Self(
            .vmTwice,
            .critical,
            "{vm} runs on {hosts} at the same time, which corrupts its disks",
            consequence: "Its data is at risk now.",
            remedy: "Stop the wrong copy at once with 'virsh destroy'. '{command}' stops all copies.",
            command: "holdfast vm stop {vm}",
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
            consequence: "The pool does not start it while it may run elsewhere.",
            remedy: "",
            alert: Alert(.vmDown, end: (.vmBack, "{vm} is no longer missing"))
        ),
        Self(
            .vmHalted,
            .critical,
            "{vm} {state}",
            consequence: "It does no work until the cause is gone.",
            remedy: "See why with '{command}'.",
            command: "holdfast why {vm}",
            alert: Alert(.vmDown, end: (.vmBack, "{vm} is no longer down"))
        ),
        Self(
            .vmDown,
            .critical,
            "{vm} should run, but no host reports it as running: {state}",
            consequence: "The pool keeps trying to start it.",
            remedy: "See why with '{command}'.",
            command: "holdfast why {vm}",
            alert: Alert(.vmDown, after: Alert.timeout, end: (.vmBack, "{vm} is no longer down"))
        ),
        Self(
            .vmNotRunning,
            .error,
            "{vm} is not known to run: {state}",
            consequence: "It may be down.",
            remedy: "See why with '{command}'.",
            command: "holdfast why {vm}"
        ),
        Self(
            .guestAgentMissing,
            .error,
            "{vm} runs, but its guest agent has not answered since its start",
            consequence: "Its boot may hang, and guest-heartbeat does not watch it.",
            remedy: "Look at its console. If it has no agent, install one or run 'holdfast vm set {vm} "
                + "guest-heartbeat=off'.",
            alert: .general
        ),
        Self(
            .vmsUnknown,
            .error,
            "nothing current is known of {vms}, because {host} does not report",
            consequence: "A VM that crashes there is not restarted.",
            remedy: "Run 'holdfast status' and 'virsh list' on {host}.",
            alert: .general
        ),
        Self(
            .vmQueued,
            .pending,
            "{vm} {state}, as planned",
            consequence: "It starts when its turn has come.",
            remedy: ""
        ),
        Self(
            .vmStoppedForWork,
            .pending,
            "{vm} is stopped for work on {place}: {state}",
            consequence: "It starts again by itself.",
            remedy: "Finish the work on {place}.",
            alert: Alert(.vmDown, after: .seconds(1800), end: (.vmBack, "{vm} is no longer down"))
        ),
        Self(
            .vmLocalDisk,
            .critical,
            "no other host would restart {vm} if {place} failed: {disk} is a local disk",
            consequence: "The VM is not protected.",
            remedy:
                "Move it to shared storage with 'holdfast vm move-disk {vm} --to DIRECTORY'. Without such storage,"
                + " use '--mirror HOST --volume-group GROUP' instead.",
            alert: Alert(.vmAtRisk)
        ),
        Self(
            .mirrorDegraded,
            .critical,
            "the disk {disk} of {vm} does not have two current copies: {reason}",
            consequence: "The VM is not protected, and starts only from a current copy.",
            remedy:
                "Repair the host, its disk or the link; the copy then catches up by itself. If the current copy is"
                + " gone for good, see '{command}'.",
            command: "holdfast mirror choose --help"
        ),
        Self(
            .mirrorResync,
            .pending,
            "the disk {disk} of {vm} is being resynced: {reason}",
            consequence: "Until that ends, the VM is not protected and does not migrate.",
            remedy: "Wait; '{command}' shows how far it is.",
            command: "holdfast mirror list"
        ),
        Self(
            .mirrorSplit,
            .critical,
            "the disk {disk} of {vm} has a split brain: {reason}",
            consequence:
                "Each copy has writes that the other lacks. Both are kept, and the VM is not protected.",
            remedy: "Keep one with 'holdfast mirror choose {vm} --host HOST', which overwrites the other."
        ),
        Self(
            .mirrorUnused,
            .note,
            "no VM of the pool uses the mirror {disk}",
            consequence: "It takes space on two hosts.",
            remedy: "Delete it with '{command}'.",
            command: "holdfast mirror remove {disk}"
        ),
        Self(
            .mirrorImpossible,
            .note,
            "{host} cannot take a new mirror: {reason}",
            consequence: "No local disk can be mirrored to or from this host.",
            remedy:
                "A mirror needs the kernel's DRBD 8.4, drbd-utils, lvm2 and a volume group with free space."
        ),
        Self(
            .mirrorSharedLink,
            .warning,
            "the mirrors of {host} have no link of their own",
            consequence: "Other traffic slows the guests' writes, and they wait while the switch is down.",
            remedy: "Connect the two hosts directly, and add that link with 'holdfast pool network add'."
        ),
        Self(
            .vmAtRisk,
            .critical,
            "no other host would restart {vm} if {place} failed: {reason}",
            consequence: "The VM is not protected.",
            remedy: "Give another host what it lacks; '{command}' lists that for each.",
            command: "holdfast why {vm}",
            alert: Alert(.vmAtRisk)
        ),
        Self(
            .hostServesDisk,
            .critical,
            "{vm} stops when {place} fails, which serves its disk",
            consequence: "The VM is not protected.",
            remedy:
                "Move the disk to storage outside the pool. If the address moves to a standby server, name it with "
                + "'holdfast pool set floating-addresses=ADDRESS'.",
            alert: Alert(.vmAtRisk)
        ),
        Self(
            .vmUnverified,
            .error,
            "no other host has passed all checks for {vm}: {reason}",
            consequence: "The pool would try to restart the VM, but does not know that this works.",
            remedy: "If this lasts, see the checks with '{command}'.",
            command: "holdfast why {vm}",
            headline: Headline("Protection is unverified", .warning),
            alert: Alert(.vmUnverified, after: .seconds(60))
        ),
        Self(
            .vmAtRiskForWork,
            .pending,
            "no other host would restart {vm} while {place} is in maintenance",
            consequence: "The VM is not protected meanwhile.",
            remedy: "Finish the work on {place}."
        ),
        Self(
            .vmSuspect,
            .pending,
            "{hosts} have just died under {vm}, so it is held if a third host does",
            consequence: "That ends when it has run for host-crash-window.",
            remedy: "If you know that the VM was not the cause, run '{command}'.",
            command: "holdfast vm start {vm}"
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
            remedy: "Bring the bridge back. If the port has a VLAN, also run '{command}'.",
            command: "holdfast vm migrate {vm}",
            alert: Alert(.vmCutOff)
        ),
        Self(
            .ruleBroken,
            .error,
            "a placement rule is broken: {reason}",
            consequence: "The VMs do not run where the operator wants them.",
            remedy: "See '{command}'.",
            command: "holdfast pool rebalance --dry-run",
            alert: Alert(.ruleBroken)
        ),
        Self(
            .overCommitted,
            .error,
            "the pool can tolerate {most}, but is set to tolerate {wanted}{reason}",
            consequence: "Some protected VMs would stay down after a host failure.",
            remedy: "See what would free capacity with '{command}'.",
            command: "holdfast pool status",
            alert: Alert(
                .overcommitted,
                end: (.planHolds, "the pool can tolerate the configured host failures again"),
                endDelay: Alert.settling
            )
        ),
        Self(
            .noCapacity,
            .error,
            "the pool has no capacity to lose another host",
            consequence: "Some protected VMs would stay down after a host failure.",
            remedy: "See what would free capacity with '{command}'.",
            command: "holdfast pool status"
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
            .noCapacityReserved,
            .note,
            "no memory is reserved for host failures",
            consequence: "New VMs can take the memory that a failover needs.",
            remedy: "Run '{command}'.",
            command: "holdfast pool set ha-host-failures-to-tolerate=1"
        ),
        Self(
            .rackNotTolerated,
            .warning,
            "if the rack {rack} fails, {vms} would stay down",
            consequence: "One failure can keep protected VMs down.",
            remedy: "'holdfast host what-if RACK' says why."
        ),
        Self(
            .rackTooLarge,
            .warning,
            "the rack {rack} has half of the hosts or more",
            consequence:
                "The other hosts are not a majority. They are reset if the storage stalls when that rack fails.",
            remedy: "Spread the hosts over three racks or more."
        ),
        Self(
            .vmCannotStart,
            .warning,
            "no host can start {vm}: {reason}",
            consequence: "The VM stays down once it stops.",
            remedy: "Repair the hosts, or correct the VM with 'virsh edit' on its home."
        ),
        Self(
            .vmBlocked,
            .warning,
            "it is not started without the operator: {reason}",
            consequence: "The VM is not started, also not after a host failure.",
            remedy: "See '{command}'.",
            command: "holdfast why {vm}"
        ),
        Self(
            .vmObstacle,
            .warning,
            "it cannot restart everywhere: {reason}",
            consequence: "The VM cannot restart on that host.",
            remedy:
                "Give the host what it lacks. For a local disk, run 'holdfast vm move-disk {vm} --to DIRECTORY'."
        ),
        Self(
            .vmCannotMigrate,
            .warning,
            "it cannot migrate{reason}",
            consequence: "Maintenance and reboots of its host must stop the VM.",
            remedy: "Remove what binds the VM to its host, or accept the stop."
        ),
        Self(
            .vmMedium,
            .warning,
            "{place} cannot read the medium {media}",
            consequence:
                "On that host the VM runs with an empty drive. A cloud-init guest can lose its address.",
            remedy:
                "Put the medium on shared storage, eject it with --config, or give it startupPolicy='mandatory'."
        ),
        Self(
            .deadUplink,
            .warning,
            "{network} has lost its uplink on {place}",
            consequence: "On that host the VM is cut off from its network. The host is its last choice.",
            remedy: "Check the cable and the switch port; 'ip link' shows NO-CARRIER."
        ),
        Self(
            .localNetwork,
            .warning,
            "its network '{network}' is local to each host, and does not connect the hosts",
            consequence:
                "After a move, the VM cannot reach that network's other VMs, and loses its forwarded ports.",
            remedy: "Put the VM on a bridge that all hosts have, or keep those VMs together with a rule."
        ),
        Self(
            .duplicateMAC,
            .warning,
            "the VM '{other}' has its MAC address {address} too",
            consequence: "On one network, the two VMs take each other's packets.",
            remedy: "Give one of them another address with 'virsh edit' on its home."
        ),
        Self(
            .untriedStorage,
            .critical,
            "{vm} has its disk {disk} on a shared file system that Holdfast has never been tried with",
            consequence:
                "No other host opens the disk, so the VM is neither restarted elsewhere nor migrated.",
            remedy: "Move the disk to NFS, GlusterFS, a LUN or Ceph RBD, or run '{command}'.",
            command: "holdfast vm release {vm}"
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
            "a mount of its disks is weak: {reason}",
            consequence: "The locks on the VM's disks delay its restart, or do not protect the disks.",
            remedy:
                "Mount the export with vers=4.1 over TCP, and use unique host names."
        ),
        Self(
            .vmNotChecked,
            .note,
            "not checked: {parts}",
            consequence: "The VM can fail to start on another host, although the pool counts on that host.",
            remedy: "Compare that part on all hosts yourself, or start the VM once on each."
        ),
        Self(
            .vmUnprotected,
            .note,
            "it {state}",
            consequence: "The VM stays down when its host fails.",
            remedy: "Run 'holdfast vm protect NAME'."
        ),
    ]
}
