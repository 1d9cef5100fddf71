import ArgumentParser

/// `holdfast pool key`: the secret that authenticates heartbeats and records.
struct PoolKeyCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Rotate the secret that authenticates heartbeats and the statefile's records.",
        subcommands: [PoolKeyRotate.self]
    )
}
