import ByteFormat
import ClusterStack
import Config
import Dom0
import LinuxPlatform
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout

/// Does the scripts' work on the statefile while no daemon runs.
struct StackTool {
    let settings: DaemonSettings
    let xapi: XAPISettings
    let keys: LiveKeys
    let boot: BootID

    static func run(_ task: StackTask, configuration: String) -> StackReply {
        do {
            guard let lock = try? StackSession.lock("tool") else {
                return StackReply(
                    .systemError,
                    "another script holds \(StackSession.directory)/tool.lock; try again"
                )
            }
            defer { lock.unlock() }
            guard !StackSession.isRunning else {
                return StackReply(
                    .daemonPresent,
                    "the daemon is running; nothing was changed; disarm and stop it first"
                )
            }
            // A host leaves with the settings that it joined with, whatever was edited since.
            let hasJoined = task == .exclude && SmallFile.exists(StackSession.configuration)
            let tool = try StackTool(hasJoined ? StackSession.configuration : configuration)
            switch task {
            case .format: try tool.format()
            case .prepare: try tool.prepare()
            case .exclude: return try tool.leave()
            case .clear: try SmallFile.remove(tool.settings.paths.stateDirectory + "/returns")
            case .checkDisabled: try tool.checkDisabled()
            }
            return StackReply(.success)
        } catch let reply as StackReply {
            return reply
        } catch let error as ConfigError {
            return StackReply(.invalidConfiguration, "\(error)")
        } catch let error as StatefileError {
            switch error {
            case .header, .geometry: return StackReply(.invalidStatefile, "\(error)")
            default: return StackReply(.cannotAccessStatefile, "\(error)")
            }
        } catch { return StackReply(.systemError, "\(error)") }
    }

    private init(_ file: String) throws {
        do throws(SystemError) { _ = try SmallFile.read(file) } catch {
            throw StackReply(.cannotReadConfiguration, "\(error); 'xe pool-ha-enable' writes this file")
        }
        settings = try DaemonSettings(contentsOf: file)
        guard let xapi = settings.xapi else {
            throw StackReply(
                .invalidConfiguration,
                "\(file) has no element <xhad-config>; name XAPI's xhad.conf"
            )
        }
        try Directory.make(settings.paths.stateDirectory)
        try Directory.make(settings.paths.runDirectory)
        if xapi.derivesKey {
            try StackTool.deriveKey(for: xapi.generation, in: settings.paths.stateDirectory)
        }
        let keys = LiveKeys(try settings.keys())
        guard let boot = BootID(readingFrom: settings.host.bootIDFile) else {
            throw StackReply(.systemError, "\(settings.host.bootIDFile) holds no boot id; is /proc mounted?")
        }
        self.xapi = xapi
        self.keys = keys
        self.boot = boot
    }

    /// Derives the key from the pool secret, with the generation as salt (HKDF-Extract, RFC 5869).
    private static func deriveKey(for generation: PoolGeneration, in directory: String) throws {
        guard let secret = SmallFile.firstLine(of: Dom0.poolSecret), secret.count >= 16,
            let salt = PoolKey(Array(generation.uuid.filter { $0 != "-" }.utf8))
        else {
            throw StackReply(
                .cannotReadConfiguration,
                "\(Dom0.poolSecret) holds no pool secret; restore it, or set pool.key-file in \(Dom0.extrasName)"
            )
        }
        var authenticator = HMACAuthenticator(current: salt)
        let message = Array(secret.utf8)
        let code = authenticator.code(of: message.span)
        let digits = HexDigits.text((0..<MessageCode.byteCount).map { code[$0] })
        guard SmallFile.firstLine(of: directory + "/pool.key") != digits else { return }
        try WholeFile.write([Array((digits + "\n").utf8)], as: "pool.key", in: directory)
    }

    /// Formats the statefile over any older content, because XAPI created the device for this purpose.
    private func format() throws {
        if let look = try? read().look, look.newest.state == .active {
            throw StackReply(
                .invalidPoolState,
                "the statefile shows that HA is still enabled for this pool; nothing was changed;"
                    + " run 'xe pool-ha-disable'"
            )
        }
        var plan = StatefilePlan(hostNames: xapi.hosts, timing: settings.timing.choice)
        plan.majorityLease = settings.timing.majorityLease
        plan.generation = xapi.generation
        plan.mayDestroyContent = true
        var device = try settings.statefile.source.device(for: StatefileUse(.readWrite, .tool))
        var authenticator = HMACAuthenticator(following: keys)
        _ = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
    }

    func read() throws -> (header: StatefileHeader, look: StatefileSnapshot) {
        var device = try settings.statefile.source.device(for: StatefileUse(.read, .tool))
        _ = try device.open(until: ToolTimeouts.deadline)
        if case .ready(let found) = try device.recognise(until: ToolTimeouts.deadline),
            found.generation != xapi.generation
        {
            throw StackReply(
                .otherGeneration,
                "the statefile has generation \(found.generation.uuid), but xhad.conf has \(xapi.generation.uuid);"
                    + " this host does not join; disable and enable HA"
            )
        }
        var authenticator = HMACAuthenticator(following: keys)
        let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        return (header, try StatefileSnapshot.read(&device, header, authenticator: &authenticator))
    }

    /// Checks that the pool is disabled.
    ///
    /// Code 14 (`daemonAbsent`) tells the script that it must join first, because disabling takes a view.
    private func checkDisabled() throws {
        let view = try read().look.newest
        guard view.state == .disabled || view.epoch == .zero else {
            throw StackReply(.daemonAbsent, "HA is still on; this host must join the pool to disable HA")
        }
    }

    /// Checks what can be checked without the daemon, and opens a session.
    private func prepare() throws {
        guard (try? UnixStream.connect(to: StackSession.socket)) == nil else {
            throw StackReply(
                .cannotAccessStatefile,
                "the former daemon still hangs in I/O on its statefile; repair that SR, or reboot this host"
            )
        }
        let (header, look) = try read()
        guard look.newest.state != .disabled else {
            try ProtectionMark.clear()
            throw StackReply.poolDisabled
        }
        // Joining frees the lock of this host's former incarnation. Only a starting XAPI asks for the lock
        // again.
        if let master = look.newest.master, master == header.host(named: settings.host.name),
            !Dom0.isCalledByXAPI
        {
            throw StackReply(
                .invalidHostState,
                "this host holds the master lock, so only XAPI may start its daemon; otherwise another host could"
                    + " become a second coordinator; nothing was changed; see 'Emergency disable' in xcp-ng.md"
            )
        }
        _ = try settings.engineSettings(header: HeaderFacts(header))
        if let mistake = settings.foreignAddresses(among: try OwnPorts()).first {
            throw StackReply(.systemError, "\(mistake); at boot, XAPI tries again after 10 s")
        }
        if let obstacle = settings.watchdogObstacles(of: settings.fencing.watchdog).first {
            throw StackReply(
                .watchdogError,
                "the watchdog \(settings.fencing.watchdog): \(obstacle); try 'modprobe xen_wdt'"
            )
        }
        let peers = settings.heartbeat.networks.flatMap(\.peers.values).map(\.address.description).sorted()
        if let error = Dom0.openFirewall(port: settings.heartbeat.port, for: peers) {
            throw StackReply(
                .systemError,
                "UDP port \(settings.heartbeat.port) cannot be opened in firewalld (\(error)); this host does not"
                    + " join; see 'journalctl -u firewalld'"
            )
        }
        // Give up a number that is still held. The pool has removed the disarmed host, so a daemon that
        // resumed the number would fence the host.
        if settings.holdsNumber { try exclude(whileXAPIActs: false) }
        for (name, path) in [
            ("xhad.conf", settings.file), (Dom0.extrasName, Dom0.extras(beside: settings.file)),
        ] {
            try WholeFile.write(
                [SmallFile.exists(path) ? SmallFile.read(path) : []],
                as: name,
                in: StackSession.directory
            )
        }
        // While HA is being enabled, XAPI can start a VM here at any time. At boot it waits for this script.
        try StackSession.open(withGuests: look.newest.state != .active || Dom0.signOfGuests() != nil)
    }
}
