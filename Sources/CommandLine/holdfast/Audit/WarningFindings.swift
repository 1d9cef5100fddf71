/// Turns the warnings of a host's daemon into findings.
enum WarningFindings {
    /// The findings for the messages with one code.
    static func of(_ code: String, _ messages: [String], host: String) -> [AuditFinding] {
        guard let (kind, text) = known.first(where: { $0.kind.code == code }) else {
            let kind = AuditFinding.Kind(
                code,
                .warning,
                "This weakens the protection of the host's VMs.",
                remedy: "Do what the message says. Section 5 of docs/OPERATING.md explains each warning."
            )
            return messages.map { AuditFinding(kind, hosts: [host], $0) }
        }
        return (text.map { [$0] } ?? messages).map { AuditFinding(kind, hosts: [host], $0) }
    }

    /// Whether this is only a hint, which the first screen leaves to `pool check`.
    static func isNote(_ code: String) -> Bool { of(code, [""], host: "").first?.severity == .note }

    /// A text of nil stands for the daemon's message.
    private static let known: [(kind: AuditFinding.Kind, text: String?)] = [
        (
            .init(
                "softdog",
                .warning,
                "A hung kernel is not reset, and its VMs may then run twice.",
                remedy: "Use a hardware watchdog (docs/WATCHDOGS.md)."
            ),
            "it uses the kernel's software watchdog"
        ),
        (
            .init(
                "softdog-allowed",
                .note,
                "The host would accept a watchdog that cannot reset a hung kernel.",
                remedy: "Remove the setting if the host has a hardware watchdog."
            ),
            "fencing.allow-softdog is on"
        ),
        (
            .init(
                "resets-nothing",
                .critical,
                "Its VMs may run twice.",
                remedy: "Leave the pool, and load the module without that parameter."
            ),
            nil
        ),
        (
            .init(
                "virtual-host",
                .warning,
                "Its clock does not count a pause, so its VMs may then run twice.",
                remedy: "Never pause it, or restore it from a snapshot with memory, while it is a member."
            ),
            "the host is itself a virtual machine"
        ),
        (
            .init(
                "may-sleep",
                .critical,
                "Its VMs may run twice when it wakes up.",
                remedy: "Run 'systemctl mask sleep.target'."
            ),
            "systemd may suspend it while it is armed"
        ),
        (
            .init(
                "other-times",
                .critical,
                "A healthy host can be fenced because its heartbeats count as late.",
                remedy: "Use the same timing on every host."
            ),
            "its timing differs from the pool's"
        ),
        (
            .init(
                "no-realtime",
                .warning,
                "A busy host may feed its watchdog late and be reset.",
                remedy: "Run the daemon under its systemd unit."
            ),
            "the daemon has no real-time priority"
        ),
        (
            .init(
                "no-mlock",
                .warning,
                "A host that swaps may feed its watchdog late and be reset.",
                remedy: "Run the daemon under its systemd unit."
            ),
            "the daemon's memory is not locked"
        ),
        (
            .init(
                "no-sysrq",
                .note,
                "Only the watchdog resets this host, which takes some seconds longer.",
                remedy: "Use a kernel with sysrq, or name its file in fencing.sysrq."
            ),
            "the daemon cannot write to sysrq"
        ),
        (
            .init(
                "no-guest-cgroup",
                .note,
                "The VMs of a host that fences itself restart later than they could.",
                remedy:
                    "On a host with cgroup v2, set fencing.guest-cgroup in holdfast.toml; for libvirt it is"
                    + " /sys/fs/cgroup/machine.slice."
            ),
            "fencing.guest-cgroup is not set"
        ),
        (
            .init(
                "no-link-evidence",
                .warning,
                "When the network splits, the host with the broken cable may be the one that stays.",
                remedy: "Set 'interfaces' or 'ping-target'."
            ),
            "no heartbeat network names its ports or a ping target"
        ),
        (
            .init(
                "nowayout",
                .note,
                "A process feeds it while the daemon is stopped. Killing that process resets the host.",
                remedy: "None is needed."
            ),
            "its watchdog cannot be stopped"
        ),
        (
            .init(
                "same-machine-id",
                .warning,
                "systemd, DHCP and libvirt can mistake the hosts for one machine.",
                remedy: "Remove /etc/machine-id, run systemd-machine-id-setup and reboot."
            ),
            "it shares its machine-id with another host"
        ),
        (
            .init(
                "host-name-twice",
                .critical,
                "The pool cannot tell which of them runs its VMs.",
                remedy: "Stop holdfastd on the other machine."
            ),
            "another machine writes to the statefile under its name"
        ),
        (
            .init(
                "multipath-repeats-denied",
                .critical,
                "A running host can be certified dead.",
                remedy: "Remove that setting."
            ),
            "statefile.path-may-repeat-writes is false on a multipath or NBD device"
        ),
        (
            .init(
                "ceph-lock",
                .critical,
                "When one host dies, no VM restarts for a long time, and all hosts may be reset.",
                remedy: "Run 'holdfast statefile move' with that address."
            ),
            nil
        ),
        (
            .init(
                "ceph-access",
                .critical,
                "A daemon that restarts cannot take over the statefile. The Ceph pool was not checked.",
                remedy: "Run the Ceph command that the message names."
            ),
            nil
        ),
        (
            .init(
                "storage-stall",
                .warning,
                "When one host dies, the VMs of all hosts may stop.",
                remedy: "Make one of these changes. Accept the finding only if you measured a shorter stall."
            ),
            nil
        ),
    ]
}
