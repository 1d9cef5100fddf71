import AdminProtocol
import AdminSocket
import ArgumentParser
import FoundationEssentials
import LinuxPlatform

/// `holdfast pool export`.
struct PoolExport: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Write the pool's VMs, their definitions and all settings to a text file.",
        discussion: """
            The pool keeps its record on the statefile, in a copy for each host. This is for the day on which the \
            statefile is lost or formatted anew. Where VMs run is not in it: that is asked of the hosts.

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
        abstract: "Bring in VMs and settings that 'pool export' has written.",
        discussion: """
            VMs that the pool has already stay as they are, so it may be run again. The others are started, where \
            they ought to run, once every host has said that it does not run them. A wish for a host that the pool no \
            longer has is dropped.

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
        // One after the other: all of a large pool would not fit into this host's part of the record.
        let portions = backup.portions()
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

    /// The failure of one part, with what became of those before it.
    private func failure(_ status: ExitStatus, _ message: String, after count: Int) -> CommandFailure {
        guard count > 0 else { return CommandFailure(status, message) }
        let standing = "the first \(count) VMs of the file are in; the same command goes on from there"
        return CommandFailure(status, "\(message) (\(standing))")
    }

    private func read() throws(CommandFailure) -> PoolBackup {
        do {
            let decoder = FormerKeys.decoder { [file] former, present in
StandardError.write("warning: \(file): the key '\(former)' is now called '\(present)'\n")
}
return try decoder.decode(PoolBackup.self, from: Data(contentsOf: URL(filePath: file)))
        } catch let error as DecodingError {
            throw CommandFailure(.badData, "\(file) is no backup of a pool: \(error)")
        } catch {
            throw CommandFailure(.missing, "\(file) cannot be read: \(FileWords.of(error))")
        }
    }
}

/// A text that goes to a file or to standard output.
enum TextFile {
    static func write(_ text: String, to file: String) throws(CommandFailure) {
        guard file != "-" else { return print(text) }
        do {
            try Data((text + "\n").utf8).write(to: URL(filePath: file), options: .atomic)
        } catch {
            throw CommandFailure(.notWritten, "\(file) cannot be written: \(FileWords.of(error))")
        }
    }
}
