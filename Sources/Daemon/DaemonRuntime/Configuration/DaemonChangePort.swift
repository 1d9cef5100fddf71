import Config
import Control
import DaemonAPI
import Glibc
import Health
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolChange
import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// Connects a `ChangeLoop` to the engine, the statefile and this host; it lives on the loop's thread.
final class DaemonChangePort: ChangePort {
    private let store: ConfigurationService
    private let shared: DaemonSharedState
    private let parts: RunningParts
    private let log: DaemonLog
    private var hostKeys: HostKeys
    private let row: Int
    /// Open while the loop has work.
    private var directory: PoolDirectory?
    /// The open tokens and the absent hosts for which `closeAbsentCopies` has done its work.
    private var closed: (tokens: [JoinToken], rows: HostSet)?
    /// The result of each examination, and when a pending one fails.
    private var examinations: [UInt32: (result: Examination, until: MonotonicInstant)] = [:]

    /// How long a host waits for answers over new heartbeat paths.
    private static let pathProbeLimit = TimeSpan.seconds(8)

    private init(
        _ store: ConfigurationService,
        _ shared: DaemonSharedState,
        _ parts: RunningParts,
        _ log: DaemonLog,
        _ hostKeys: HostKeys,
        row: Int
    ) {
        self.store = store
        self.shared = shared
        self.parts = parts
        self.log = log
        self.hostKeys = hostKeys
        self.row = row
    }

    /// Starts the loop's thread, which lives as long as the process.
    static func start(
        _ shared: DaemonSharedState,
        _ parts: RunningParts,
        log: DaemonLog,
        hostKeys: HostKeys,
        own: HostIndex
    ) throws(SystemError) {
        guard let store = parts.configuration else { return }
        let first = store.state.withLock { $0.applied }
        _ = try PlatformThread.start(name: "hf-config", stackByteCount: 2 << 20) {
            let port = DaemonChangePort(store, shared, parts, log, hostKeys, row: own.row)
            let loop = ChangeLoop(first, own: own, port: port)
            while true { _ = store.waker.wait(until: port.turn(loop)) }
        }
    }

    private func turn(_ loop: ChangeLoop) -> MonotonicInstant {
        let now = BootClock().now()
        let taken = store.state.withLock { $0.inbox }
        hostKeys = (try? shared.hostKeys()) ?? hostKeys
        for command in taken { loop.submit(command.request, basis: command.basis, now: now) }
        var next = loop.turn(now: now)
        if !closeAbsentCopies(of: loop.current) { next = min(next, now + .seconds(1)) }
        let (open, refusals) = (loop.openTickets, loop.refusals)
        store.state.withLock { state in
            state.inbox.removeFirst(taken.count)
            state.openTickets = open
            state.refusals = Dictionary(refusals.map { ($0.ticket, $0.text) }) { $1 }
            state.temporaryRefusals = refusals.filter(\.isTemporary).map(\.ticket)
        }
        let warnings = loop.error.map { [Condition(.poolConfiguration, ["error": $0])] }
        _ = shared.replacePassing(warnings ?? [], of: .configuration)
        if next > now + .seconds(5) { directory = nil }
        return min(next, now + .seconds(3600))
    }

    func status() -> EngineStatus? { parts.engine.status.read() }
    func request(_ request: OperatorRequest) -> Bool { parts.engineClient.request(request) }
    var wallSeconds: Int64 { WallClock.secondsSince1970 }
    func newID() -> UInt32 { UInt32.random(in: 1 ... .max) }
    func newKey() -> String { HexDigits.text(HexDigits.randomKey()) }
    func log(_ text: String) { log.write(.configuration, .notice, text, ["REASON": "pool-configuration"]) }

    // MARK: The statefile

    private func opened() throws(ChangeRefusal) -> PoolDirectory {
        let open: PoolDirectory
        if let directory {
            open = directory
        } else {
            open = try PoolDirectory(shared.settings.statefile.source, .readWrite, keys: store.keys)
        }
        guard open.header.generation == parts.header.generation else {
            throw ChangeRefusal("the statefile was formatted again")
        }
        directory = open
        return open
    }

    /// Lets the leader close the copies that their own hosts do not rewrite; false if it must try again.
    ///
    /// Otherwise a token that is no longer open would still find the pool key there ([CONF-9]).
    private func closeAbsentCopies(of pool: PoolConfiguration) -> Bool {
        guard let status = status(), ChangeStanding(status, pool)?.leader == status.own else { return true }
        // Without the statefile, every host looks absent.
        guard status.isStorageLive else { return false }
        let present = status.peers.hosts { $0.isStorageLive && !$0.phase.isTombstone }.subtracting(
            pool.vacant
        )
        let absent = HostSet(first: pool.rowsUsed).subtracting(present).without(status.own)
        let tokens = pool.openTokens(at: wallSeconds)
        guard closed?.tokens != tokens || closed?.rows != absent else { return true }
        for host in absent where (try? opened().closeCopy(of: host.row, except: tokens)) == nil {
            return false
        }
        closed = (tokens, absent)
        return true
    }

    // Errors are ignored here: the rounds report a failing statefile, and the loop tries again.
    func readNotes(rowCount: Int) -> [Int: FoundNote]? {
        try? opened().notes(rowCount: rowCount).mapValues { found in
            var found = found
            if !found.note.isSigned { found.note.join = nil }
            return found
        }
    }

    func write(_ note: ChangeNote) { try? opened().write(note, row: row) }
    func recordsUnderOtherKeys() -> [String]? { try? opened().recordsUnderOtherKeys(store.keys) }

    func publish(_ configuration: PoolConfiguration, isDecided: Bool) throws(ChangeRefusal) {
        try opened().publish(configuration, row: row, isDecided: isDecided, signer: hostKeys)
    }

    func fetch(row: Int, isDecided: Bool) -> Fetched {
        guard let directory = try? opened() else { return .nothing }
        let (trusted, known) = (
            store.state.withLock { $0.applied.hosts.map(\.publicKey) }, directory.untrustedRows
        )
        let fetched = directory.fetch(
            row: row,
            isDecided: isDecided,
            with: hostKeys.all,
            signedBy: trusted.contains
        )
        if directory.untrustedRows.count > known.count {
            log.write(
                .configuration,
                .error,
                "the pool configuration in row \(row) of the statefile is ignored, because no host of the pool has"
                    + " signed it; find out who else can write to the statefile",
                ["REASON": "untrusted-configuration"]
            )
        }
        return fetched
    }

    func knock() {
        // Probe each network separately, so that a network without its address does not stop the others.
        for endpoint in store.endpoints.value {
            try? PathProbe([endpoint.onFreePort], keys: store.keys).step()
        }
    }

    func consumeKnock() -> Bool { store.hasKnock.exchange(false, ordering: .acquiringAndReleasing) }

    // MARK: This host

    func examine(_ configuration: PoolConfiguration, members: [String]) -> Examination {
        let (id, now) = (configuration.id, BootClock().now())
        if examinations[id] == nil {
            examinations[id] = (.pending, now + DaemonChangePort.pathProbeLimit)
            do throws(ChangeRefusal) { try beginExamination(configuration, members) } catch {
                examinations[id]?.result = .unfit(error)
            }
        }
        let pathProbe = store.state.withLock { $0.pathProbes[id] }
        // The probe keeps answering after this host has its result, because the others may still need it.
        pathProbe?.step()
        guard let (result, until) = examinations[id], result == .pending else {
            return examinations[id]?.result ?? .pending
        }
        let obstacle = pathProbe?.obstacle(names: configuration.names)
        if obstacle == nil || now > until {
            examinations[id]?.result = obstacle.map { .unfit(ChangeRefusal($0)) } ?? .fit
        }
        return examinations[id]?.result ?? .pending
    }

    private func beginExamination(_ configuration: PoolConfiguration, _ members: [String])
        throws(ChangeRefusal)
    {
        let next = try store.settings(with: configuration)
        // The first step of a change is refused if its last step would be.
        var last = configuration
        if case .settings(let goal, _) = configuration.work { last.settings = goal }
        let (present, final) = (shared.settings, try store.settings(with: last))
        let known = present.heartbeat.networks.map(\.bind)
        var mistakes = ((try? OwnPorts()).map(final.foreignAddresses) ?? []).filter { mistake in
            !known.contains { mistake.value == "\"\($0.address)\"" }
        }.map { "\($0.value ?? "") \($0.problem)" }
        if final.timing != present.timing || final.fencing != present.fencing {
            mistakes += final.watchdogObstacles(of: present.fencing.watchdog)
        }
        if final.fencing.watchdog != present.fencing.watchdog {
            mistakes.append("an armed host cannot change its watchdog; set fencing.watchdog in its own file")
        }
        if final.fencing.agents != present.fencing.agents {
            mistakes += FenceAgent.obstacles(to: final.fencing.agents, directory: present.agentDirectory)
        }
        // Refuse a new host that a fence agent already names. The agent may belong to a former machine, and
        // would then say that the new machine is off.
        for host in configuration.hosts
        where present.pool?.contains(host) == false
            && final.fencing.agents.contains(where: { $0.host == host.name })
        {
            mistakes.append(
                "a fence agent names \(host.name), and may belong to a former machine; remove that"
                    + " [[fencing.agent]], join, and then add the agent of the new machine"
            )
        }
        guard mistakes.isEmpty else { throw ChangeRefusal(mistakes.joined(separator: "; ")) }
        let restarts = present.needsRestart(for: final) || last.settings.other != present.pool?.settings.other
        // Refuse only a new change. A change that is under way goes on, and its restarts wait.
        if restarts, present.pool?.work == nil, let obstacle = shared.facts().restartObstacle {
            throw ChangeRefusal(obstacle, isTemporary: true)
        }
        let paths = newPaths(next.endpoints(configuration.names.map { members.contains($0) ? $0 : "" }))
        do throws(SystemError) {
            try present.configurations.keep(configuration)
            let pathProbe = paths.isEmpty ? nil : try PathProbe(paths, keys: store.keys)
            store.state.withLock { $0.pathProbes[configuration.id] = pathProbe }
        } catch {
            throw ChangeRefusal("\(error)")
        }
    }

    /// The networks on which an address changes, or all networks if one is dropped.
    ///
    /// Where the daemon already has the socket, the result uses a free port.
    private func newPaths(_ next: [NetworkEndpoint]) -> [NetworkEndpoint] {
        let present = store.endpoints.value
        return next.compactMap { network in
            guard let former = present.first(where: { $0.bind == network.bind }) else { return network }
            let isSame = network.peers.allSatisfy { former.peers[$0.key] == $0.value }
            return isSame && next.count >= present.count ? nil : network.onFreePort
        }
    }

    func endExaminations(except ids: Set<UInt32>) {
        examinations = examinations.filter { ids.contains($0.key) }
        store.state.withLock { $0.pathProbes = $0.pathProbes.filter { ids.contains($0.key) } }
    }

    func stored(_ id: UInt32) -> PoolConfiguration? {
        let applied = store.state.withLock { $0.applied }
        return applied.id == id ? applied : shared.settings.configurations.proposal(id)
    }

    func apply(_ configuration: PoolConfiguration) throws(ChangeRefusal) -> Bool {
        try store.apply(configuration)
    }
    var isPortalDown: Bool { shared.facts().restartObstacle != nil }

    func restart() { store.state.withLock { $0.wantsRestart = true } }

    func retire() {
        log("this host is no longer in the pool: it forgets the pool's keys, and the daemon stops")
        // Drop the configuration, so that the manager stops too; another host may get this row.
        try? shared.settings.configurations.retire()
        kill(getpid(), SIGTERM)
        BootClock().sleep(until: BootClock().now() + .seconds(10))
    }
}
