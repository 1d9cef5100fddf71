package import LivesetEngine
package import PoolModel

/// A change that somebody asks for.
package enum PoolChangeKind: Codable, Equatable, Sendable {
    case settings(PoolSettings)
    case join(JoinRequest)
    case remove(host: String)
    /// Replaces the pool key, and revokes every token.
    case rotateKey
    /// Gives a host another public key, and rotates the pool key, which the former one could read.
    case rotateHostKey(host: String, publicKey: String)
    case addToken(JoinToken)
    case revokeToken(id: String)

    /// Whether a disabled pool makes this change only while every host runs ([CONF-5]).
    var needsEveryHost: Bool {
        switch self {
        case .settings, .rotateKey, .rotateHostKey: true
        case .join, .remove, .addToken, .revokeToken: false
        }
    }
}

/// A request, and who makes it.
package struct ChangeRequest: Codable, Equatable, Sendable {
    package var request: PoolChangeKind
    /// A random name for this request.
    package var ticket: String
    package var by: String
    /// What the request changes, for the history.
    package var text: String

    package init(_ request: PoolChangeKind, ticket: String, by: String, text: String) {
        (self.request, self.ticket, self.by, self.text) = (request, ticket, by, text)
    }
}

/// Why a change is not made, and what to do.
package struct ChangeRefusal: Error, Equatable, Sendable {
    package let text: String
    /// The cause can end by itself, so the request is worth repeating.
    package let isTemporary: Bool

    package init(_ text: String, isTemporary: Bool = false) {
        self.text = text
        self.isTemporary = isTemporary
    }
}

/// What is known of the hosts when a request is judged.
package struct HostSigns: Sendable {
    /// The hosts that may be alive ([SAFE-1]).
    package var liveset = HostSet()
    /// The hosts whose daemon sends heartbeats or writes its slot.
    package var running = HostSet()
    /// The boot id of each host of the liveset, as a UUID.
    package var boots: [Int: String] = [:]
    /// The feature level that the pool uses.
    package var featureLevel: UInt16 = 1

    package init() {}

    package init(_ status: EngineStatus) {
        (liveset, featureLevel) = (status.unproved, status.view.featureLevel)
        running = status.peers.hosts { ($0.isHeard || $0.isStorageLive) && !$0.phase.isTombstone }
        for host in liveset.union(running) { boots[host.row] = status.peers[host].incarnation.boot.uuid }
    }
}

/// Derives the next pool configuration from a request.
///
/// The caller gives the result its id.
package enum ChangeRule {
    static let historyLimit = 16
    static let tokenLimit = 16

    /// The first step of a change; `newKey` is used by a rotation, and `now` is in seconds since 1970.
    package static func apply(
        _ request: ChangeRequest,
        to former: PoolConfiguration,
        signs: HostSigns,
        newKey: String,
        now: Int64
    ) throws(ChangeRefusal) -> PoolConfiguration {
        var next = former.successor
        switch request.request {
        case .settings(let goal):
            try checkAddresses(goal, of: former.hosts)
            next.approach(goal, former: former.settings)
        case .join(let join): try add(join, to: &next, signs, now)
        case .remove(let name):
            next.work = former.work
            try remove(name, from: &next, signs)
        case .rotateKey: beginRotation(to: newKey, in: &next)
        case .rotateHostKey(let name, let publicKey):
            guard let index = next.hosts.firstIndex(where: { $0.name == name }) else {
                throw ChangeRefusal("\(name) is no longer a host of the pool")
            }
            next.hosts[index].replaceKey(by: publicKey)
            beginRotation(to: newKey, in: &next)
        case .addToken(let token): try add(token, to: &next, now)
        case .revokeToken(let id):
            guard let index = next.tokens.firstIndex(where: { $0.id == id }) else {
                throw ChangeRefusal("there is no token \(id); 'holdfast pool tokens' lists them")
            }
            next.tokens[index].isRevoked = true
        }
        let entry = ChangeEntry(
            epoch: next.epoch,
            ticket: request.ticket,
            text: request.text,
            by: request.by,
            at: now
        )
        next.history = (next.history + [entry]).suffix(historyLimit)
        return next
    }

    /// The first step already has the new key, so no token of the former one may open it ([CONF-4]).
    private static func beginRotation(to newKey: String, in next: inout PoolConfiguration) {
        (next.keys.other, next.work) = (newKey, .signWithNewKey)
        // Revoke an expired token too: it is still open for a host whose clock is slow.
        for index in next.tokens.indices where next.tokens[index].state(at: .min) == .open {
            next.tokens[index].isRevoked = true
        }
    }

    private static func checkAddresses(_ settings: PoolSettings, of hosts: [PoolHost]) throws(ChangeRefusal) {
        let names = Set(hosts.map(\.name))
        for network in settings.networks {
            if let name = names.subtracting(network.addresses.keys).min() {
                throw ChangeRefusal(
                    "the network \(network.name) has no address for \(name); every host needs one"
                )
            }
            if let name = Set(network.addresses.keys).subtracting(names).min() {
                throw ChangeRefusal(
                    "the network \(network.name) has an address for \(name), which is not a host of the pool; a"
                        + " host is added with 'holdfast pool join'"
                )
            }
        }
    }

    private static func add(_ token: JoinToken, to next: inout PoolConfiguration, _ now: Int64)
        throws(ChangeRefusal)
    {
        if next.tokens.count >= tokenLimit {
            guard let closed = next.tokens.firstIndex(where: { $0.state(at: now) != .open }) else {
                throw ChangeRefusal(
                    "\(tokenLimit) tokens are open; revoke one with 'holdfast pool tokens revoke' first"
                )
            }
            next.tokens.remove(at: closed)
        }
        next.tokens.append(token)
    }

    private static func remove(
        _ name: String,
        from next: inout PoolConfiguration,
        _ signs: HostSigns
    ) throws(ChangeRefusal) {
        guard let host = next.host(named: name) else {
            let names = next.hosts.map(\.name).joined(separator: ", ")
            throw ChangeRefusal("there is no host '\(name)' in the pool, which has: \(names)")
        }
        guard !signs.liveset.contains(HostIndex(host.row)) else {
            throw ChangeRefusal(
                "\(name) has neither left nor been certified dead, so it may still run VMs; see 'holdfast why \(name)'."
                    + " If high availability is off, switch it off and run 'holdfast host confirm-dead \(name)'"
            )
        }
        next.hosts.removeAll { $0.name == name }
        func without(_ settings: PoolSettings) -> PoolSettings {
            var settings = settings
            for index in settings.networks.indices { settings.networks[index].addresses[name] = nil }
            return settings
        }
        next.settings = without(next.settings)
        if case .settings(let goal, let former) = next.work {
            next.work = .settings(goal: without(goal), former: former.map(without))
        }
    }

    private static func add(
        _ join: JoinRequest,
        to next: inout PoolConfiguration,
        _ signs: HostSigns,
        _ now: Int64
    ) throws(ChangeRefusal) {
        guard join.featureLevel ?? 1 >= signs.featureLevel else {
            throw ChangeRefusal("this host's version of Holdfast is too old for the pool; upgrade it first")
        }
        guard next.recovery?.isOpen != true else {
            throw ChangeRefusal("the pool is being recovered; join when high availability is on again")
        }
        try useToken(of: join, in: &next, now)
        var host = join.host
        if let row = try replacedRow(of: join, in: next, signs) {
            host.row = row
            next.hosts.removeAll { $0.row == row }
        } else if next.rowsUsed < next.hostCapacity {
            // A row that was never used has no earlier incarnation to wait for ([INC-2]).
            host.row = next.rowsUsed
            next.rowsUsed += 1
        } else if let row = next.vacant.first {
            host.row = row.row
        } else {
            throw ChangeRefusal(
                "the statefile has room for \(next.hostCapacity) hosts, and the pool has as many;"
                    + " remove one with"
                    + " 'holdfast pool remove'"
            )
        }
        for other in next.hosts { try checkNoClone(join, of: other, signs) }
        for (index, network) in next.settings.networks.enumerated() {
            guard let address = join.addresses[network.name] else {
                throw ChangeRefusal("\(host.name) has no address on the network \(network.name); join again")
            }
            if let owner = network.addresses.first(where: { $0.value == address && $0.key != host.name }) {
                throw ChangeRefusal("\(address) is the address of \(owner.key); give \(host.name) its own")
            }
            next.settings.networks[index].addresses[host.name] = address
        }
        next.hosts = (next.hosts + [host]).sorted { $0.row < $1.row }
    }

    private static func useToken(
        of join: JoinRequest,
        in next: inout PoolConfiguration,
        _ now: Int64
    ) throws(ChangeRefusal) {
        guard let index = next.tokens.firstIndex(where: { $0.publicKey == join.token }) else {
            throw ChangeRefusal("the pool does not know this token; 'holdfast pool tokens new' makes one")
        }
        let token = next.tokens[index]
        if let obstacle = token.state(at: now).obstacle { throw ChangeRefusal(obstacle) }
        // A host that is still in the pool gets the more helpful refusal of its name or its machine-id.
        if let use = token.usedOn.firstIndex(of: join.host.machine), join.host.machine != 0,
            join.replaces || !next.hosts.contains(where: { $0.machine == join.host.machine })
        {
            throw ChangeRefusal(
                "this machine has used the token before, as \(token.usedBy[use]); make a new one with"
                    + " 'holdfast pool tokens new' on a host of the pool"
            )
        }
        next.tokens[index].usedBy.append(join.host.name)
        next.tokens[index].usedOn.append(join.host.machine)
    }

    private static func replacedRow(
        of join: JoinRequest,
        in configuration: PoolConfiguration,
        _ signs: HostSigns
    ) throws(ChangeRefusal) -> Int? {
        let name = join.host.name
        guard let former = configuration.host(named: name) else {
            guard join.replaces else { return nil }
            throw ChangeRefusal(
                "the pool has no host '\(name)' to replace; check --name, or leave --replace out"
            )
        }
        guard join.replaces else {
            throw ChangeRefusal(
                "the name '\(name)' is taken; choose another with --name, or pass --replace if that host is gone"
                    + " for good and this one takes its place"
            )
        }
        guard !signs.liveset.union(signs.running).contains(HostIndex(former.row)) else {
            throw ChangeRefusal(
                "the present \(name) still runs, or is not certified dead yet; switch it off, and try again when"
                    + " 'holdfast status' shows it as dead"
            )
        }
        return former.row
    }

    private static func checkNoClone(
        _ join: JoinRequest,
        of other: PoolHost,
        _ signs: HostSigns
    ) throws(ChangeRefusal) {
        if other.machine == join.host.machine, other.machine != 0 {
            throw ChangeRefusal(
                "this host has the machine-id of \(other.name), so one is a clone of the other; remove"
                    + " /etc/machine-id, run 'systemd-machine-id-setup' and reboot"
            )
        }
        if signs.boots[other.row] == join.boot {
            throw ChangeRefusal(
                "this host has the boot id of \(other.name): they share a kernel, or this one was cloned while it"
                    + " ran; reboot a clone first"
            )
        }
        if other.publicKey == join.host.publicKey || other.identity == join.host.identity {
            throw ChangeRefusal(
                "this host has the host key of \(other.name); remove its host.key and join again"
            )
        }
    }
}
