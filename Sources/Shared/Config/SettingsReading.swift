import LivesetEngine
package import PoolChange
import PoolModel
import Statefile

extension DaemonSettings {
    /// Reads the text of a configuration file.
    ///
    /// `file` is its name for messages. Throws every mistake that was found, not only the first.
    ///
    /// The file holds only what belongs to this host; `shared` gives the rest.
    package init(toml: String, file: String, shared: PoolConfiguration? = nil) throws(ConfigError) {
        self.init()
        self.file = file
        let mistakes = ConfigMistakes()
        var tree = try ConfigTree(toml: toml, file: file)
        tree.refusePoolSettings(mistakes)
        tree = try ConfigTree(toml: shared?.settings.toml ?? "", file: "the pool configuration").under(tree)
        let root = ConfigReader(tree.values, at: "", mistakes: mistakes)
        host = HostSettings(reading: root.table("host", isRequired: true))
        let pool = root.table("pool")
        keyFile = pool.path("host-key-file", default: "/etc/holdfast/host.key")
        pool.close()
        timing = TimingSettings(reading: root.table("timing"))
        heartbeat = HeartbeatSettings(shared?.settings, own: host.name, reading: root.table("heartbeat"))
        statefile = StatefileSettings(reading: root.table("statefile", isRequired: true))
        statefile.source.hostName = host.name
        fencing = FencingSettings(
            reading: root.table("fencing"),
            watchdogTimeout: timing.derived.watchdog
        )
        policy = PolicySettings(reading: root.table("policy"))
        paths = PathSettings(reading: root.table("paths"))
        flight = FlightSettings(reading: root.table("flight-recorder"))
        statefile.source.stateDirectory = paths.stateDirectory
        manager = ManagerSettings(reading: root.table("manager"))
        metrics = MetricsSettings(reading: root.table("metrics"))
        root.close()
        attach(shared, ownText: toml, mistakes)
        guard mistakes.list.isEmpty else { throw ConfigError(file: file, mistakes: mistakes.list) }
    }

}

extension HostSettings {
    init(reading table: ConfigReader) {
        name = table.requiredText("name", "this host's name in the pool")
        weight = UInt16(
            table.integer(
                "weight",
                default: 100,
                in: 1...65535,
                "it is added up with the other hosts' in a partition"
            )
        )
        bootIDFile = table.path("boot-id-file", default: bootIDFile)
        hardwareIDFile = table.path("hardware-id-file", default: hardwareIDFile)
        machineIDFile = table.path("machine-id-file", default: machineIDFile)
        table.close()
    }
}

extension TimingSettings {
    init(reading table: ConfigReader) {
        let profiles: [(String, TimingChoice)] = [
            ("conservative", .conservative), ("default", .standard), ("fast", .fast),
        ]
        let profile = table.text("profile")
        let stall = table.timeSpan(
            "storage-stall-tolerance",
            in: TimeSpan.zero...TimeSpan.seconds(600),
            "the longest stall to survive"
        )
        let why = "how long a majority of the hosts keeps running without storage; 0 turns that off"
        if let lease = table.timeSpan("majority-lease", in: .zero...Timing.longestMajorityLease, why) {
            majorityLease = .milliseconds(lease.inMilliseconds)
        }
        table.close()
        if profile != nil, table.value("storage-stall-tolerance") != nil {
            table.complain(
                "storage-stall-tolerance",
                "give either this or profile; every time is derived from one of them"
            )
        }
        if let stall {
            choice = .storageStallTolerance(stall)
            words = "storage-stall-tolerance \(stall)"
        } else if let profile {
            choice = table.word("profile", default: .standard, among: profiles)
            words = "profile \"\(profile)\""
        }
        derived = Timing(choice)
        do throws(TimingError) {
            try derived.check()
        } catch {
            let least = TimingSettings.leastStall().map { "; the smallest valid value is \($0)" } ?? ""
            table.complain("storage-stall-tolerance", "\(error)\(least)")
        }
    }

    /// The smallest tolerance in whole seconds whose derived times pass every check.
    static func leastStall() -> TimeSpan? {
        for seconds in 1...600 {
            let span = TimeSpan.seconds(Double(seconds))
            if (try? Timing(.storageStallTolerance(span)).check()) != nil { return span }
        }
        return nil
    }
}

extension FencingSettings {
    init(reading table: ConfigReader, watchdogTimeout: TimeSpan) {
        watchdog = table.path("watchdog", default: watchdog)
        allowSoftdog = table.truth("allow-softdog", default: false)
        isWatchdogTimeMeasured = table.truth("watchdog-time-measured", default: false)
        sysrq = table.path("sysrq", default: sysrq)
        usesGate = table.word("gate", default: true, among: [("auto", true), ("off", false)])
        guestCgroup = table.optionalPath("guest-cgroup")
        agents = FenceAgent.list(reading: table)
        agentCheckInterval =
            table.timeSpan(
                "agent-check-interval",
                in: TimeSpan.seconds(5)...TimeSpan.seconds(7 * 86_400),
                "how often each host checks the fence agents"
            ) ?? agentCheckInterval
        end = table.word(
            "end",
            default: .reset,
            among: [("reset", FenceEnd.reset), ("power-off", .powerOff)]
        )
        // Allow at most half of the watchdog timeout W, or a slightly late feed would cause a panic.
        watchdogPretimeout =
            table.timeSpan(
                "watchdog-pretimeout",
                in: TimeSpan.seconds(1)...max(.seconds(1), watchdogTimeout / 2),
                "at most half of W, so that a slightly late feed does not cause a panic"
            ) ?? .zero
        table.close()
    }
}

extension PolicySettings {
    init(reading table: ConfigReader) {
        onStorageLoss = table.word(
            "on-storage-loss",
            default: .stay,
            among: [("stay", StorageLossPolicy.stay), ("fence", .fence)]
        )
        onEvenPartition = table.word(
            "on-even-partition",
            default: .hold,
            among: [("hold", EvenPartitionPolicy.hold), ("tie-break", .tieBreak)]
        )
        if case .text("never")? = table.value("storage-loss-limit") {
            storageLossLimit = .forever
        } else {
            storageLossLimit =
                table.timeSpan(
                    "storage-loss-limit",
                    in: TimeSpan.seconds(10)...TimeSpan.seconds(7 * 86_400),
                    "or \"never\"; a shorter one would fence a host that its peers can still keep alive"
                ) ?? .forever
        }
        channelLimit =
            table.timeSpan(
                "path-loss-limit",
                in: TimeSpan.seconds(5)...TimeSpan.seconds(86_400),
                "how long a host stays that has lost only its heartbeats, or one of two only its storage"
            ) ?? Timing.standardChannelLimit
        isolationLimit =
            table.timeSpan(
                "isolation-limit",
                in: TimeSpan.seconds(10)...TimeSpan.seconds(86_400),
                "how long a host that is cut off waits behind its gate"
            ) ?? Timing.standardIsolationLimit
        removalLimit = table.integer(
            "removal-limit",
            default: 3,
            in: 0...100,
            "removals within an hour before the host stays out; 0 turns it off"
        )
        selfFenceLimit = table.integer(
            "self-fence-limit",
            default: 3,
            in: 0...100,
            "self-fences in a row before the host stays out; 0 turns it off"
        )
        crashLimit = table.integer(
            "crash-limit",
            default: 3,
            in: 0...100,
            "crashes of the daemon in a row before the host fences itself; 0 turns it off"
        )
        table.close()
    }
}

extension PathSettings {
    init(reading table: ConfigReader) {
        stateDirectory = table.path("state-directory", default: stateDirectory)
        runDirectory = table.path("run-directory", default: runDirectory)
        let longest = runDirectory.utf8.count + "/holdfastd.sock".utf8.count
        if longest > 107 {
            table.complain(
                "run-directory",
                "is too long: a Unix socket's path has at most 107 bytes, this gives \(longest)"
            )
        }
        table.close()
    }
}

extension FlightSettings {
    /// The maximum locked memory for the recorder.
    static let largestBytes = 256 << 20

    init(reading table: ConfigReader) {
        if case .text("off")? = table.value("memory") {
            memory = .off
        } else if let text = table.text("memory") {
            let bytes = UnitText.bytes(text)
            if let bytes, (1 << 20)...FlightSettings.largestBytes ~= bytes {
                memory = .bytes(bytes)
            } else {
                table.complain(
                    "memory",
                    "must be a size from 1 MiB to 256 MiB, such as \"4 MiB\", or \"off\""
                )
            }
        }
        fileLimit = table.integer(
            "files",
            default: fileLimit,
            in: 1...1000,
            "recordings of each reason that stay on the disk"
        )
        table.close()
    }
}

extension ManagerSettings {
    init(reading table: ConfigReader) {
        libvirtURI = table.text("libvirt-uri") ?? libvirtURI
        libvirtRunDirectory = table.path("libvirt-run-directory", default: libvirtRunDirectory)
        migrationURI = table.text("migration-uri")
        for (key, uri) in [("libvirt-uri", libvirtURI), ("migration-uri", migrationURI ?? libvirtURI)]
        where !uri.contains("://") && (key, uri) != ("migration-uri", "ssh") {
            table.complain(key, "must be a libvirt URI such as \"qemu:///system\"")
        }
        if let text = table.text("memory") {
            memoryBytes = UnitText.bytes(text)
            if memoryBytes == nil {
                table.complain("memory", "must be a size such as \"512 MiB\" or \"4 GiB\"")
            }
        }
        table.close()
    }
}
