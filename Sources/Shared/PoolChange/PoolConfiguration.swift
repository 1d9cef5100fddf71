package import PoolModel

/// One state of everything that the hosts of a pool share: settings, hosts, keys and join tokens.
///
/// It never changes. A change makes a new one, and a view puts that in force ([CONF-1]). It holds secrets.
package struct PoolConfiguration: Codable, Hashable, Sendable {
    /// The random number by which views and slots name it; never 0.
    package var id: UInt32
    /// The id of the configuration that it replaces; 0 for the first.
    package var parent: UInt32 = 0
    /// The id of the first configuration, by which hosts tell their pool from another.
    package let origin: UInt32
    /// The configuration epoch: 1 for the first, and one more with each change.
    package var epoch = 1
    /// What the operator sets.
    package var settings: PoolSettings
    /// The largest certainly-dead time D that any host may have, in nanoseconds.
    package var largestDNanoseconds: Int64
    /// The largest majority lease Tm that any host may have during a change of it; otherwise nil.
    var changingMajorityLeaseNanoseconds: Int64?
    /// How many rows the statefile has.
    package var hostCapacity: Int
    /// How many rows hosts have had so far; they are the first ones.
    package var rowsUsed = 1
    package var hosts: [PoolHost]
    package var keys: PoolSecrets
    package var tokens: [JoinToken] = []
    /// What is left to do of a change that takes several steps.
    package var work: PoolWork?
    /// The newest changes, oldest first.
    package var history: [ChangeEntry] = []
    /// Nil if the pool was never recovered.
    package var recovery: PoolRecovery?

    /// The first configuration of a pool.
    package init(id: UInt32, settings: PoolSettings, hostCapacity: Int, founder: PoolHost, key: String) {
        (self.id, self.settings, self.hostCapacity, hosts) = (id, settings, hostCapacity, [founder])
        largestDNanoseconds = settings.times.certainlyDead.nanoseconds
        (keys, origin) = (PoolSecrets(current: key), id)
    }

    package var largestD: TimeSpan { TimeSpan(nanoseconds: largestDNanoseconds) }

    /// The largest majority lease Tm that any host may have.
    package var largestMajorityLease: TimeSpan {
        max(settings.majorityLease, TimeSpan(nanoseconds: changingMajorityLeaseNanoseconds ?? 0))
    }

    /// The rows that no host has, and those that an open recovery goes on without.
    package var vacant: HostSet {
        let off = recovery?.isOpen == true ? recovery?.off ?? [] : []
        return hosts.filter { !off.contains($0.row) }.reduce(HostSet(first: hostCapacity)) {
            $0.without(HostIndex($1.row))
        }
    }

    /// The names by row, up to the last row that was ever used; a vacant row has an empty name.
    package var names: [String] {
        hosts.reduce(into: Array(repeating: "", count: rowsUsed)) { names, host in
            if names.indices.contains(host.row) { names[host.row] = host.name }
        }
    }

    /// The vacant rows in which hosts may leave a request to join.
    package var joinRows: [Int] { vacant.prefix(4).map(\.row) }

    /// The rows in which this request may be left; in a full pool, that is the row of the host to replace.
    package func joinRows(for request: ChangeRequest?) -> [Int] {
        guard case .join(let join) = request?.request, joinRows.isEmpty else { return joinRows }
        return host(named: join.host.name).map { [$0.row] } ?? []
    }

    /// The tokens that can be used at `now`, in seconds since 1970.
    package func openTokens(at now: Int64) -> [JoinToken] { tokens.filter { $0.state(at: now) == .open } }

    package func host(named name: String) -> PoolHost? { hosts.first { $0.name == name } }

    /// Whether this machine is a host of the pool, under any of its keys.
    package func contains(_ host: PoolHost) -> Bool { hosts.contains { $0.identity == host.identity } }

    /// The names of these rows, for messages.
    package func list(_ rows: some Sequence<HostIndex>) -> String {
        rows.map { row in hosts.first { $0.row == row.row }?.name ?? "\(row)" }.joined(separator: ", ")
    }

    /// Whether the rows are in range; if they are not, no other part of the configuration may be used.
    package var isWellFormed: Bool {
        (1...HostIndex.limit).contains(hostCapacity) && (1...hostCapacity).contains(rowsUsed) && id != 0
            && hosts.allSatisfy { (0..<rowsUsed).contains($0.row) } && largestDNanoseconds > 0
            && Set(hosts.map(\.row)).count == hosts.count && (1...Int(Int32.max)).contains(epoch)
            && (0...Int(Int32.max)).contains(recoveryCount)
    }
}

package struct PoolHost: Codable, Hashable, Sendable {
    package var row: Int
    package var name: String
    /// The public half of its host key, in hex digits; each configuration is sealed to it.
    package var publicKey: String
    /// A hash of the host's machine-id; 0 for unknown.
    package var machine: UInt64
    /// The `identity`, once the host key has been replaced.
    private var firstIdentity: String?

    /// How many host keys a host keeps and signs with.
    package static let keyLimit = 4

    /// Names the machine in this row from its join to its removal; a new host key does not change it.
    package var identity: String { firstIdentity ?? String(publicKey.prefix(16)) }

    mutating func replaceKey(by key: String) { (firstIdentity, publicKey) = (identity, key) }

    /// Which of its public `keys`, newest first, a host keeps beside a new one ([CONF-8]).
    package static func keptKeys(_ keys: [String], inForce: String) -> [String] {
        let others = keys.filter { $0 != inForce }.prefix(keyLimit - 2)
        return keys.filter { $0 == inForce || others.contains($0) }
    }

    package init(row: Int, name: String, publicKey: String, machine: UInt64) {
        (self.row, self.name, self.publicKey, self.machine) = (row, name, publicKey, machine)
    }
}

/// The pool's keys, each in hex digits.
package struct PoolSecrets: Codable, Hashable, Sendable {
    /// Hosts sign with this key.
    package var current: String
    /// Hosts accept this key as well, during a rotation.
    package var other: String?
    /// Digests of records that carry the code of a retired key and stay valid as they are ([CONF-4]).
    package var kept: [String] = []
}

/// The steps that are left of a change.
package enum PoolWork: Codable, Hashable, Sendable {
    /// Every host accepts the new key; next they sign with it.
    case signWithNewKey
    /// Every host signs with the new key; next the old one is retired.
    case retireOldKey
    /// The settings approach `goal`. `former` is where they return if that fails; nil on the way back.
    case settings(goal: PoolSettings, former: PoolSettings?)
}

/// One change in the history of a pool.
package struct ChangeEntry: Codable, Hashable, Sendable {
    /// The configuration epoch in which the change began.
    package var epoch: Int
    /// Identifies the request, so that its command can follow it.
    package var ticket: String
    /// What was changed.
    package var text: String
    package var by: String
    /// When, in seconds since 1970.
    package var at: Int64
    /// Why the change was taken back; nil if it was not.
    package var takenBack: String?

    package init(epoch: Int, ticket: String, text: String, by: String, at: Int64) {
        (self.epoch, self.ticket, self.text, self.by, self.at) = (epoch, ticket, text, by, at)
    }
}
