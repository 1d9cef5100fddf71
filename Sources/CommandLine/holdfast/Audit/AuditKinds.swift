/// What each finding means for the operator.
extension AuditFinding.Kind {
    static let poolNotActive = Self(
        "pool-not-active",
        .critical,
        "No VM is restarted when its host fails.",
        remedy: "Start the hosts that 'holdfast status' names, or run 'holdfast pool ha-enable'."
    )
    static let cannotArm = Self(
        "cannot-arm",
        .critical,
        "The host takes no part in high availability.",
        remedy: "Repair what is named, then see 'holdfast status' on that host."
    )
    static let oneHost = Self(
        "one-host",
        .warning,
        "No other host can take over its VMs.",
        remedy: "Add hosts with 'holdfast pool join'."
    )
    static let twoHosts = Self(
        "two-hosts",
        .note,
        "Two hosts cannot tell some failures apart, and may then hold or fence one.",
        remedy: "Add a third host if you can."
    )
    static let hostAbsent = Self(
        "host-absent",
        .warning,
        "The host takes no VMs, so the pool tolerates fewer failures.",
        remedy: "See 'holdfast why HOST'."
    )
    static let hostInMaintenance = Self(
        "host-in-maintenance",
        .note,
        "The host takes no VMs, and counts as a failure.",
        remedy: "Run 'holdfast host maintenance off HOST' when the work is done."
    )
    static let noAnswer = Self(
        "no-answer",
        .warning,
        "Faults of that host are missing from this report.",
        remedy: "See 'systemctl status holdfast-manager' there. A manager of an older version cannot answer."
    )
    static let mixedVersions = Self(
        "mixed-versions",
        .note,
        "Newer commands and settings may not work yet.",
        remedy: "Upgrade the other hosts, one after the other."
    )
    static let mixedHypervisors = Self(
        "mixed-hypervisors",
        .warning,
        "Some VMs cannot migrate between these hosts, and one that is defined on a newer host may fit no older one.",
        remedy: "Finish the upgrade (docs/how-to/upgrade-libvirt.md). Until then, define VMs on older hosts."
    )
    static let vmMedium = Self(
        "vm-medium",
        .warning,
        "On that host the VM runs with an empty drive. A cloud-init guest can lose its address.",
        remedy:
            "Put the medium on shared storage, eject it with --config, or give it startupPolicy='mandatory'."
    )
    static let clockApart = Self(
        "clock-apart",
        .warning,
        "Times in logs do not match, and tokens and certificates expire at the wrong time."
            + " Fencing does not use this clock.",
        remedy: "Run chrony or systemd-timesyncd on every host."
    )
    static let overCommitted = Self(
        "over-committed",
        .warning,
        "Some protected VMs would stay down after a host failure.",
        remedy: "'holdfast pool status' says what would help."
    )
    static let ruleBroken = Self(
        "rule-broken",
        .warning,
        "The VMs do not run where the operator wants them.",
        remedy: "Run 'holdfast pool rebalance'."
    )
    static let rackNotTolerated = Self(
        "rack-not-tolerated",
        .warning,
        "One failure can keep protected VMs down.",
        remedy: "'holdfast host what-if RACK' says why."
    )
    static let deadUplink = Self(
        "dead-uplink",
        .warning,
        "On that host the VM is cut off from its network. The host is its last choice.",
        remedy: "Check the cable and the switch port; 'ip link' shows NO-CARRIER."
    )
    static let noRoomReserved = Self(
        "no-room-reserved",
        .note,
        "New VMs can take the memory that a failover needs.",
        remedy: "Run 'holdfast pool set ha-host-failures-to-tolerate=1'."
    )
    static let hostUnheard = Self(
        "host-unheard",
        .critical,
        "The pool is divided, and a host will be fenced unless it is holding.",
        remedy: "Check cables, addresses, and the firewall for the heartbeat's UDP port."
    )
    static let networkUnheard = Self(
        "network-unheard",
        .warning,
        "These hosts depend on their other heartbeat networks.",
        remedy: "Check cables, addresses, and the firewall for the heartbeat's UDP port."
    )
    static let agentNotVerified = Self(
        "agent-not-verified",
        .warning,
        "Its word is no proof that the host is off, so no restart comes sooner.",
        remedy: "Run 'holdfast fence verify HOST' on another host."
    )
    static let oneNetwork = Self(
        "one-network",
        .warning,
        "One switch can divide the pool, and the smaller side is then fenced.",
        remedy: "Add a second heartbeat network on another switch."
    )
    static let sharedPort = Self(
        "shared-port",
        .warning,
        "One cable or switch takes these networks down together.",
        remedy: "Give each heartbeat network a port of its own, on different switches."
    )
    static let oneCable = Self(
        "one-cable",
        .warning,
        "A fault of that cable fences the host. A fault of its switch can fence every host.",
        remedy: "Add a heartbeat network on another port and switch."
    )
    static let smallMTU = Self(
        "small-mtu",
        .warning,
        "Heartbeats grow with the pool. Large ones are then fragmented or lost, and a healthy host can be fenced.",
        remedy:
            "Set an MTU of at least 1500 on the interfaces and on every switch port or tunnel between them."
    )
    static let mtuNotMeasured = Self(
        "mtu-not-measured",
        .note,
        "A small MTU between these hosts would not be noticed.",
        remedy: "Allow ICMP echo between the hosts."
    )
    static let onePortal = Self(
        "one-portal",
        .warning,
        "When that address fails, all hosts lose the statefile, and no VM is restarted until it is back.",
        remedy: "Add a second portal to the statefile's address, unless this one moves between controllers."
    )
    static let oneServer = Self(
        "one-server",
        .note,
        "When that address fails, no VM is restarted until it is back.",
        remedy: "Use an address that moves to a standby server."
    )
    static let onePath = Self(
        "one-path",
        .warning,
        "One cable or adapter takes the statefile from this host.",
        remedy: "Use a multipath device with two paths, unless the device is redundant by itself."
    )
    static let pathFailed = Self(
        "path-failed",
        .warning,
        "The host has fewer paths left, or none.",
        remedy: "Repair the path. It is used again by itself."
    )
    static let slowStorage = Self(
        "slow-storage",
        .warning,
        "A somewhat slower request misses its deadline, and several in a row can fence the host.",
        remedy:
            "One slow request does no harm; 'holdfast status --verbose' shows the usual times. If it recurs,"
            + " use faster storage, or run 'holdfast pool set timing.profile=conservative'."
    )
    static let cephMinSize = Self(
        "ceph-min-size",
        .warning,
        "After those failures Ceph stops serving the statefile. No VM is restarted, and the other hosts may be reset.",
        remedy: "Keep more copies, on as many hosts, or tolerate fewer failures. Do not lower min_size to 1."
    )
    static let libvirtDown = Self(
        "libvirt-down",
        .critical,
        "No VM can start on this host.",
        remedy: "See 'systemctl status libvirtd' there."
    )
    static let noHook = Self(
        "no-hook",
        .critical,
        "A start by hand can boot an old definition, or run a VM twice.",
        remedy: "Make sure that /etc/libvirt/hooks/qemu.d/holdfast is executable, then reload libvirtd."
    )
    static let vmUnprotected = Self(
        "vm-unprotected",
        .note,
        "The VM stays down when its host fails.",
        remedy: "Run 'holdfast vm protect NAME'."
    )
    static let autostartTwice = Self(
        "autostart-twice",
        .critical,
        "The VM can run twice after a boot, which destroys its disks.",
        remedy: "Run 'virsh autostart --disable NAME' on these hosts."
    )
    static let autostart = Self(
        "autostart",
        .warning,
        "The VM starts outside the pool. It is not protected, and it keeps its host from leaving.",
        remedy: "Run 'holdfast vm protect NAME', or 'virsh autostart --disable NAME'."
    )
    static let guestsStartAtBoot = Self(
        "guests-start-at-boot",
        .critical,
        "After a boot, libvirt-guests can start a VM that already runs elsewhere.",
        remedy: "Set ON_BOOT=ignore in that file."
    )
    static let noMigration = Self(
        "no-migration",
        .warning,
        "Maintenance and reboots must stop VMs instead of migrating them. Restarts after a failure still work.",
        remedy:
            "Try 'virsh -c URI version' there. Over SSH, sshd must run and admit the user holdfast-ssh;"
            + " restart holdfast-manager after you install it. Check manager.migration-uri, the"
            + " firewall, any certificates, and host_uuid in libvirtd.conf."
    )
    static let vmCannotStart = Self(
        "vm-cannot-start",
        .critical,
        "The VM stays down once it stops.",
        remedy: "Repair the hosts, or correct the VM with 'virsh edit' on its home."
    )
    static let vmObstacle = Self(
        "vm-obstacle",
        .warning,
        "The VM cannot restart on that host.",
        remedy: "Give the host what it lacks, such as the same shared disk under the same path."
    )
    static let vmNotChecked = Self(
        "vm-not-checked",
        .note,
        "The VM can fail to start on another host, although the pool counts on that host.",
        remedy: "Compare that part on all hosts yourself, or start the VM once on each."
    )
    static let duplicateMAC = Self(
        "duplicate-mac",
        .warning,
        "On one network, the two VMs take each other's packets.",
        remedy: "Give one of them another address with 'virsh edit' on its home."
    )
    static let nfsMount = Self(
        "nfs-mount",
        .warning,
        "The locks on the VM's disks delay its restart, or do not protect the disks.",
        remedy: "Mount the export with vers=4.2 over TCP, use unique host names, and keep the lease short."
    )
    static let vmInDoubt = Self(
        "vm-in-doubt",
        .critical,
        "The VM stays down after a host failure.",
        remedy: "See 'holdfast why VM'."
    )
    static let vmCannotMigrate = Self(
        "vm-cannot-migrate",
        .warning,
        "Maintenance and reboots of its host must stop the VM.",
        remedy: "Remove what binds the VM to its host, or accept the stop."
    )
}
