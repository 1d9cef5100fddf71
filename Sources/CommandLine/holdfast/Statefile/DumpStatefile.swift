import ArgumentParser
import Config

struct DumpStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dump",
        abstract: "Show header, slots, ballot records and views as stored on disk.",
        discussion: """
            This command only reads and is safe while the pool runs. Unusable records are marked.

            EXAMPLE: holdfast statefile dump /srv/copy-of-statefile
            EXAMPLE: holdfast statefile dump --json | jq .view
            """
    )

    @OptionGroup var access: StatefileAccess
    @OptionGroup var output: Output

    func run() throws {
        let source = try access.place()
        var authenticator = try access.key.authenticator()
        let settings = access.path == nil || access.key.config != nil ? try access.key.settings() : nil
        let dump = try StatefileReading.dump(
            source,
            naming: { settings?.naming($0) ?? $0 },
            authenticator: &authenticator
        )
        try output.show(StatefileContents(path: "\(source)", dump: dump)) {
            StatefileText(contents: StatefileContents(path: "\(source)", dump: dump), ink: $0).all
        }
    }
}
