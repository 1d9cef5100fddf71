import ArgumentParser

/// `holdfast statefile`: the shared sectors.
struct Statefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Make, show, check and move the shared sectors of a pool.",
        subcommands: [FormatStatefile.self, DumpStatefile.self, CheckStatefile.self, MoveStatefile.self]
    )
}
