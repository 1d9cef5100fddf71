import ArgumentParser
import Config
import DaemonAPI
import FoundationEssentials
import Glibc
import Health
import LinuxPlatform
import ManagerAPI
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile

/// Makes this host a host of a pool: checks it, writes its files and starts its services.
struct HostSetup {
    /// The steps are asking the pool, starting the daemon, joining, and starting the manager.
    static let stepCount = 4

    private let options: HostOptions
    private var tree: ConfigTree
    /// This host's own settings, without a pool configuration.
    private(set) var settings: DaemonSettings
    /// This host's key; it is new unless an interrupted command has left one.
    let key: SealingKey

    /// Checks what can be checked without the pool; nothing is written.
    init(_ options: HostOptions, statefile: String) throws(CommandFailure) {
        self.options = options
        tree = try options.tree(statefile: statefile)
        settings = try HostSetup.read(tree, options, nil)
        let hasFile = SmallFile.exists(options.config)
        guard !hasFile || options.force else {
            throw CommandFailure(
                .refused,
                "\(options.config) exists, so this host may belong to a pool; nothing was changed. 'holdfast status'"
                    + " shows that; pass --force to replace the file"
            )
        }
        let left = hasFile ? nil : try? PoolKeys(contentsOf: settings.keyFile).current
        guard let key = SealingKey(left ?? HexDigits.randomKey()) else {
            throw CommandFailure(.refused, "libcrypto cannot make an X25519 key")
        }
        self.key = key
        if let status = try? connection.ask(.daemon, StatusCommand()),
            status.fencing.isArmed || status.hasGuests
        {
            throw CommandFailure(
                .refused,
                "this host is armed or runs VMs of a pool; nothing was changed. Take it out of that pool with"
                    + " 'holdfast pool remove', or stop its VMs and run 'holdfast pool ha-disable'. If only its"
                    + " statefile is lost, run 'holdfast pool recover'"
            )
        }
        let existing = sequence(first: options.directory) { path in
            path.lastIndex(of: "/").map { String(path[..<$0]) }
        }
        guard
            OwnProcess.mayWrite(to: (existing.first(where: SmallFile.exists) ?? "") + "/")
        else {
            throw CommandFailure(
                .forbidden,
                "\(options.directory) cannot be written; run this command with sudo"
            )
        }
        if let refusal = libvirtVersion.flatMap(LibvirtDaemon.refusal) {
            throw CommandFailure(.refused, "\(refusal); nothing was changed")
        }
    }

    /// The version of libvirt's daemon; nil if it does not answer.
    ///
    /// The manager checks it at each connection.
    private var libvirtVersion: [Int]? {
        let text = HostSetup.output(
            of: "virsh",
            "--readonly",
            "-c",
            settings.manager.libvirtURI,
            "version",
            "--daemon"
        )
        let line = text?.split(separator: "\n").first { $0.hasPrefix("Running against daemon: ") }
        return line?.split(separator: " ").last?.split(separator: ".").compactMap { Int($0) }
    }

    /// What a program of the system prints, untranslated; nil if it is missing, fails or hangs.
    static func output(of program: String, _ arguments: String...) -> String? {
        let directories = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"]
        guard let path = directories.map({ "\($0)/\(program)" }).first(where: SmallFile.exists) else {
            return nil
        }
        let environment = ["LC_ALL=C", "PATH=" + directories.joined(separator: ":")]
        let run = try? ProgramRun(
            path,
            arguments,
            environment: environment,
            deadline: BootClock().now() + .seconds(20)
        )
        return run?.ending == .exited(status: 0) ? run?.output : nil
    }

    private static func read(
        _ tree: ConfigTree,
        _ options: HostOptions,
        _ pool: PoolConfiguration?
    ) throws(CommandFailure) -> DaemonSettings {
        do throws(ConfigError) {
            return try DaemonSettings(toml: tree.toml, file: options.config, shared: pool)
        } catch {
            throw CommandFailure(.usage, error.mistakes.map(\.description).joined(separator: "\n"))
        }
    }

    /// The sockets of this host's services.
    var connection: Connection {
        var connection = Connection()
        connection.runDirectory = settings.paths.runDirectory
        connection.timeout = 5
        return connection
    }

    /// This host as the pool lists it.
    var host: PoolHost {
        PoolHost(
            row: 0,
            name: settings.host.name,
            publicKey: HexDigits.text(key.publicKey),
            machine: settings.host.machine
        )
    }

    /// Chooses a watchdog that suits the pool's times, and returns the settings that this host would have.
    mutating func fit(into pool: PoolConfiguration) throws(CommandFailure) -> DaemonSettings {
        let wanted = try HostSetup.read(tree, options, pool)
        let isNamed = tree.flat["fencing.watchdog"] != nil || wanted.fencing.watchdog != "/dev/watchdog"
        let numbered = ((try? Directory.names(in: "/dev")) ?? []).filter { $0.hasPrefix("watchdog") }.map {
            "/dev/" + $0
        }
        let devices = isNamed || numbered.isEmpty ? [wanted.fencing.watchdog] : numbered.sorted()
        guard let device = devices.first(where: { wanted.watchdogObstacles(of: $0).isEmpty }) else {
            let reasons = devices.flatMap { wanted.watchdogObstacles(of: $0) }.joined(separator: "; ")
            let isLoaded = devices.contains {
                WatchdogDriver.of(WatchdogSysfs($0).identity ?? "") == .softdog
            }
            let steps =
                (isLoaded ? [] : ["run 'modprobe softdog'"])
                + (wanted.fencing.allowSoftdog ? [] : ["pass --allow-softdog"])
            let testFailover =
                steps.isEmpty ? "" : ". Only for a test failover: " + steps.joined(separator: ", and ")
            throw CommandFailure(
                .refused,
                "this host has no watchdog that can be used, so nothing was changed: \(reasons)\(testFailover)"
            )
        }
        tree.set("fencing.watchdog", toText: device)
        settings = try HostSetup.read(tree, options, nil)
        return try HostSetup.read(tree, options, pool)
    }

    /// What the operator confirms.
    static func proposal(_ settings: DaemonSettings) -> [String] {
        let (device, own) = (settings.fencing.watchdog, try? OwnPorts())
        let waits = [settings.fencing.usesGate, false].map {
            "\((settings.timing.derived.certainlyDead(isGated: $0).inMilliseconds + 500) / 1000) s"
        }
        let ungated = waits[0] == waits[1] ? "" : ", or \(waits[1]) if it cannot use the gate"
        let networks = settings.heartbeat.networks.map { network in
            let found = network.ports(among: own) ?? []
            let ports = found.isEmpty ? "" : " over " + found.joined(separator: ", ")
            return "  network    \(network.name): \(network.bind)\(ports)"
        }
        return ["  host       \(settings.host.name)", "  statefile  \(settings.statefile.path)"] + networks
            + [
                "  watchdog   \(device)\(WatchdogSysfs(device).identity.map { " (\($0))" } ?? "")",
                "  VMs        \(settings.manager.memoryMiB) MiB of memory",
                "  timing     \(settings.timing.words): VMs restart about \(waits[0]) after their host dies\(ungated)",
                "  outages    \(Survival(settings, own: own).message)",
            ] + migration(settings) + warnings(settings, own).map { "  warning    " + $0 }
    }

    private static func warnings(_ settings: DaemonSettings, _ own: OwnPorts?) -> [String] {
        let interfaces =
            settings.heartbeat.networks.compactMap { $0.interface(among: own) }
            + (own?.interfaces(towards: settings.statefile.source.address.servers) ?? [])
        var servers = settings.statefile.source.address.servers.map(\.host)
        if case .network(let found) = BlockStack().writePath(of: settings.statefile.path) { servers = found }
        let isOwn = !servers.isEmpty && servers.allSatisfy { OwnHost.isNamed($0) == true }
        return (isOwn ? [Condition(.hostServesStatefile).journalText] : [])
            + interfaces.flatMap { PhysicalPorts.hazards(below: $0) }.map(\.description).uniqued
            + (settings.machineProof == nil ? [settings.missingMachineProof] : [])
            + Firewall.warnings(settings, own)
    }

    private static func migration(_ settings: DaemonSettings) -> [String] {
        guard settings.manager.migratesOverSSH else { return [] }
        let words =
            SmallFile.exists(SSHKeys.serverKeyFile)
            ? "over SSH: the pool's hosts may use this host's libvirt, as the user \(SSHKeys.account)"
            : "needs an SSH server: install openssh-server, then run 'systemctl restart holdfast-manager'"
        return ["  migration  " + words]
    }

    /// Writes the host key.
    ///
    /// It comes first, so that an interrupted command can be run again.
    func writeKey() throws(CommandFailure) {
        do throws(SystemError) {
            try Directory.make(options.directory)
            if SmallFile.exists(options.config) {
                try WholeFile.write(
                    [try SmallFile.read(options.config)],
                    as: fileName + ".old",
                    in: options.directory
                )
                try SmallFile.remove(options.config)
            }
            // Forget any former pool, so that a leftover key does not bring its state back.
            try settings.configurations.forgetFormerPool()
        } catch {
            throw CommandFailure(.notWritten, "\(error)")
        }
        try TextFile.write(HostKeys(key).text, to: settings.keyFile)
    }

    private var fileName: String { String(options.config.dropFirst(options.directory.count + 1)) }

    /// Writes the pool configuration, then the file that lets the services start.
    func writeFiles(_ pool: PoolConfiguration) throws(CommandFailure) {
        let heading = """
            # What belongs to this host alone; see holdfast.toml(5).
            # The settings of the whole pool are on the statefile: holdfast pool get


            """
        do throws(SystemError) {
            try settings.configurations.use(pool)
            try WholeFile.write(
                [Array((heading + tree.toml).utf8)],
                as: fileName,
                in: options.directory,
                permissions: 0o644
            )
        } catch {
            throw CommandFailure(.notWritten, "\(error); run this command again when that is repaired")
        }
    }

    /// Starts the units, or says what to start where they would not read this file.
    func startServices(_ progress: inout ProgressBar) throws(CommandFailure) {
        guard options.config == DaemonSettings.defaultFile, SmallFile.exists("/run/systemd/system") else {
            return progress.show("start holdfastd and holdfast-manager with --config \(options.config)")
        }
        let slice =
            settings.fencing.guestCgroup == HostOptions.guestSlice ? "systemctl start machine.slice && " : ""
        let script =
            slice
            + "systemctl -q enable holdfastd holdfast-manager && systemctl restart holdfastd holdfast-manager"
        let ending = try? ChildProcess.start("/bin/sh", ["-c", script], errors: dup(2)).ending(
            deadline: .distantFuture
        )
        guard ending == .exited(status: 0) else {
            throw CommandFailure(
                .unreachable,
                "the files are written, but '\(script)' failed; see 'journalctl -u holdfastd'"
            )
        }
    }

    /// Waits until this host is in its pool with a working manager, and returns its state in words.
    ///
    /// With `enables`, it turns high availability on.
    func waitUntilReady(enables: Bool, by: String?, _ progress: inout ProgressBar) throws(CommandFailure)
        -> String
    {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(300)
        var (step, done) = ("waiting for holdfastd to start", 1)
        while clock.now() < deadline {
            if let status = try? connection.ask(.daemon, StatusCommand()) {
                let isOff = status.joinObstacle?.obstacle == .poolDisabled
                if isOff, enables {
                    _ = try? connection.ask(.daemon, EnableCommand(by: by))
                } else if isOff || status.phase == .member && status.poolState == .active {
                    let hosts = (try? connection.ask(.manager, HostListCommand()))?.hosts
                    if hosts?.first(where: { $0.name == status.host })?.facts != nil {
                        return isOff ? "is ready for 'holdfast pool ha-enable'" : "is armed"
                    }
                    (step, done) = ("waiting for holdfast-manager", 3)
                } else {
                    // Only an obstacle that lasts is worth telling.
                    let lasts = status.daemonAgeMilliseconds > 5000 && status.secondsToJoin == nil
                    step =
                        (lasts ? status.statefile.error ?? status.joinObstacle?.message : nil)
                        ?? "joining the pool"
                    done = 2
                }
            }
            progress.show(step: step, done: done, of: Self.stepCount)
            clock.sleep(until: clock.now() + .milliseconds(100))
        }
        throw CommandFailure(
            .timedOut,
            "this host is set up, but not ready after 5 minutes: \(step); see 'holdfast status'"
        )
    }

    /// Prints the critical findings of `pool check`, and counts its warnings; none makes the setup fail.
    func runCheck() {
        let report = try? PoolCheck.parse(["--run-directory", settings.paths.runDirectory]).audit()
        for finding in report?.findings ?? [] where finding.severity == .critical {
            print("! \(finding.line). \(finding.consequence) \(finding.remedy)")
        }
        let count = Set((report?.findings ?? []).filter { $0.severity == .warning }.map(\.code)).count
        guard report == nil || count > 0 else { return }
        let found = count > 0 ? "; it has \(PlainWords.count(count, "warning")) now" : ""
        print("Before you rely on the pool, run 'holdfast pool check'\(found).")
    }
}
