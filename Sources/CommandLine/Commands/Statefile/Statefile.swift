import ArgumentParser

/// `holdfast statefile`: the shared sectors.
struct Statefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show, check and move the statefile of a pool.",
        subcommands: [DumpStatefile.self, CheckStatefile.self, MoveStatefile.self, FormatStatefile.self]
    )
}

/// `holdfast statefile format`, which only names the commands that have replaced it.
struct FormatStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "format", shouldDisplay: false)

    @Argument(parsing: .captureForPassthrough) var words: [String] = []

    func run() throws {
        throw CommandFailure(
            .usage,
            "nothing was formatted: a pool does not form on a blank statefile. 'holdfast pool recover --statefile"
                + " ADDRESS' gives a pool a new one, and 'holdfast pool create' makes a new pool"
        )
    }
}
