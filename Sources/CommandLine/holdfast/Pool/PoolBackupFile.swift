import ArgumentParser
import Control
import FoundationEssentials
import LinuxPlatform
import ManagerAPI

/// `holdfast pool export`.
struct PoolExport: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Write the pool's VMs, their definitions and all settings to a text file.",
        discussion: """
            The pool record is stored on the statefile, with one copy per host. You need this backup if the \
            statefile is lost or reformatted. The backup does not say where VMs run; the hosts report that.

            EXAMPLE: holdfast pool export /root/pool.json
            """
    )

    @Argument(help: ArgumentHelp("Where to write; - for standard output.", valueName: "file"))
    var file: String

    @OptionGroup var connection: Connection

    func run() throws {
        let text = try Output.json(try connection.ask(.manager, PoolExportCommand()))
        try TextFile.write(text, to: file)
    }
}

/// `holdfast pool import`.
struct PoolImport: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Import the VMs and settings that 'pool export' wrote.",
        discussion: """
            VMs that the pool already has are not changed, so it is safe to repeat this command. An imported \
            VM that should run is started once every host has reported that it does not run it. An affinity \
            for a host that is no longer in the pool is dropped.

            EXAMPLE: holdfast pool import /root/pool.json
            """
    )

    @Argument(help: ArgumentHelp("The file.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let backup = try read()
        // Import in portions: a large pool does not fit into this host's part of the pool record.
        let portions = backup.portions { try? $0.jsonBytes().count }
        var count = 0
        for (index, portion) in portions.enumerated() {
            let isLast = index == portions.count - 1
            let status = try bringIn(
                portion,
                after: count,
                wait: isLast ? waiting.wait : max(waiting.wait, 60)
            )
            guard !isLast else { return try conclude(status) }
            guard status.state == .accepted else { throw failure(.timedOut, status.message, after: count) }
            count += portion.vms.count
            if !output.json { print("\(count) of \(backup.vms.count) VMs") }
        }
    }

    private func bringIn(
        _ portion: PoolBackup,
        after count: Int,
        wait: Double
    ) throws(CommandFailure) -> RequestStatus {
        var command = PoolImportCommand(portion)
        command.by = asker.name
        do throws(CommandFailure) { return try handIn(command, wait: wait) } catch {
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
            return try PoolBackup(jsonBytes: Data(contentsOf: URL(filePath: file)))
        } catch let error as DecodingError {
            throw CommandFailure(.badData, "\(file) is not a backup of a pool: \(error)")
        } catch {
            throw CommandFailure(.missing, "\(file) cannot be read: \(FileWords.of(error))")
        }
    }
}
