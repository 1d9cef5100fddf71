/// Everything that an operator sets for a VM.
///
/// The command line makes it, and requests, backups and the pool record carry it unchanged. A new setting
/// needs a field and a row in `table`. The field must be optional, so that earlier records can be read.
package struct VMSpec: Codable, Hashable, Sendable {
    /// The memory the VM takes, in MiB; in a registration, 0 takes it from the definition.
    package var memoryMiB = 0
    /// What happens when the VM's host is lost.
    package var priority = RestartPriority.unprotected
    /// The restart group: 0 first; a negative order last.
    package var order = 0
    /// How long the next restart group waits after this VM runs, in seconds.
    package var startDelaySeconds = 0
    /// What happens when the VM's guest shuts itself down; nil: it is started again.
    package var onGuestShutdown: GuestShutdownRule?
    /// The names of the VM's passed-through devices, with commas between them; see `HostSpec.devices`.
    package var devices: String?
    /// The operator says that the VM cannot run on another host; nil for false.
    package var isBound: Bool?
    package var policy: VMPolicy?

    package init() {}

    package var deviceNames: [String] { devices?.split(separator: ",").map(String.init) ?? [] }

    private var isAgile: Bool {
        get { isBound != true }
        set { isBound = newValue ? nil : true }
    }

    private var watching: VMPolicy {
        get { policy ?? VMPolicy() }
        set { policy = newValue == VMPolicy() ? nil : newValue }
    }
}

extension VMSpec: SettingsTable {

    package static let table: [SettingRow<VMSpec>] = [
        SettingRow(
            "ha-restart-priority",
            \.priority,
            .word.or("none", for: .unprotected),
            "What happens when its host is lost."
        ),
        SettingRow("order", \.order, .count(-1...1_000_000), "Its restart group: 0 first, -1 last."),
        SettingRow(
            "start-delay",
            \.startDelaySeconds,
            .seconds(0...3600),
            "How long the next group waits after this VM runs."
        ),
        SettingRow("memory", \.memoryMiB, .mebibytes, "The memory it takes, from its next start on."),
        SettingRow(
            "on-guest-shutdown",
            \.onGuestShutdown,
            SettingKind.word.optional(default: .restart),
            "What happens when the guest shuts itself down."
        ),
        SettingRow(
            "devices",
            \.devices,
            SettingKind.text("names with commas between them") {
                $0.split(separator: ",", omittingEmptySubsequences: false).allSatisfy(HostSpec.isName)
            }.optional(),
            "The names of its passed-through devices. It may restart on hosts that map them; see 'holdfast host set'."
        ),
        SettingRow("agile", \.isAgile, .truth, "False binds the VM to its host."),
        SettingRow(
            "ready",
            \.watching.ready,
            SettingKind.text("agent, tcp:ADDRESS:PORT or program:/PATH") { ReadinessCheck($0) != nil }
                .optional(),
            "Later restart groups wait until this check passes."
        ),
        SettingRow(
            "ready-timeout",
            \.watching.readyTimeoutSeconds,
            SettingKind.seconds(1...3600).optional(default: VMPolicy.defaultReadyTimeoutSeconds),
            "How long they wait at most."
        ),
        SettingRow(
            "guest-heartbeat",
            \.watching.heartbeatSeconds,
            SettingKind.seconds(10...3600).or("off", for: 0).optional(default: 0),
            "The VM is restarted when its guest agent is silent this long."
        ),
        SettingRow(
            "restart-budget",
            \.watching.restartBudget,
            SettingKind.count(0...100).optional(default: VMPolicy.defaultRestartBudget),
            "How many such restarts are made within an hour."
        ),
        SettingRow(
            "on-host-shutdown",
            \.watching.onHostShutdown,
            SettingKind.word.optional(default: .migrate),
            "What happens when its host shuts down."
        ),
        SettingRow(
            "on-guest-storage-loss",
            \.watching.storageLossSeconds,
            SettingKind.storageLoss.optional(),
            "Overrides the pool's setting of this name."
        ),
        SettingRow(
            "hook-provides-disks",
            \.watching.hookProvidesDisks,
            SettingKind.truth.optional(default: false),
            "True says that a libvirt hook makes its disks appear at each start, so hosts do not look for them."
        ),
    ]
}

/// What happens to a VM whose host was lost: the operator's `ha-restart-priority`.
package enum RestartPriority: String, Codable, Sendable, CaseIterable {
    /// The VM is protected: it is restarted before all others and retried until it runs.
    case restart
    /// Restarted if the protected VMs leave enough memory.
    case bestEffort = "best-effort"
    /// Not restarted.
    case unprotected = ""

    /// The text shown to operators.
    package var label: String { self == .unprotected ? "not protected" : rawValue }
}

/// What happens when a protected VM's guest shuts itself down.
package enum GuestShutdownRule: String, Codable, Sendable, CaseIterable {
    case restart
    /// The VM stays off until an operator starts it.
    case stayOff = "stay-off"

    /// Why a stop by the operator can end in a restart.
    package static let agentRemark =
        "a shutdown through the guest agent looks like one inside the guest, and is followed by a restart unless"
        + " on-guest-shutdown is stay-off; 'virsh shutdown --mode acpi' and 'holdfast vm stop' keep a VM off"
}

/// How the pool watches a VM; nil stands for the default.
package struct VMPolicy: Codable, Hashable, Sendable {
    /// What happens to a VM when its host shuts down.
    package enum HostShutdown: String, Codable, Sendable, CaseIterable {
        /// The VM migrates away. If it cannot, it is treated as under `restart`.
        case migrate
        /// The VM is shut down and started elsewhere. If no host can take it, it waits.
        case restart
        /// The VM is shut down, and started when its host is back.
        case wait
    }

    /// The text of a `ReadinessCheck`; empty for none.
    package var ready: String?
    /// How long later restart groups wait for readiness at most.
    package var readyTimeoutSeconds: Int?
    /// How long the guest agent may be silent before the VM is restarted; 0, the default, turns this off.
    package var heartbeatSeconds: Int?
    /// How many restarts for a silent guest agent are allowed within an hour.
    package var restartBudget: Int?
    /// The default is `migrate`.
    package var onHostShutdown: HostShutdown?
    /// Overrides the pool's `on-guest-storage-loss`; 0 means wait.
    package var storageLossSeconds: Int?
    /// The VM's disks appear on a host only at its start there; the default is false.
    package var hookProvidesDisks: Bool?

    package static let defaultReadyTimeoutSeconds = 300
    package static let defaultRestartBudget = 3

    package init() {}
}
