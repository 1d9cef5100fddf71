import ArgumentParser
import Config
import LinuxPlatform
import ManagerAPI
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

struct PoolCreate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Make a new pool with this host in it, and print the command for further hosts.",
        discussion: """
            The command looks at this host's addresses, watchdogs, hypervisor and memory, shows what it would \
            set up, and asks once. Then it formats the statefile, writes this host's configuration and key, \
            starts the services and arms the watchdog. A statefile of 50 MiB has room for 64 hosts.

            It formats an empty target without a further question. It replaces the statefile of a stopped pool \
            only with --force, and other data only with --wipe. It never replaces a statefile that is in use.

            EXAMPLE: holdfast pool create --statefile iscsi://10.0.0.9/iqn.2026-01.org.example:ha/1
            EXAMPLE: holdfast pool create --statefile nfs://10.0.0.9/ha --network 10.0.0.0/24 --yes
            """
    )

    @Option(
        help: ArgumentHelp("The shared file, device or URL (\(StatefileAddress.forms)).", valueName: "place")
    )
    var statefile: String?

    @Option(
        help: ArgumentHelp(
            "A heartbeat network, such as 10.0.0.0/24; repeat it. (default: those of this host's ports)",
            valueName: "cidr"
        )
    )
    var network: [String] = []

    @Option(help: "The pool's timing.")
    var profile = TimingProfile.default

    @Option(
        help: ArgumentHelp(
            "Make room for this many hosts, 2 to 64. (default: as many as fit)",
            valueName: "count"
        )
    )
    var hosts: Int?

    @Flag(help: "Leave high availability off. Hosts can join anyway.")
    var disarmed = false

    @Flag(help: "Overwrite whatever the target holds, such as a file system or a partition table.")
    var wipe = false

    @OptionGroup var uses: TokenUses
    @OptionGroup var record: RecordSize
    @OptionGroup var host: HostOptions
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var output: Output

    /// The size of a new file.
    static let newFileBytes = 128 << 20

    func validate() throws {
        guard (2...HostIndex.limit).contains(hosts ?? 2) else {
            throw ValidationError("--hosts \(hosts ?? 0) is not between 2 and \(HostIndex.limit)")
        }
    }

    func run() throws {
        let place =
            try statefile
            ?? confirmation.answer("Where is the statefile (\(StatefileAddress.forms))?", "--statefile")
        var setup = try HostSetup(host, statefile: place)
        let token = try NewToken(
            lasting: NewToken.usualLifetime,
            limit: uses.count,
            maker: setup.host.publicKey
        )
        var pool = PoolConfiguration(
            id: UInt32.random(in: 1 ... .max),
            settings: try poolSettings(of: setup.host.name),
            hostCapacity: hosts ?? HostIndex.limit,
            founder: setup.host,
            key: HexDigits.text(HexDigits.randomKey())
        )
        pool.tokens = [token.record]
        let settings = try setup.fit(into: pool)
        let probe = [
            "Each host will probe the VMs' networks from a further MAC address. If port security or your provider",
            "forbids that, run 'holdfast pool set unprobed-networks=all' before you protect a VM.",
        ]
        let proposal = (["A new pool:"] + HostSetup.proposal(settings) + probe).joined(separator: "\n")
        if let warning = settings.statefile.source.address.path.flatMap(LocalDisk.warning) {
            output.printStep(warning)
        }
        if confirmation.yes, !output.json { print(proposal) }
        let effect = "\nThe watchdog will be armed: it resets this host if Holdfast stops working."
        try confirmation.ask(proposal + (disarmed ? "" : effect))
        var progress = ProgressBar(output)
        let capacity: RecordCapacity
        do {
            capacity = try format(settings.statefile.source, for: &pool)
        } catch let error as StatefileError {
            throw CommandFailure(error)
        }
        try setup.writeKey()
        try setup.writeFiles(pool)
        try setup.startServices(&progress)
        let state = try setup.waitUntilReady(enables: !disarmed, by: asker.name, &progress)
        progress.show(
            "\(setup.host.name) \(state); the statefile has room for \(pool.hostCapacity) hosts"
                + " and \(capacity.limitDescription)"
        )
        if !output.json { setup.runCheck() }
        try token.show(statefile: settings.statefile.path, output)
    }

    private func poolSettings(of name: String) throws(CommandFailure) -> PoolSettings {
        let all = try OwnAddress.all()
        var own = network.isEmpty ? OwnAddress.proposed(among: all) : []
        for text in network { own.append(try OwnAddress.inside(text, among: all)) }
        guard !own.isEmpty else {
            throw CommandFailure(
                .usage,
                "no heartbeat network was found; name one with --network. This host has \(OwnAddress.list(all))"
            )
        }
        var settings = PoolSettings(
            networks: own.enumerated().map {
                PoolSettings.Network(name: "net\($0 + 1)", addresses: [name: "\($1.address)"])
            }
        )
        settings.profile = profile.rawValue
        if let later = host.set.first(where: { SettingPlace.of($0.key) == .record }) {
            throw CommandFailure(
                .usage,
                "\(later.key) is kept in the pool record; use 'holdfast pool set' afterwards"
            )
        }
        return try settings.setting(host.set.filter { ConfigTree.belongsToPool($0.key) })
    }

    /// Formats the statefile with the first view; this settles the room for hosts.
    private func format(_ source: StatefileSource, for pool: inout PoolConfiguration) throws -> RecordCapacity
    {
        guard let keys = KeySet(pool.keys).map({ LiveValue($0) }) else {
            preconditionFailure("a random key is valid")
        }
        var authenticator = HMACAuthenticator(following: keys)
        let target = FormatTarget(path: "\(source)", wipes: wipe, confirmation: confirmation)
        var plan = StatefilePlan(hostNames: [""], timing: pool.settings.choice)
        plan.hasConfiguration = true
        plan.poolCopyLimit = record.bytes ?? plan.poolCopyLimit
        try inspect(source, target, for: &plan, &authenticator)
        let size = try target.sizeOfNewFile(source, plan).map { _ in PoolCreate.newFileBytes }
        var device = try source.device(for: StatefileUse(.exclusive, .tool, createByteCount: size))
        _ = try device.open(until: ToolTimeouts.deadline)
        guard let fitting = StatefileGeometry.hostCapacity(deviceBytes: device.facts.byteCount),
            hosts ?? 2 <= fitting
        else {
            throw CommandFailure(
                .notWritten,
                "\(source) has \(device.facts.byteCount >> 10) KiB, which is too little; nothing was written. A"
                    + " statefile needs 3 MiB for 4 hosts, 11 MiB for 16 and 50 MiB for 64"
            )
        }
        pool.hostCapacity = hosts ?? fitting
        plan.hostNames = Array(repeating: "", count: pool.hostCapacity)
        plan.firstView = .first(configuration: pool.id, vacant: pool.vacant)
        let header = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
        device.close()
        return RecordCapacity(
            vmCount: 0,
            usedBytes: 0,
            areaBytes: header.geometry.poolPageCount * RecordHead.pageBytes
        )
    }

    /// An existing statefile is replaced only with --force, because --yes alone could destroy a stopped pool.
    private func inspect(
        _ source: StatefileSource,
        _ target: FormatTarget,
        for plan: inout StatefilePlan,
        _ authenticator: inout HMACAuthenticator
    ) throws {
        var target = target
        // Skip the question without --force or --wipe, because an occupied statefile is then refused anyway.
        if !host.force, !wipe { target.confirmation.yes = true }
        try target.inspect(source, for: &plan, authenticator: &authenticator)
        guard !plan.mayDestroyContent || host.force || wipe else {
            throw CommandFailure(
                .notWritten,
                "\(source) already holds a statefile; nothing was written. To add this host to that pool, run"
                    + " 'holdfast pool tokens new' on one of its hosts. To destroy the pool, or to repeat"
                    + " an interrupted 'pool create', pass --force. To keep"
                    + " a pool whose statefile is damaged or restored, run 'holdfast pool recover'"
            )
        }
    }
}
