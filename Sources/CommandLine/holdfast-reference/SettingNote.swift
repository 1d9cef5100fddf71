import Config
import ManagerAPI

/// One setting, as the reference shows it.
///
/// The defaults come from the code that reads the settings. `ReferenceTests` checks that no key is missing.
struct SettingNote {
    let key: String
    let meaning: String
    /// The default, as Markdown.
    var standard: String

    /// `unset` says in words what holds if the key has no fixed default.
    private init(_ key: String, _ meaning: String, _ value: String? = nil, unset: String = "none") {
        let parts = key.split(separator: ".").map(String.init)
        let entry = ConfigTree.entryDefaults[parts.prefix(2).joined(separator: ".")]?[parts.last ?? ""]
        let text = value ?? ConfigTree.poolDefaults[key] ?? entry ?? ""
        self.key = key
        self.meaning = meaning
        standard = text.isEmpty ? unset : "`\(text)`"
    }

    static func all<Values: SettingsTable>(of: Values.Type) -> [SettingNote] {
        Values.table.map { Self($0.key, "\($0.help) The value is \($0.syntax).", $0.text(Values())) }
    }

    static var vm: [SettingNote] {
        let found = ["memory": "from its definition", "ha-restart-priority": "`restart` after `vm protect`"]
        return all(of: VMSpec.self).map { note in
            var note = note
            note.standard = found[note.key] ?? note.standard
            return note
        }
    }

    static let placement = [
        Self("rack", "The rack, room or other group of hosts that can fail together."),
        Self(HostSpec.devicePrefix + "NAME", "This host's address of a device that VMs name in `devices`."),
    ]

    private static let setUp = "set by `pool create` and `pool join`"

    static let pool = daemons + fencing + alerts

    private static let daemons = [
        Self("timing.profile", "`fast`, `default` or `conservative`."),
        Self(
            "timing.storage-stall-tolerance",
            "In place of a profile: the longest stall of the storage to survive."
        ),
        Self(
            "timing.majority-lease",
            "How long most hosts run on if a host's death stalls the storage; 0s to 1h."
        ),
        Self("heartbeat.port", "The UDP port of the heartbeats."),
        Self(
            "heartbeat.network.NAME.addresses",
            "Each host's numeric address on this network.",
            unset: setUp
        ),
        Self("heartbeat.network.NAME.ping-target", "An address that answers pings while this network works."),
        Self(
            "policy.on-storage-loss",
            "A host that alone loses the statefile may `stay`, or must `fence` itself."
        ),
        Self(
            "policy.on-even-partition",
            "Two hosts that lose each other both `hold` on, or `tie-break` stops one."
        ),
        Self(
            "policy.storage-loss-limit",
            "A host without the statefile is fenced after this time; at least 10s."
        ),
        Self(
            "policy.path-loss-limit",
            "A host that has lost only its heartbeats, or one of two only its storage, is fenced after this time."
        ),
        Self(
            "policy.isolation-limit",
            "A host that is cut off waits behind its gate for this long, then resets."
        ),
        Self("policy.removal-limit", "After this many removals in an hour a host stays out; 0 for no limit."),
        Self(
            "policy.self-fence-limit",
            "After this many self-fences in a row a host stays out; 0 for no limit."
        ),
        Self("policy.crash-limit", "After this many daemon crashes in a row a host resets; 0 for no limit."),
    ]

    private static let fencing = [
        Self("fencing.watchdog", "The watchdog device."),
        Self("fencing.allow-softdog", "Allow the software watchdog, which cannot reset a hung kernel."),
        Self(
            "fencing.watchdog-time-measured",
            "`holdfast watchdog test` has shown that the reset comes in time."
        ),
        Self("fencing.watchdog-pretimeout", "How long before the reset the kernel panics, to leave a dump."),
        Self(
            "fencing.gate",
            "With `auto` a host that is cut off waits behind its gate where it can; `off` resets it."
        ),
        Self("fencing.end", "How a host fences itself: `reset` or `power-off`."),
        Self("fencing.guest-cgroup", "The cgroup v2 that holds every guest.", unset: setUp),
        Self("fencing.agent-check-interval", "How often each host checks the fence agents; 5s to 7 days."),
        Self("fencing.agent.N.host", "The host whose power this fence agent switches.", unset: "required"),
        Self("fencing.agent.N.program", "Its name in /usr/sbin, or its path.", unset: "required"),
        Self(
            "fencing.agent.N.level",
            "1 to 9. Lower levels are tried first; all agents of a level must confirm."
        ),
        Self("fencing.agent.N.options", "A table of the agent's parameters, without secrets."),
        Self(
            "fencing.agent.N.secret-files",
            "A table of parameters whose values are in files that only root reads."
        ),
        Self("fencing.agent.N.timeout", "How long one run may take; 1s to 300s."),
        Self("fencing.agent.N.power-on", "Switch the host on again once it was certainly off."),
    ]

    private static let alerts = [
        Self("alerts.pool-name", "The pool's name in messages."),
        Self("alerts.runbook-url", "The page to which messages link."),
        Self("alerts.group-wait", "The first message waits this long, to include the restarts; up to 10min."),
        Self("alerts.update-interval", "The least time between two updates; 1s to 24h."),
        Self("alerts.repeat-interval", "An open incident is sent again after this time; 1min to 30 days."),
        Self("alerts.resolve-after", "An incident ends after this time without a problem; 5s to 1h."),
        Self("alerts.messages-per-hour", "The limit of each receiver; 1 to 3600."),
        Self("alerts.receivers.NAME.type", "`mail` or `webhook`.", unset: "required"),
        Self("alerts.receivers.NAME.url", "The server.", unset: "`smtp://localhost` for mail"),
        Self(
            "alerts.receivers.NAME.level",
            "The lowest level that is sent: `warning`, `error` or `critical`."
        ),
        Self("alerts.receivers.NAME.user", "The login at the server."),
        Self("alerts.receivers.NAME.password-file", "The file with its password, mode 600."),
        Self("alerts.receivers.NAME.ca-file", "The certificates to trust.", unset: "the system's"),
        Self("alerts.receivers.NAME.proxy", "The URL of a proxy."),
        Self("alerts.receivers.NAME.from", "Mail: the sender's address.", unset: "required"),
        Self("alerts.receivers.NAME.to", "Mail: one address, or a list.", unset: "required"),
        Self(
            "alerts.receivers.NAME.require-tls",
            "Mail: send only with TLS.",
            unset: "`true`, except on loopback"
        ),
        Self(
            "alerts.receivers.NAME.url-file",
            "HTTP: a file with the URL, for a URL that contains a secret."
        ),
        Self("alerts.receivers.NAME.token-file", "HTTP: a file with a bearer token."),
    ]

    static var host: [SettingNote] {
        guard let read = try? DaemonSettings(toml: "host.name = 'a'\nstatefile.path = '/a'", file: "") else {
            preconditionFailure("a name and a statefile are all that a host must set")
        }
        let (host, manager) = (read.host, read.manager)
        return [
            Self("host.name", "This host's name in the pool.", unset: setUp),
            Self(
                "host.weight",
                "How much this host counts when the network splits evenly; 1 to 65535.",
                "\(host.weight)"
            ),
            Self("host.hardware-id-file", "The UUID in which a clone differs.", host.hardwareIDFile),
            Self("pool.host-key-file", "This host's private key, mode 600.", read.keyFile),
            Self(
                "heartbeat.interfaces.NAME",
                "The physical ports of a network.",
                unset: "those below its address"
            ),
            Self("statefile.path", "The shared file or block device.", unset: setUp),
            Self(
                "statefile.url",
                "In place of a path: storage that Holdfast reaches by itself.",
                unset: setUp
            ),
            Self("statefile.chap-file", "iSCSI: the file with the CHAP secrets, mode 600."),
            Self("statefile.initiator-name", "iSCSI: this host's name.", unset: "the system's"),
            Self(
                "statefile.late-write-wait",
                "How long a failed write may still land.",
                unset: "`60s` for a device"
            ),
            Self(
                "statefile.path-may-repeat-writes",
                "A write may land twice.",
                unset: "`true` on multipath and NBD"
            ),
            Self("manager.memory", "This host's memory for VMs.", unset: "three quarters of all"),
            Self("manager.libvirt-uri", "Where this host's libvirt answers.", manager.libvirtURI),
            Self(
                "manager.migration-uri",
                "How other hosts reach this libvirt: `ssh`, or a URI.",
                unset: setUp
            ),
            Self("metrics.http", "Serve metrics, without TLS or login.", "\(read.metrics.listen != nil)"),
            Self("metrics.listen", "The address for that.", unset: "port 9694 on loopback"),
            Self(
                "metrics.vm-series",
                "Who exports VMs: `members`, `master` or `nobody`.",
                "\(read.metrics.vmSeries)"
            ),
            Self("paths.state-directory", "What this host keeps across boots.", read.paths.stateDirectory),
            Self(
                "flight-recorder.memory",
                "Up to 256 MiB, or `off`.",
                unset: "1 MiB; 4 MiB with room for 17 hosts"
            ),
            Self(
                "flight-recorder.files",
                "How many recordings of each kind are kept.",
                "\(read.flight.fileLimit)"
            ),
        ]
    }
}
