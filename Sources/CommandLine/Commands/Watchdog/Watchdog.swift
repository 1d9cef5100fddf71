import ArgumentParser

/// `holdfast watchdog`: the device that resets this host when nothing else can.
struct Watchdog: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Inspect this host's watchdog, and test that it resets the host.",
        subcommands: [WatchdogInfo.self, WatchdogTest.self]
    )
}
