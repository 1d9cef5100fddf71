import ArgumentParser
import Config

struct DumpStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dump",
        abstract: "Print header, slots, ballot records and views as JSON.",
        discussion: """
            This command only reads and is safe while the pool runs. Unusable records are marked.

            EXAMPLE: holdfast statefile dump /srv/copy-of-statefile
            EXAMPLE: holdfast statefile dump | jq .view
            """
    )

    @OptionGroup var access: StatefileAccess

    func run() throws {
        let source = try access.place()
        var authenticator = try access.key.authenticator()
        let settings = access.path == nil || access.key.config != nil ? try access.key.settings() : nil
        let dump = try StatefileReading.dump(
            source,
            naming: { settings?.naming($0) ?? $0 },
            authenticator: &authenticator
        )
        print(try Output.json(dump.document))
    }
}
