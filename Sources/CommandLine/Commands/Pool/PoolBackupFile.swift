import ArgumentParser
import Config
import Control
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolChange

struct PoolExport: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Write the pool's VMs, their definitions and all settings to a text file.",
        discussion: """
            Every host keeps a copy of the pool record, so 'pool recover' needs no backup. You need one if all \
            hosts are lost, or for a new pool. The backup does not say where VMs run; the hosts report that.

            Only you can read the file, because definitions and receivers' URLs can hold secrets. It does not \
            hold the pool's keys, its tokens, or the files with secrets that settings name.

            EXAMPLE: holdfast pool export /root/pool.json
            """
    )

    @Argument(help: ArgumentHelp("Where to write; - for standard output.", valueName: "file"))
    var file: String

    @OptionGroup var connection: Connection

    func run() throws {
        var backup = try connection.ask(.manager, PoolExportCommand())
        // Export even if the daemon or its statefile is away; the definitions are needed most then.
        do throws(CommandFailure) {
            let pool = try connection.ask(.daemon, ConfigurationCommand()).configuration
            backup.configuration = AllSettings(configuration: pool.settings).tree.toml
        } catch {
            let effect = "the backup has the VMs and the managers' settings, but not the daemons' settings"
            StandardError.write("warning: \(effect): \(error.message)\n")
        }
        try TextFile.write(Output.json(backup), to: file)
    }
}

struct PoolImport: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Import the VMs and settings that 'pool export' wrote.",
        discussion: """
            VMs that the pool already has are not changed, so it is safe to repeat this command. An imported \
            VM that should run is started once every host of the export has joined and reported that it does \
            not run it, or is confirmed off with 'holdfast host confirm-off'. Rules are imported as \
            they are; the racks and devices of hosts that the pool does not have are dropped.

            The pool keeps its own heartbeat networks and addresses. If other settings of the daemons differ, the \
            command asks first, and changes them after the VMs are imported.

            EXAMPLE: holdfast pool import /root/pool.json
            """
    )

    @Argument(help: ArgumentHelp("The file.", valueName: "file"), completion: .file())
    var file: String

    @Flag(help: "Leave all settings of the pool as they are.")
    var vmsOnly = false

    @OptionGroup var waiting: Waiting
    @OptionGroup var changing: PoolChanging

    var asker: Operator { changing.asker }
    var connection: Connection { changing.connection }
    var output: Output { changing.output }

    func run() throws {
        var backup = try read()
        if vmsOnly {
            backup.settings = nil
            backup.configuration = nil
        }
        if let alerts = backup.settings?.alerts {
            _ = try AllSettings(record: RecordSettings()).replaced(by: .read(alerts, file: file), file: file)
        }
        guard let toml = backup.configuration else {
            return try conclude(bringIn(backup, wait: waiting.wait))
        }
        let pool = try changing.report().configuration
        let goal = try pool.settings.restoring(toml, file: file)
        let lines = goal.differences(from: pool.settings)
        guard !lines.isEmpty else { return try conclude(bringIn(backup, wait: waiting.wait)) }
        try changing.announce(lines.text + "\n" + PoolChanging.effect(of: goal, on: pool))
        let status = try bringIn(backup, wait: max(waiting.wait, 60))
        try status.requireAnswer()
        do throws(CommandFailure) {
            _ = try changing.make(.settings(goal), lines.summary, basis: pool.id)
        } catch {
            throw CommandFailure(
                error.status,
                "the VMs and the managers' settings are imported, but not the daemons' settings: \(error.message)"
            )
        }
        try conclude(status)
    }

    /// Imports in portions, because a large pool does not fit into this host's part of the pool record.
    private func bringIn(_ backup: PoolBackup, wait: Double) throws(CommandFailure) -> RequestStatus {
        let portions = backup.portions { try? $0.jsonBytes().count }
        var count = 0
        for portion in portions.dropLast() {
            let status = try bringIn(portion, after: count, wait: max(wait, 60))
            guard status.state == .accepted else { throw failure(.timedOut, status.message, after: count) }
            count += portion.vms.count
            if !output.json { print("\(count) of \(backup.vms.count) VMs") }
        }
        return try bringIn(portions[portions.count - 1], after: count, wait: wait)
    }

    private func bringIn(
        _ portion: PoolBackup,
        after count: Int,
        wait: Double
    ) throws(CommandFailure) -> RequestStatus {
        do throws(CommandFailure) { return try submit(portion, waitingAtLeast: wait) } catch {
            throw failure(error.status, error.message, after: count)
        }
    }

    /// The failure of one portion, with the number of VMs already imported.
    private func failure(_ status: ExitStatus, _ message: String, after count: Int) -> CommandFailure {
        guard count > 0 else { return CommandFailure(status, message) }
        let standing = "the first \(count) VMs of the file are imported; repeat the command to continue"
        return CommandFailure(status, "\(message) (\(standing))")
    }

    private func read() throws(CommandFailure) -> PoolBackup {
        do {
            return try PoolBackup(jsonBytes: SmallFile.read(file, limit: TextFile.limitBytes))
        } catch let error as DecodingError {
            throw CommandFailure(.badData, "\(file) is not a backup of a pool: \(error)")
        } catch {
            throw CommandFailure(.missing, "\(file) cannot be read: \(error)")
        }
    }
}

extension PoolSettings {
    /// The settings of a backup with this pool's networks, whose addresses belong to its present hosts.
    ///
    /// A network with the same addresses gets its ping target back.
    func restoring(_ toml: String, file: String) throws(CommandFailure) -> PoolSettings {
        let saved = try AllSettings(configuration: self).replaced(by: .read(toml, file: file), file: file)
        var goal = saved.configuration ?? self
        goal.networks = networks.map { [saved = goal.networks] own in
            var network = own
            if let same = saved.first(where: { $0.addresses == own.addresses }) {
                network.pingTarget = same.pingTarget
            }
            return network
        }
        return goal
    }
}
