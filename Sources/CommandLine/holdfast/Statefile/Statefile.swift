import ArgumentParser

/// `holdfast statefile`: the shared sectors.
struct Statefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Format, show, check and move the statefile of a pool.",
        subcommands: [FormatStatefile.self, DumpStatefile.self, CheckStatefile.self, MoveStatefile.self]
    )
}
