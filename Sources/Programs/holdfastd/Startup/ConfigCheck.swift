import AdminProtocol
import DaemonConfig
import FoundationEssentials
import LinuxPlatform
import PoolModel

/// Implements `--check-config`.
enum ConfigCheck {
    /// Passes the running daemon's run directory to its check, because the configuration may have changed.
    static let runDirectoryVariable = "HOLDFAST_RUN_DIRECTORY"

    /// Runs the check.
    ///
    /// It prints one error per line to standard error, or a summary if there are no errors.
    static func run(_ settings: DaemonSettings, keys: PoolKeys, _ pair: PoolKeyPair) -> ExitStatus {
        let runDirectory = ProcessInfo.processInfo.environment[runDirectoryVariable]
        let check = HostCheck(settings, keys: pair, runDirectory: runDirectory)
        let unseen = check.unseen.map { "not checked: \($0)" }
        let mistakes = check.refusals + check.mistakes
        guard mistakes.isEmpty else {
            for mistake in mistakes { StandardError.write("holdfastd: \(settings.file): \(mistake)\n") }
            if !unseen.isEmpty { print(unseen.joined(separator: "\n")) }
            return check.refusals.isEmpty ? .unfit : .configuration
        }
        let lines = text(settings, keys: keys) + check.seen.map { "found: \($0)" } + unseen
        print(lines.joined(separator: "\n"))
        return .stopped
    }

    /// The derived times and what weakens protection.
    private static func text(_ settings: DaemonSettings, keys: PoolKeys) -> [String] {
        let times = settings.timing.derived
        var lines = [
            "\(settings.file): correct",
            "host \(settings.host.name), weight \(settings.host.weight), \(keys) in \(settings.keyFile)",
            "\(settings.timing.words): h = \(times.heartbeatInterval), r = \(times.roundInterval),"
                + " Tn = \(times.networkTimeout), Ts = \(times.storageTimeout), G = \(times.grace),"
                + " W = \(times.watchdog), D = \(times.certainlyDead), I/O deadline = \(times.ioDeadline)",
        ]
        for network in settings.heartbeat.networks {
            let peers = network.peers.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }
            lines.append("network \(network.name) on \(network.bind): \(peers.joined(separator: ", "))")
        }
        lines.append("statefile \(settings.statefile.path), watchdog \(settings.fencing.watchdog)")
        return lines + SafetyWarnings.ofConfiguration(settings).map { "warning: \($0.message)" }
    }
}
