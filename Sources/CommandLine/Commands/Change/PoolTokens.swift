import ArgumentParser
import Config
import DaemonAPI
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel

struct PoolTokens: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tokens",
        abstract: "List, make or revoke the tokens with which hosts join.",
        subcommands: [List.self, New.self, Revoke.self],
        defaultSubcommand: List.self
    )

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the tokens; the pool does not keep the tokens themselves.",
            discussion: "EXAMPLE: holdfast pool tokens list"
        )

        @OptionGroup var connection: Connection
        @OptionGroup var output: Output

        struct Entry: Codable {
            var id: String
            var state: JoinToken.State
            var expiresAtUnixSeconds: Int64
            var usedBy: [String]
            /// Nil for any number.
            var uses: Int?
        }

        func run() throws {
            let now = WallClock.secondsSince1970
            let entries = try connection.ask(.daemon, ConfigurationCommand()).configuration.tokens.map {
                Entry(
                    id: $0.id,
                    state: $0.state(at: now),
                    expiresAtUnixSeconds: $0.expiresAt,
                    usedBy: $0.usedBy,
                    uses: $0.limit
                )
            }
            try output.show(CommandAnswers.Tokens(tokens: entries)) { ink in
                var table = TextTable(["ID", "STATE", "EXPIRES", "USES", "USED BY"])
                for entry in entries {
                    let cells = [
                        entry.id, entry.state.rawValue, TimeText.minute(entry.expiresAtUnixSeconds),
                        "\(entry.usedBy.count) of \(entry.uses.map { "\($0)" } ?? "any")",
                    ]
                    table.add((cells + [entry.usedBy.joined(separator: ", ")]).map { TextTable.Cell($0) })
                }
                return table.text(ink)
            }
        }
    }

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a token, and print the command that a new host runs.",
            discussion: """
                Whoever has the token and reaches the statefile can read the pool's key. It is valid for one join.

                EXAMPLE: holdfast pool tokens new --uses 3 --expires 30min
                """
        )

        @Option(help: ArgumentHelp("How long it is valid, from 1s to 168h.", valueName: "time"))
        var expires = "4h"

        @OptionGroup var uses: TokenUses

        @OptionGroup var changing: PoolChanging

        func run() throws {
            guard let incarnation = UnitText.timeSpan(expires),
                (TimeSpan.seconds(1) ... .seconds(168 * 3600)).contains(incarnation)
            else {
                throw CommandFailure(
                    .usage,
                    "--expires \(expires) is not a time from 1s to 168h, such as 30min"
                )
            }
            let own = try changing.connection.ask(.daemon, StatusCommand()).host
            let maker = try changing.report().configuration.host(named: own)?.publicKey ?? ""
            let token = try NewToken(lasting: incarnation, limit: uses.count, maker: maker)
            let report = try changing.make(.addToken(token.record), "make the token \(token.record.id)")
            try token.show(statefile: report.statefile, changing.output)
        }
    }

    struct Revoke: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Close a token, so that it no longer opens the pool configuration.",
            discussion: """
                If a stranger may have used it to read the pool's key, run 'holdfast pool key rotate' instead. \
                That revokes all tokens, and replaces the key.

                EXAMPLE: holdfast pool tokens revoke 3f9a21c0
                """
        )

        @Argument(help: "The token's id, as 'holdfast pool tokens' shows it.")
        var id: String

        @OptionGroup var changing: PoolChanging

        func run() throws { try changing.finish(.revokeToken(id: id), "revoke the token \(id)") }
    }
}

/// How many joins a new token is valid for.
struct TokenUses: ParsableArguments {
    @Option(
        name: .customLong("uses"),
        help: ArgumentHelp("How many hosts may join with the token.", valueName: "count")
    )
    var count = 1

    func validate() throws {
        guard count >= 1 else { throw ValidationError("--uses must be at least 1") }
    }
}

/// A token that was just made; this is the only place where it is known.
struct NewToken {
    static let usualLifetime = TimeSpan.seconds(4 * 3600)

    private let text: String
    let record: JoinToken

    /// `maker` is the public key of this host; by its fingerprint a new host knows the true configuration.
    init(lasting incarnation: TimeSpan, limit: Int, maker: String) throws(CommandFailure) {
        text =
            HexDigits.text(Array(HexDigits.randomKey().prefix(16)))
            + SealingKey.fingerprint(of: HexDigits.bytes(maker) ?? [])
        guard let key = SealingKey(token: text) else {
            throw CommandFailure(.refused, "libcrypto cannot make an X25519 key")
        }
        let end = WallClock.secondsSince1970 + incarnation.nanoseconds / 1_000_000_000
        record = JoinToken(publicKey: HexDigits.text(key.publicKey), expiresAt: end, limit: limit)
    }

    struct Shown: Codable {
        var id: String
        var token: String
        var expiresAtUnixSeconds: Int64
        var joinCommand: String
    }

    /// Prints the command for further hosts.
    func show(statefile: String, _ output: Output) throws(CommandFailure) {
        let quoted = statefile.split(separator: "'", omittingEmptySubsequences: false).joined(
            separator: #"'\''"#
        )
        let command = "holdfast pool join '\(quoted)'"
        try output.show(
            Shown(id: record.id, token: text, expiresAtUnixSeconds: record.expiresAt, joinCommand: command)
        ) { _ in
            let hosts = record.limit == 1 ? "the next host" : "up to \(record.limit ?? 0) further hosts"
            return "\n'holdfast pool tokens new' makes another token. Run this on \(hosts), before"
                + " \(TimeText.minute(record.expiresAt)):\n\(command)\nIt asks for this token: \(text)"
        }
    }
}
