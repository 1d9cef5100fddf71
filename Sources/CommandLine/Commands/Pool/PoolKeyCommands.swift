import ArgumentParser
import Config
import DaemonAPI
import MessageAuthentication
import PoolChange

/// `holdfast pool key`: the secret that authenticates heartbeats and records.
struct PoolKeyCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Rotate the secret that authenticates heartbeats and the statefile's records.",
        subcommands: [PoolKeyRotate.self]
    )
}

struct PoolKeyRotate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate",
        abstract: "Replace the pool's key on all hosts and revoke all tokens, while the pool runs.",
        discussion: """
            All members first accept the new key, then sign with it, and then retire the old one. A host that \
            is off gets the new key from the statefile when it returns. A host that was removed does not.

            If a host's own key file has leaked, run the command on that host with --host-key.

            EXAMPLE: holdfast pool key rotate --yes
            EXAMPLE: holdfast pool key rotate --host-key
            """
    )

    @Flag(help: "Also replace this host's own key.")
    var hostKey = false

    @Option(
        help: ArgumentHelp("With --host-key: this host's configuration file.", valueName: "file"),
        completion: .file()
    )
    var config: String?

    @OptionGroup var changing: PoolChanging

    func run() throws {
        let pool = try changing.report().configuration
        let effect =
            "The pool's key is replaced in three steps, and all tokens are revoked. Protection does not change,"
            + " and nothing restarts."
        guard hostKey else {
            try changing.announce(effect)
            return try changing.finish(.rotateKey, "rotate the key")
        }
        let settings = try DaemonSettings.read(config)
        let own = try pool.knownHost(try changing.connection.ask(.daemon, StatusCommand()).host)
        let keys: HostKeys
        do throws(ConfigError) { keys = try settings.hostKeys() } catch {
            throw CommandFailure(.badData, "nothing was changed: \(error)")
        }
        guard keys.publicKeys.contains(own.publicKey) else {
            throw CommandFailure(
                .badData,
                "nothing was changed: \(settings.keyFile) does not hold the key of \(own.name); restore that file"
            )
        }
        guard let key = SealingKey(HexDigits.randomKey()) else {
            throw CommandFailure(.refused, "libcrypto cannot make an X25519 key")
        }
        try changing.announce("\(own.name) gets a new host key in \(settings.keyFile). " + effect)
        // Further keys would push that of an open request out of the file.
        guard try changing.report().openTickets.isEmpty else {
            throw CommandFailure(
                .refused,
                "nothing was changed: an earlier change from this host still waits for the pool; see 'holdfast"
                    + " history', and try again in two minutes"
            )
        }
        // Store the key first. The file keeps the present one, so the host works whatever the pool decides.
        try TextFile.write(keys.adding(key, inForce: own.publicKey).text, to: settings.keyFile)
        try changing.finish(
            .rotateHostKey(host: own.name, publicKey: HexDigits.text(key.publicKey)),
            "rotate the key, and the host key of \(own.name)"
        )
    }
}
