import ArgumentParser
import DaemonConfig

/// The command line of `holdfastd`.
struct DaemonOptions: ParsableArguments {
    /// Where the configuration is.
    @Option(help: "The configuration file.", completion: .file(extensions: ["toml"]))
    var config = DaemonSettings.defaultFile

    /// Only look.
    @Flag(
        help: ArgumentHelp(
            "Check the configuration, and what it names on this host and in the pool, and exit.",
            discussion: """
                Looks for ports, addresses and watchdog, reads the statefile, and listens for the other hosts. Where \
                a daemon runs here, tells whether a restart could take over from it. Changes nothing.
                """
        )
    )
    var checkConfig = false

    /// Only what `WatchdogFeeding` says; started by the daemon itself.
    @Flag(help: .hidden)
    var feedWatchdog = false
}
