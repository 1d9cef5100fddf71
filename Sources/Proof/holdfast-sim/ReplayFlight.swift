import ArgumentParser
import FlightReplay
import PoolModel

/// The options that select how much of a flight recording `replay` shows.
struct ReplayFlight: ParsableArguments {
    // An offset from the end begins with a dash.
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Recordings: show from here on, counted from the beginning, or from the end: 90s, 1.5min, -30s.",
            valueName: "time"
        )
    )
    var from: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Recordings: show up to here, in the same way.", valueName: "time")
    )
    var to: String?

    @Flag(help: "Recordings: leave out steps that decided nothing.")
    var decisionsOnly = false

    @Flag(help: "Recordings: print one JSON object per line.")
    var json = false

    /// Whether any of these was given.
    var isUsed: Bool { from != nil || to != nil || decisionsOnly || json }

    func validate() throws { _ = try options() }

    private func options() throws -> ReplayOptions {
        var options = ReplayOptions()
        options.from = try place(from, "--from")
        options.to = try place(to, "--to")
        (options.decisionsOnly, options.json) = (decisionsOnly, json)
        return options
    }

    private func place(_ text: String?, _ name: String) throws -> TimeSpan? {
        guard let text else { return nil }
        if let place = ReplayOptions.place(text) { return place }
        throw ValidationError("\(name) \(text) is not a time such as 90s, 1.5min or -30s")
    }

    /// Replays the recording and returns whether this program makes the recorded decisions.
    func play(_ file: String) throws -> Bool {
        try FlightReplay.print(file: file, options: options()).isFaithful
    }
}
