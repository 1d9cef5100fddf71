import Config
import DaemonAPI
import Health
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel

/// Implements `--check-config`.
enum ConfigCheck {
    /// Passes the running daemon's run directory to its check, because the configuration may have changed.
    static let runDirectoryVariable = "HOLDFAST_RUN_DIRECTORY"

    /// Runs the check.
    ///
    /// It prints one error per line to standard error, or a summary if there are no errors.
    static func run(_ settings: DaemonSettings, keys: LiveKeys) -> DaemonExitStatus {
        let runDirectory = OwnProcess.environment[runDirectoryVariable]
        let check = HostCheck(settings, keys: keys, runDirectory: runDirectory)
        let unseen = check.unseen.map { "not checked: \($0)" }
        let mistakes = check.refusals + check.mistakes
        guard mistakes.isEmpty else {
            for mistake in mistakes { StandardError.write("holdfastd: \(settings.file): \(mistake)\n") }
            if !unseen.isEmpty { print(unseen.joined(separator: "\n")) }
            return check.refusals.isEmpty ? .unfit : .configuration
        }
        let lines = text(settings, keys: keys.value) + check.seen.map { "found: \($0)" } + unseen
        print(lines.joined(separator: "\n"))
        return .stopped
    }

    /// The derived times and what weakens protection.
    private static func text(_ settings: DaemonSettings, keys: KeySet) -> [String] {
        let keyCount = keys.previous == nil ? "1 key" : "2 keys"
        let place = settings.pool.map { "the pool configuration \($0.epoch)" } ?? settings.keyFile
        let times = settings.timing.derived
        var lines = [
            "\(settings.file): correct",
            "host \(settings.host.name), weight \(settings.host.weight), \(keyCount) in \(place)",
            "\(settings.timing.words): h = \(times.heartbeatInterval), r = \(times.roundInterval),"
                + " Tn = \(times.networkTimeout), Ts = \(times.storageTimeout), G = \(times.grace),"
                + " W = \(times.watchdog), D = \(times.certainlyDead), I/O deadline = \(times.ioDeadline)",
        ]
        for network in settings.heartbeat.networks {
            let peers = network.peers.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }
            lines.append("network \(network.name) on \(network.bind): \(peers.joined(separator: ", "))")
        }
        lines.append("statefile \(settings.statefile.path), watchdog \(settings.fencing.watchdog)")
        return lines + SafetyWarnings.ofConfiguration(settings).map { "warning: \($0.journalText)" }
    }
}
