import ArgumentParser

/// `holdfast statefile`: the shared sectors.
struct Statefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show, check and move the statefile of a pool.",
        subcommands: [DumpStatefile.self, CheckStatefile.self, MoveStatefile.self]
    )
}
