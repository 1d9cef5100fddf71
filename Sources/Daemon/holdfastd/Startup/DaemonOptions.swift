import Config
import Dom0

/// The command line of `holdfastd`, read without ArgumentParser because that needs Foundation.
struct DaemonOptions: Equatable {
    enum Action: Equatable {
        case run, checkConfig, showHelp, showVersion
        /// Runs only `WatchdogFeeding`; the daemon itself asks for this.
        case feedWatchdog
        /// Runs only a `StackTool`; XAPI's scripts ask for this.
        case xapi(StackTask)
    }

    var config = DaemonSettings.defaultFile
    var action = Action.run

    private static let usage = "holdfastd [--config <file>] [--check-config]"

    static let help = """
        OVERVIEW: Guard this host: agree with the other hosts on who is alive, and
        fence this host when necessary.

        Exit status: 0 stopped cleanly, or --check-config found nothing wrong; 3
        --check-config: the file is valid but does not match this host or the pool; 64
        wrong arguments; 69 another daemon runs on this host; 70 or 71 the system
        refused something; 73 a directory cannot be created; 78 the configuration is
        wrong.

        USAGE: \(usage)

        OPTIONS:
          --config <file>         The configuration file. (default:
                                  \(DaemonSettings.defaultFile))
          --check-config          Check the configuration against this host and the
                                  pool, and exit.
                The check inspects ports, addresses and the watchdog, reads the
                statefile, and listens for the other hosts. If a daemon runs here, it
                also reports whether a restart is safe. It changes nothing.
          --version               Show the version.
          -h, --help              Show help information.
        """

    /// Reads the arguments that follow the program's name.
    init(_ arguments: [String]) throws(StartFailure) {
        func mistake(_ problem: String) -> StartFailure {
            StartFailure(
                .usage,
                "\(problem); nothing was started\nusage: \(Self.usage); see 'holdfastd --help'"
            )
        }
        var words = arguments[...]
        while let word = words.popFirst() {
            switch word {
            case "-h", "--help":
                action = .showHelp
                return
            case "--version":
                action = .showVersion
                return
            case "--check-config": action = .checkConfig
            case "--feed-watchdog": action = .feedWatchdog
            case "--config":
                guard let file = words.popFirst(), !file.hasPrefix("-") else {
                    throw mistake("--config needs a file")
                }
                config = file
            case _ where word.hasPrefix("--config="): config = String(word.dropFirst("--config=".count))
            case "--xapi":
                guard let task = words.popFirst().flatMap(StackTask.init) else {
                    throw mistake("--xapi needs a task of holdfast-cluster-stack")
                }
                action = .xapi(task)
            default: throw mistake("unknown argument '\(word)'")
            }
        }
    }
}
