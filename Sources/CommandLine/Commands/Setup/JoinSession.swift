import Config
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile

/// A new host's dealings with its pool, on the statefile.
final class JoinSession {
    /// The newest configuration that this host could read.
    private(set) var pool: PoolConfiguration
    private let directory: PoolDirectory
    private let token: SealingKey
    private let hostKey: SealingKey
    private var members = HostSet()
    /// Whether high availability was on when the request was checked.
    private(set) var isArmed = true

    /// Reads the configuration; the host key opens it if an interrupted command has added this host already.
    ///
    /// At first it trusts only the host that has made the token, whose key has the fingerprint `maker`.
    init(_ source: StatefileSource, token: SealingKey, maker: String, hostKey: SealingKey)
        throws(ChangeRefusal)
    {
        directory = try PoolDirectory(source, .readWrite, keys: nil)
        self.token = token
        self.hostKey = hostKey
        let first = try JoinSession.newest(in: directory, after: 0, token, hostKey) {
            SealingKey.fingerprint(of: HexDigits.bytes($0) ?? []) == maker
        }
        guard let first else {
            throw ChangeRefusal(
                "the token is wrong, or the statefile holds no pool configuration from the host that made it; check"
                    + " the token, start holdfastd on that host, or make a token on another host"
            )
        }
        pool = first
        try catchUp()
    }

    /// Takes a newer configuration that a host of the present configuration has signed.
    private func catchUp() throws(ChangeRefusal) {
        let trusted = pool.hosts.map(\.publicKey)
        pool =
            try JoinSession.newest(
                in: directory,
                after: pool.epoch,
                token,
                hostKey,
                signedBy: trusted.contains
            ) ?? pool
    }

    private static func newest(
        in directory: PoolDirectory,
        after epoch: Int,
        _ token: SealingKey,
        _ hostKey: SealingKey,
        signedBy isTrusted: (String) -> Bool
    ) throws(ChangeRefusal) -> PoolConfiguration? {
        switch try directory.newest(after: epoch, with: [hostKey, token], signedBy: isTrusted) {
        case .nothing: return nil
        case .found(let found):
            guard let keys = KeySet(found.keys) else {
                throw ChangeRefusal("the pool configuration holds no valid key")
            }
            directory.use(keys)
            return found
        case .excluded:
            throw ChangeRefusal(
                directory.closedToken?.obstacle
                    ?? "the token is wrong, or belongs to another pool; 'holdfast pool tokens new' there makes one"
            )
        }
    }

    var tokenKey: String { HexDigits.text(token.publicKey) }

    /// The pool's host that has this host's key; nil until this host is added.
    var ownEntry: PoolHost? { pool.hosts.first { $0.publicKey == HexDigits.text(hostKey.publicKey) } }

    /// The configuration that the request would lead to, by the rules that the master applies again.
    func preview(_ request: ChangeRequest) throws(ChangeRefusal) -> PoolConfiguration {
        let look = try directory.look()
        isArmed = look.newest.state != .disabled
        var signs = HostSigns()
        signs.featureLevel = look.newest.featureLevel
        // In a disabled pool this host cannot tell who is dead, so all hosts but a replaced one must answer.
        let all = HostSet(first: pool.hostCapacity).subtracting(pool.vacant)
        (members, signs.liveset) = isArmed ? (look.newest.members, look.newest.members) : (all, HostSet())
        for member in members { signs.boots[member.row] = look.slots[member.row]?.incarnation.boot.uuid }
        return try ChangeRule.apply(
            request,
            to: pool,
            signs: signs,
            newKey: "",
            now: WallClock.secondsSince1970
        )
    }

    /// Checks that every member answers this host's heartbeat addresses.
    func tryPaths(_ settings: DaemonSettings) throws(ChangeRefusal) {
        guard let keys = KeySet(pool.keys) else { return }
        let names = pool.names.enumerated().map { members.contains(HostIndex($0)) ? $1 : "" }
        let pathProbe: PathProbe
        do throws(SystemError) {
            pathProbe = try PathProbe(settings.endpoints(names), keys: LiveValue(keys))
        } catch {
            throw ChangeRefusal("\(error); if holdfastd runs here, stop it first")
        }
        let clock = BootClock()
        let deadline = clock.now() + .seconds(5)
        while let obstacle = pathProbe.obstacle(names: names) {
            guard clock.now() < deadline else {
                throw ChangeRefusal(obstacle + "." + Firewall.adviceForPeers(settings))
            }
            pathProbe.step()
            clock.sleep(until: clock.now() + .milliseconds(20))
        }
    }

    /// Repeats the request in a vacant row until the pool has added this host or refused it.
    func ask(_ request: ChangeRequest) throws(ChangeRefusal) {
        let clock = BootClock()
        let deadline = clock.now() + ChangeLoop.queueLimit + ChangeLoop.answerLimit
        var note = ChangeNote()
        note.join = request
        note.sign(with: token)
        var failure = ""
        while clock.now() < deadline {
            note.beat += 1
            do throws(ChangeRefusal) { try repeatRequest(note) } catch { failure = " (\(error.text))" }
            clock.sleep(until: clock.now() + .milliseconds(100))
            guard let notes = try? directory.notes() else { continue }
            if let refusal = notes.values.lazy.filter(\.isAuthentic).compactMap({
                $0.note.refusals[request.ticket]
            }).first {
                throw ChangeRefusal(refusal)
            }
            guard notes.values.contains(where: { $0.note.epoch > pool.epoch }) else { continue }
            try catchUp()
            if ownEntry != nil { return }
        }
        throw ChangeRefusal(
            "the pool's master did not answer\(failure); look at 'holdfast status' there, and run this again"
        )
    }

    private func repeatRequest(_ note: ChangeNote) throws(ChangeRefusal) {
        // Hosts that join at the same time mostly use different rows, and otherwise take turns.
        let rows = pool.joinRows(for: note.join)
        guard !rows.isEmpty, let keys = KeySet(pool.keys) else { return }
        try directory.write(note, row: rows[Int(hostKey.publicKey[0]) % rows.count])
        for network in pool.settings.networks {
            guard case .join(let join) = note.join?.request, let own = join.addresses[network.name],
                let bind = SocketAddress(own, defaultPort: 0)
            else { continue }
            var peers: [HostIndex: SocketAddress] = [:]
            for host in pool.hosts where host.name != join.host.name {
                peers[HostIndex(host.row)] = network.addresses[host.name].flatMap {
                    SocketAddress($0, defaultPort: pool.settings.port)
                }
            }
            let endpoint = NetworkEndpoint(name: network.name, bind: bind, peers: peers)
            try? PathProbe([endpoint], keys: LiveValue(keys)).step()
        }
    }
}
