import ArgumentParser

/// `holdfast flight`: the recording of the daemon's inputs, for later analysis.
struct Flight: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Save a step-by-step recording of the daemon's inputs and decisions.",
        subcommands: [FlightSave.self]
    )
}
