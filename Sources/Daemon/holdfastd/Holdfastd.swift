import ArgumentParser
import Config
import DaemonRuntime
import PoolModel

/// `holdfastd`: heartbeats, statefile rounds, liveset, fencing, master election.
@main
struct Holdfastd: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Guard this host: agree with the other hosts on who is alive, and fence this host when necessary.",
        discussion: """
            Exit status: 0 stopped cleanly, or --check-config found nothing wrong; 3 --check-config: the file is \
            valid but does not match this host or the pool; 64 wrong arguments; 69 another daemon runs on this \
            host; 70 or 71 the system refused something; 73 a directory cannot be created; 78 the configuration \
            is wrong.
            """,
        version: HoldfastVersion.text
    )

    @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
    var config = DaemonSettings.defaultFile

    @Flag(
        help: ArgumentHelp(
            "Check the configuration against this host and the pool, and exit.",
            discussion: """
                The check inspects ports, addresses and the watchdog, reads the statefile, and listens for the other \
                hosts. If a daemon runs here, it also reports whether a restart is safe. It changes nothing.
                """
        )
    )
    var checkConfig = false

    /// Only a daemon that ends passes this flag (decision 0061).
    @Flag(help: .private)
    var feedWatchdog = false

    func run() throws {
        if feedWatchdog { throw ExitCode(DaemonProgram.feedWatchdog()) }
        if checkConfig { throw ExitCode(DaemonProgram.check(config: config)) }
        DaemonProgram.run(config: config)
    }
}
