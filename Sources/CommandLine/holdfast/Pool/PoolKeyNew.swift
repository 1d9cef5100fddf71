import ArgumentParser
import FoundationEssentials
import Glibc
import MessageAuthentication

/// `holdfast pool key new`.
struct PoolKeyNew: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "new",
        abstract: "Write a new key to a file that only its owner can read.",
        discussion: """
            Only a pool that is set up by hand needs this; 'pool create' makes its own key. \
            This command never overwrites a file. Before you format the statefile, copy the key to the same \
            path on every host of the pool. Use a secure channel.

            EXAMPLE: holdfast pool key new /etc/holdfast/pool.key
            """
    )

    @Argument(help: "The file to create.", completion: .file())
    var file: String

    @OptionGroup var output: Output

    /// The result for `--json`; the key itself is never shown.
    struct Made: Encodable {
        let file: String
        let bytes: Int
    }

    func run() throws {
        guard !FileManager.default.fileExists(atPath: file) else {
            throw CommandFailure(
                .notWritten,
                "\(file) exists and is left as it is: overwriting a key locks this host out of its pool. "
                    + "Name another file, or move this one away"
            )
        }
        let key = HexDigits.randomKey()
        // Set before the file exists, so that there is no moment in which another user could open it.
        umask(0o077)
        do {
            try Data((HexDigits.text(key) + "\n").utf8).write(
                to: URL(filePath: file),
                options: .withoutOverwriting
            )
        } catch {
            throw CommandFailure(.notWritten, "\(file) could not be written: \(FileWords.of(error))")
        }
        try output.show(Made(file: file, bytes: key.count)) { _ in
            "\(file): a new key of 32 bytes, readable by you alone. Copy it to every host of the pool."
        }
    }
}
