import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

/// Checks a configuration against the real ports, addresses, watchdog, statefile, peers and running daemon.
///
/// The check changes nothing and does not disturb a running daemon. Operators run it with `--check-config`.
/// `GracefulRestart` runs it too, because the watchdog is not fed during a restart.
struct HostCheck {
    private let settings: DaemonSettings
    private let keys: LiveKeys
    private let socket: String
    private var running: StatusReport?

    /// Errors that prevent the daemon from starting.
    private(set) var refusals: [ConfigMistake] = []
    /// Errors with which the daemon would start but could not do its work.
    private(set) var mistakes: [ConfigMistake] = []
    /// Descriptions of the checks that passed.
    private(set) var seen: [String] = []
    /// What could not be checked, and why.
    private(set) var unseen: [String] = []

    /// Runs all checks, which takes a few seconds if peers are silent or the storage is slow.
    ///
    /// `runDirectory` locates the running daemon; it defaults to the directory in the settings.
    init(_ settings: DaemonSettings, keys: LiveKeys, runDirectory: String?) {
        self.settings = settings
        self.keys = keys
        socket = (runDirectory ?? settings.paths.runDirectory) + "/holdfastd.sock"
        running = askDaemon()
        lookAtPorts()
        mistakes += OwnDirectories.mistakes(settings.paths)
        lookAtFormerIncarnation()
        lookAtHostKey()
        lookAtWatchdog()
        lookAtPool()
    }

    /// Whether the running daemon has an armed watchdog, which is not fed during a restart.
    private var isArmed: Bool { running?.fencing.isArmed == true && running?.fencing.isUnstoppable != true }

    private func askDaemon() -> StatusReport? {
        try? AdminClient(path: socket, timeout: .seconds(2)).call(StatusCommand())
    }

    // MARK: this host

    private mutating func lookAtPorts() {
        let ports: OwnPorts
        do throws(SystemError) { ports = try OwnPorts() } catch {
            unseen.append("ports and addresses of this host: \(error)")
            return
        }
        mistakes += settings.foreignAddresses(among: ports)
        for (name, mistake) in settings.missingPorts(among: ports) {
            // A member's daemon may restart even if a port has vanished (`NamedPorts`).
            let isKnown = isArmed && running?.networks.contains { $0.interfaces[name] != nil } == true
            if isKnown { unseen.append("\(mistake)") } else { refusals.append(mistake) }
        }
    }

    /// Checks that the incarnation file holds the number under which a new daemon resumes the membership
    /// ([INC-1]).
    private mutating func lookAtFormerIncarnation() {
        let host = settings.host
        guard let boot = BootID(readingFrom: host.bootIDFile) else {
            let problem = "holds no boot id (a UUID); it is needed to distinguish a reboot from a restart"
            refusals.append(
                ConfigMistake(key: "host.boot-id-file", value: "\"\(host.bootIDFile)\"", problem: problem)
            )
            return
        }
        guard isArmed, let current = running?.incarnation else { return }
        if Hexadecimal.text(boot.rawValue) != current.boot {
            let problem = "holds a different boot id than the running daemon uses"
            mistakes.append(
                ConfigMistake(key: "host.boot-id-file", value: "\"\(host.bootIDFile)\"", problem: problem)
            )
        }
        let directory = settings.paths.stateDirectory
        let record = try? IncarnationFile(directory: directory).read()
        guard record?.number.rawValue != current.number else { return }
        let problem =
            "does not hold the record of this host's incarnation \(current.number), which a new daemon needs to resume"
            + " the membership; change it while high availability is off, and move the files too"
        mistakes.append(
            ConfigMistake(key: "paths.state-directory", value: "\"\(directory)\"", problem: problem)
        )
    }

    /// Checks this host's key; a daemon needs a key to start, and the right key to follow changes of the
    /// pool.
    private mutating func lookAtHostKey() {
        guard let own = settings.pool?.host(named: settings.host.name) else { return }
        func mistake(_ problem: String) -> ConfigMistake {
            let path = settings.keyFile
            return ConfigMistake(key: "pool.host-key-file", value: "\"\(path)\"", problem: problem)
        }
        do throws(ConfigError) {
            guard try !settings.hostKeys().publicKeys.contains(own.publicKey) else { return }
            let problem = "is not the key with which \(own.name) joined the pool; restore that key"
            mistakes.append(mistake(problem + ", or run 'holdfast pool join --replace'"))
        } catch {
            refusals += error.mistakes.map { mistake($0.problem) }
        }
    }

    private mutating func lookAtWatchdog() {
        let path = settings.fencing.watchdog
        var problems: [String]
        if isArmed, let armed = running?.fencing.path, !WatchdogHolder.isSameDevice(path, armed) {
            problems = [
                "is not the watchdog that the running daemon has armed, \(armed), which keeps counting;"
                    + " change it while high availability is off ('holdfast pool ha-disable')"
            ]
        } else {
            problems = settings.watchdogObstacles(of: path)
        }
        mistakes += problems.map { ConfigMistake(key: "fencing.watchdog", value: "\"\(path)\"", problem: $0) }
        if problems.isEmpty { seen.append("watchdog \(path)") }
    }

    // MARK: the pool

    private mutating func lookAtPool() {
        let proof: StatefileProof
        do throws(StatefileError) { proof = try StatefileProof(settings, keys: keys) } catch {
            mistakes.append(ConfigMistake(key: "", value: nil, problem: error.description))
            unseen.append("heartbeats of the other hosts: the host table is in the statefile")
            return
        }
        let header = proof.header
        let own: HostIndex
        do throws(ConfigError) {
            let facts = HeaderFacts(header)
            own = try settings.engineSettings(header: facts).own
        } catch {
            refusals += error.mistakes
            return
        }
        seen.append(
            "statefile \(proof.statefile.path) of the hosts \(header.hostList)"
        )
        lookAtPeers(proof.header, own)
        // The running daemon watches the portals. A portal that the file no longer names does not count.
        let down = running?.statefile.paths.filter { $0.state != .active && $0.state != .standby }.map(
            \.name
        )
        if isArmed, let problem = proof.statefile.source.restartObstacle(down: down ?? []) {
            mistakes.append(ConfigMistake(key: "", value: nil, problem: problem))
        }
        if isArmed, let running, !isWritten(proof, own, by: running) {
            let problem =
                "\(proof.statefile.path) is not the statefile that the running daemon writes to,"
                + " \(running.statefile.path); change it while high availability is off, or by"
                + " 'holdfast statefile move'"
            mistakes.append(ConfigMistake(key: "statefile", value: nil, problem: problem))
        }
    }

    /// Whether the running daemon writes its slot there.
    ///
    /// A copy has the same generation and an old slot of this host.
    private func isWritten(_ proof: StatefileProof, _ own: HostIndex, by running: StatusReport) -> Bool {
        let before = proof.slots[own.row]?.sequence
        for _ in 0..<3 {
            let slot = (try? StatefileProof(settings, keys: keys))?.slots[own.row]
            if let slot, Hexadecimal.text(slot.incarnation.nonce.rawValue) == running.incarnation.nonce,
                slot.sequence != before
            {
                return true
            }
            BootClock().sleep(until: BootClock().now() + settings.timing.derived.roundInterval)
        }
        return false
    }

    private mutating func lookAtPeers(_ header: StatefileHeader, _ own: HostIndex) {
        let networks = settings.heartbeat.networks
        let timeout = settings.timing.derived.hearingWait
        let hearing: HeartbeatHearing
        do throws(SystemError) {
            hearing = try HeartbeatHearing(networks, header, own: own, keys: keys, timeout: timeout)
        } catch {
            unseen.append("heartbeats of the other hosts: \(error)")
            return
        }
        // Ask again, to learn what the running daemon heard during the same time.
        if running != nil { running = askDaemon() ?? running }
        let rule = HearingRule(
            networks: networks,
            sources: hearing.sources,
            deaf: Set(hearing.errors.keys),
            running: running,
            timeoutMilliseconds: timeout.inMilliseconds
        )
        // Do not report a second error for an address that is already wrong.
        var reported = Set(mistakes.map(\.key))
        mistakes += rule.mistakes.filter { !reported.contains($0.key) }
        reported = Set(mistakes.map(\.key))
        for (index, network) in networks.enumerated()
        where !reported.contains(network.keys(index).bind) {
            reportHeard(network, hearing.sources[index], hearing.errors[index], timeout)
        }
    }

    private mutating func reportHeard(
        _ network: HeartbeatNetwork,
        _ sources: [String: SocketAddress],
        _ error: SystemError?,
        _ timeout: TimeSpan
    ) {
        if let error { return unseen.append("heartbeats over \(network.name): \(error)") }
        let heard = sources.keys.sorted().joined(separator: ", ")
        if !heard.isEmpty { seen.append("heartbeats over \(network.name) of \(heard)") }
        let silent = network.peers.keys.filter { sources[$0] == nil }.sorted().joined(separator: ", ")
        guard !silent.isEmpty else { return }
        unseen.append(
            "the address of \(silent) on \(network.name): no heartbeat came within \(timeout); does the daemon run"
                + " there?"
        )
    }
}
