import ArgumentParser
import DaemonConfig
import Dom0

/// The command line of `holdfastd`.
struct DaemonOptions: ParsableArguments {
    @Option(help: "The configuration file.", completion: .file(extensions: ["toml"]))
    var config = DaemonSettings.defaultFile

    @Flag(
        help: ArgumentHelp(
            "Check the configuration against this host and the pool, and exit.",
            discussion: """
                The check inspects ports, addresses and the watchdog, reads the statefile, and listens for the \
                other hosts. If a daemon runs here, it also reports whether a restart is safe. It changes \
                nothing.
                """
        )
    )
    var checkConfig = false

    /// Runs only `WatchdogFeeding`; the daemon itself passes this flag.
    @Flag(help: .hidden)
    var feedWatchdog = false
    /// Runs only a `StackTool`; XAPI's scripts pass this option.
    @Option(help: .hidden)
    var xapi: StackTask?
}

extension StackTask: ExpressibleByArgument {}
