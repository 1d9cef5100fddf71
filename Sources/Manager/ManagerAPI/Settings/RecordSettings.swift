package import DaemonAPI
import Health

/// The pool's settings that only managers read.
///
/// These settings are in the pool record, so a change needs no view and restarts nothing.
package struct RecordSettings: Codable, Hashable, Sendable {
    /// The maximum number of starts in flight at once on each host.
    package var parallelStarts = 16
    /// How long a guest may take to shut down before it is killed, in seconds.
    package var stopGraceSeconds = 60
    /// A VM that ends before this many seconds counts as an early exit.
    package var stableRunSeconds = 60
    /// The longest wait between two tries, in seconds.
    package var longestWaitSeconds = 300
    /// The host failures to tolerate; nil turns admission control off.
    package var failuresToTolerate: Int?
    /// Operations that break the plan are carried out anyway.
    package var allowsOvercommit: Bool?
    /// The maximum number of VMs that migrate at once.
    package var parallelMoves: Int?
    /// The shared directory for copies of UEFI variables and TPM state.
    package var guestStateDirectory: String?
    /// How long a VM stays on the only host that has lost its disks, in seconds; 0: no limit.
    package var storageLossSeconds: Int?
    /// How long a migration may take, in seconds.
    package var migrationLimitSeconds: Int?
    /// Each VM that somebody defines is protected.
    package var protectsNewVMs: Bool?
    /// How long after a change the hosts try a VM by themselves, in seconds; 0: never.
    package var testFailoverDelaySeconds: Int?
    /// The section `[alerts]` as TOML; nil until it is set for the first time.
    package var alerts: String?
    /// How long all VMs together may take to stop when the whole pool shuts down, in seconds.
    package var shutdownLimitSeconds: Int?
    /// Protected VMs stay on a host whose network for them has lost its cable.
    package var staysWithoutUplink: Bool?
    /// The codes of the warnings that the operator has accepted, with commas between them.
    package var acknowledged: String?
    /// The storage's addresses that move to another server when theirs fails, with commas between them.
    package var floatingAddresses: String?
    /// The paths of devices without an identity that all hosts share, with commas between them.
    package var sharedDevices: String?
    /// The networks on which no probe is sent, with commas between them, or `all`.
    package var unprobedNetworks: String?
    /// A VM is suspected if its host dies within this many seconds of its start; 0 for never.
    package var suspectSeconds: Int?
    /// The highest rate of a mirror's resync, in MiB a second.
    package var resyncRate: Int?
    package var rules: [PlacementRule]?
    /// By the host's name.
    package var hosts: [String: HostSpec]?

    package static let defaultSuspectSeconds = 120
    package static let defaultShutdownLimitSeconds = 180
    /// Half of what a link of 1 Gbit/s carries.
    package static let defaultResyncRate = 60
    package static let defaultParallelMoves = 2
    package static let defaultStorageLossSeconds = 60
    private static let defaultMigrationLimitSeconds = 600
    private static let defaultTestFailoverDelaySeconds = 600
    private static let alertsLimitBytes = 16 << 10

    package var migrationLimit: Int { migrationLimitSeconds ?? RecordSettings.defaultMigrationLimitSeconds }
    /// Nil if the hosts try no VM by themselves.
    package var testFailoverDelay: Int? {
        testFailoverDelaySeconds == 0
            ? nil : testFailoverDelaySeconds ?? RecordSettings.defaultTestFailoverDelaySeconds
    }
    /// The migration limit during a shutdown, capped so that guests stop well before systemd forces a reboot
    /// at 30 minutes.
    package var shutdownMigrationLimit: Int { min(migrationLimit, 1400 - stopGraceSeconds) }

    package var acknowledgedCodes: [Condition.Code] {
        (acknowledged ?? "").split(separator: ",").compactMap { Condition.Code(rawValue: String($0)) }
    }

    /// Whether the operator has declared the device at `path` shared; a name may end in `*`.
    package func isSharedDevice(_ path: String) -> Bool {
        (sharedDevices ?? "").split(separator: ",").contains {
            $0.hasSuffix("*") ? path.hasPrefix($0.dropLast()) : path == $0
        }
    }

    /// Whether the hosts probe this segment of `GuestNeeds.probedSegments`.
    package func isProbed(_ segment: String) -> Bool {
        let names = ["all", segment, NetworkSegment(name: segment).network]
        return !(unprobedNetworks ?? "").split(separator: ",").contains { names.contains(String($0)) }
    }

    package init() {}

    /// Decodes the settings with a default for each missing key, because a backup may leave any key out.
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        func read<Value: Decodable>(_ key: CodingKeys, into value: inout Value) throws {
            if fields.contains(key) { value = try fields.decode(Value.self, forKey: key) }
        }
        try read(.parallelStarts, into: &parallelStarts)
        try read(.stopGraceSeconds, into: &stopGraceSeconds)
        try read(.stableRunSeconds, into: &stableRunSeconds)
        try read(.longestWaitSeconds, into: &longestWaitSeconds)
        try read(.failuresToTolerate, into: &failuresToTolerate)
        try read(.allowsOvercommit, into: &allowsOvercommit)
        try read(.parallelMoves, into: &parallelMoves)
        try read(.guestStateDirectory, into: &guestStateDirectory)
        try read(.storageLossSeconds, into: &storageLossSeconds)
        try read(.migrationLimitSeconds, into: &migrationLimitSeconds)
        try read(.protectsNewVMs, into: &protectsNewVMs)
        try read(.testFailoverDelaySeconds, into: &testFailoverDelaySeconds)
        try read(.alerts, into: &alerts)
        try read(.shutdownLimitSeconds, into: &shutdownLimitSeconds)
        try read(.staysWithoutUplink, into: &staysWithoutUplink)
        try read(.acknowledged, into: &acknowledged)
        try read(.floatingAddresses, into: &floatingAddresses)
        try read(.sharedDevices, into: &sharedDevices)
        try read(.unprobedNetworks, into: &unprobedNetworks)
        try read(.suspectSeconds, into: &suspectSeconds)
        try read(.resyncRate, into: &resyncRate)
        try read(.rules, into: &rules)
        try read(.hosts, into: &hosts)
    }
}

extension RecordSettings: SettingsTable {
    package static let table: [SettingRow<RecordSettings>] = [
        SettingRow(
            "ha-host-failures-to-tolerate",
            \.failuresToTolerate,
            SettingKind.count(0...63).optional().or("none", for: nil),
            "Requests that would leave too little spare capacity are refused."
        ),
        SettingRow(
            "ha-allow-overcommit",
            \.allowsOvercommit,
            SettingKind.truth.optional(default: false),
            "Such requests are carried out anyway."
        ),
        SettingRow(
            "parallel-starts",
            \.parallelStarts,
            .count(1...16),
            "How many VMs each host starts at once."
        ),
        SettingRow(
            "parallel-moves",
            \.parallelMoves,
            SettingKind.count(1...32).optional(default: defaultParallelMoves),
            "How many VMs migrate at once."
        ),
        SettingRow(
            "stop-grace",
            \.stopGraceSeconds,
            .seconds(1...1200),
            "How long 'vm stop' gives a guest to shut down before it is stopped."
        ),
        SettingRow(
            "migration-limit",
            \.migrationLimitSeconds,
            SettingKind.seconds(5...7200).optional(default: defaultMigrationLimitSeconds),
            "When a migration is cancelled."
        ),
        SettingRow(
            "shutdown-limit",
            \.shutdownLimitSeconds,
            SettingKind.seconds(5...1200).optional(default: defaultShutdownLimitSeconds),
            "How long all VMs together may take to stop when the whole pool shuts down."
        ),
        SettingRow(
            "on-uplink-loss",
            \.staysWithoutUplink,
            SettingKind(
                syntax: "migrate or stay",
                parse: { ["migrate": false, "stay": true][$0] },
                text: { $0 ? "stay" : "migrate" }
            ).optional(default: false),
            "What a protected VM does when its network has lost its cable on its host."
        ),
        SettingRow(
            "guest-state-directory",
            \.guestStateDirectory,
            SettingKind.text("an absolute path") { $0.hasPrefix("/") }.optional(),
            "An existing shared directory for copies of UEFI variables and TPM state."
        ),
        SettingRow(
            "on-guest-storage-loss",
            \.storageLossSeconds,
            SettingKind.storageLoss.optional(default: defaultStorageLossSeconds),
            "How long a VM stays on the only host that has lost its disks."
        ),
        SettingRow(
            "protect-new-vms",
            \.protectsNewVMs,
            SettingKind.truth.optional(default: false),
            "Each libvirt VM that is defined from then on is protected."
        ),
        SettingRow(
            "test-failover-after",
            \.testFailoverDelaySeconds,
            SettingKind.seconds(1...86_400).or("never", for: 0).optional(
                default: defaultTestFailoverDelaySeconds
            ),
            "How long after a change of a libvirt VM or a host the pool tries the VM with a test VM."
        ),
        SettingRow(
            "host-crash-window",
            \.suspectSeconds,
            SettingKind.seconds(10...3600).or("off", for: 0).optional(default: defaultSuspectSeconds),
            "A VM is held when hosts keep dying within this time of its start."
        ),
        SettingRow(
            "mirror-resync-rate",
            \.resyncRate,
            SettingKind.count(1...700).optional(default: defaultResyncRate),
            "How many MiB a second a resync covers at most; take half of what the disks and the link can do."
        ),
        SettingRow(
            "floating-addresses",
            \.floatingAddresses,
            SettingKind.text("a list of addresses, such as 10.0.0.9,nas") { text in
                text.allSatisfy { $0.isLetter || $0.isNumber || ".:-,".contains($0) }
            }.optional(),
            "The addresses of storage that a host serves, and that move to another server when it fails."
        ),
        SettingRow(
            "shared-devices",
            \.sharedDevices,
            SettingKind.text("a list of paths, such as /dev/nbd0,/dev/drbd*") { text in
                text.split(separator: ",").allSatisfy {
                    $0.hasPrefix("/") || $0.hasPrefix(VolumePlace.prefix)
                }
            }.optional(),
            "The block devices without a WWID or UUID that are the same on every host; others count as local."
        ),
        SettingRow(
            "unprobed-networks",
            \.unprobedNetworks,
            SettingKind.text("a list of bridges and networks, such as br0,dmz, or all") { text in
                !text.contains(where: \.isWhitespace)
            }.optional(),
            "The VMs' networks on which the hosts send no probe, which needs a further MAC address."
        ),
        SettingRow(
            "acknowledged-warnings",
            \.acknowledged,
            SettingKind.text("a list of the codes of warnings, such as softdog,one-network") { text in
                text.split(separator: ",").allSatisfy {
                    Condition.Code(rawValue: String($0))?.kind.severity == .warning
                }
            }.optional(),
            "These warnings leave the first screen, and do not make 'pool check' fail."
        ),
    ]

    /// Returns the settings with `change` applied.
    package func applying(_ change: PoolSettingsChange) throws(SettingError) -> RecordSettings {
        var settings = try applying(change.settings)
        for (name, texts) in change.hosts ?? [:] {
            var all = settings.hosts ?? [:]
            let spec = try (all[name] ?? HostSpec()).applying(texts)
            all[name] = spec == HostSpec() ? nil : spec
            settings.hosts = all.isEmpty ? nil : all
        }
        let dropped = (change.removedRules ?? []) + (change.rules ?? []).map(\.name)
        let rules = (rules ?? []).filter { !dropped.contains($0.name) } + (change.rules ?? [])
        settings.rules = rules.isEmpty ? nil : rules.sorted { $0.name < $1.name }
        guard let text = change.alerts else { return settings }
        guard text.utf8.count <= RecordSettings.alertsLimitBytes else {
            throw SettingError(
                description: "the alert settings have \(text.utf8.count) bytes, at most"
                    + " \(RecordSettings.alertsLimitBytes) are taken; shorten them"
            )
        }
        if let basis = change.formerAlerts, let alerts, alerts != basis, alerts != text {
            throw SettingError(
                description: "the alert settings have changed meanwhile; make your change again"
            )
        }
        settings.alerts = text
        return settings
    }
}

/// A change of the `RecordSettings`; what it leaves out stays as it is.
package struct PoolSettingsChange: Codable, Hashable, Sendable {
    /// New values for keys of `RecordSettings.table`.
    package var settings: [String: String]
    /// The whole new section `[alerts]`, because its keys are valid only together.
    package var alerts: String?
    /// The section that `alerts` was made from; the change is refused if the record has another by then.
    package var formerAlerts: String?
    /// The master only says whether it would accept the change.
    package var isDryRun = false
    /// New rules; each replaces the rule of its name.
    package var rules: [PlacementRule]?
    package var removedRules: [String]?
    /// By the host's name: new values for the keys of a `HostSpec`.
    package var hosts: [String: [String: String]]?

    package init(_ settings: [String: String] = [:]) { self.settings = settings }

    /// The change that gives a pool all of these settings.
    package init(to goal: RecordSettings) {
        settings = goal.texts
        alerts = goal.alerts
        rules = goal.rules
        hosts = goal.hosts?.mapValues(\.texts)
    }
}
