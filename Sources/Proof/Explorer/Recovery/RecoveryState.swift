import PoolChange
import PoolModel

/// What an operator does on one host of `RecoveryState`.
enum RecoveryStep: CaseIterable {
    case powerOff, boot
    /// `pool recover`, with every host that has no power named as off.
    case recover
    case rotateKey, rotateHostKey
    /// `pool remove` of this host, which is off, on a host that works.
    case remove
    /// `pool join --replace` of a new machine in the place of this host, which is off.
    case replace
}

/// Three hosts with their keys and statefiles, around the shipped `RecoveryRule` and `ChangeRule`.
///
/// Every statefile keeps working, and hosts with power hear each other. A command is one step. The promise is
/// that no host boots into a second pool beside one that works ([RECOVER-4], [RECOVER-5]).
struct RecoveryState: Hashable {
    /// A configuration that is hashed only once.
    private struct Hashed: Hashable {
        let pool: PoolConfiguration
        private let digest: Int

        init(_ pool: PoolConfiguration) { (self.pool, digest) = (pool, pool.hashValue) }
        static func == (left: Self, right: Self) -> Bool { left.digest == right.digest }
        func hash(into hasher: inout Hasher) { hasher.combine(digest) }
    }

    private struct Host: Hashable {
        var known: Hashed
        /// The public halves of its host keys, newest first.
        var keys: [String]
        var memory = StatefileMemory()
        var isOn = true
        /// Its engine runs, on the statefile of `pool`.
        var works = true

        var pool: PoolConfiguration { known.pool }
        var statefile: UInt32 { pool.recovery?.attempt ?? 0 }
    }

    private var hosts: [Host]
    /// The newest configuration on each statefile, and the keys that have signed its copies.
    private var statefiles: [UInt32: Copy] = [:]
    /// How many commands the operator may still give; it also names new keys and statefiles.
    private var budget: Int

    private struct Copy: Hashable {
        var known: Hashed
        var signers: [String]
    }

    private init(budget: Int) {
        let all = (0..<3).map { PoolHost(row: $0, name: "host \($0)", publicKey: "key \($0)", machine: 0) }
        var pool = PoolConfiguration(
            id: 1,
            settings: PoolSettings(networks: []),
            hostCapacity: 3,
            founder: all[0],
            key: ""
        )
        (pool.hosts, pool.rowsUsed) = (all, all.count)
        (hosts, self.budget) = (all.map { Host(known: Hashed(pool), keys: [$0.publicKey]) }, budget)
    }

    /// The search with at most so many commands, and any number of boots.
    static func search(commands: Int, _ mutation: Mutation) -> StateSearch<Self, RecoveryStep> {
        StateSearch(
            hostCount: 3,
            starts: [("all hosts work", Self(budget: commands))],
            take: { $0.apply($1, on: $2, mutation) },
            violation: \.violation
        )
    }

    private var violation: String? {
        let working = hosts.indices.filter { hosts[$0].works }
        for row in working {
            if let other = working.first(where: { hosts[$0].statefile != hosts[row].statefile }) {
                return "host \(row) and host \(other) run the pool on different statefiles"
            }
        }
        return nil
    }

    private mutating func apply(_ step: RecoveryStep, on row: Int, _ mutation: Mutation) -> Bool {
        switch step {
        case .powerOff: (hosts[row].isOn, hosts[row].works) = (false, false)
        case .boot: return !hosts[row].isOn && boot(row, mutation)
        case .recover: return budget > 0 && recover(on: row)
        case .rotateKey: return change(.rotateKey, on: row)
        case .rotateHostKey:
            let key = "key \(row).\(budget)"
            hosts[row].keys = [key] + PoolHost.keptKeys(hosts[row].keys, inForce: hosts[row].keys[0])
            return change(.rotateHostKey(host: "host \(row)", publicKey: key), on: row)
        case .remove:
            guard !hosts[row].isOn, let asker = hosts.firstIndex(where: \.works) else { return false }
            return change(.remove(host: "host \(row)"), on: asker)
        case .replace: return !hosts[row].isOn && replace(row)
        }
        return true
    }

    /// Makes `pool` the configuration of the hosts that work.
    private mutating func publish(_ pool: PoolConfiguration) {
        var pool = pool
        (pool.history, pool.tokens) = ([], [])
        let working = hosts.indices.filter { hosts[$0].works }
        let known = Hashed(pool)
        for row in working { hosts[row].known = known }
        statefiles[pool.recovery?.attempt ?? 0] = Copy(
            known: known,
            signers: working.flatMap { hosts[$0].keys }
        )
        budget -= 1
    }

    private mutating func change(_ kind: PoolChangeKind, on row: Int) -> Bool {
        let request = ChangeRequest(kind, ticket: "", by: "", text: "")
        guard budget > 0, hosts[row].works,
            var next = try? ChangeRule.apply(
                request,
                to: hosts[row].pool,
                signs: HostSigns(),
                newKey: "\(budget)",
                now: 0
            )
        else { return false }
        while let step = next.nextStep(kept: { [] }) { next = step }
        publish(next)
        return true
    }

    private mutating func replace(_ row: Int) -> Bool {
        guard let asker = hosts.firstIndex(where: \.works) else { return false }
        var pool = hosts[asker].pool
        pool.tokens = [JoinToken(publicKey: "token", expiresAt: .max, limit: nil)]
        let host = PoolHost(row: row, name: "host \(row)", publicKey: "new \(row).\(budget)", machine: 0)
        hosts[row] = Host(known: Hashed(pool), keys: [host.publicKey])
        return change(
            .join(JoinRequest(host: host, boot: "", addresses: [:], token: "token", replaces: true)),
            on: row
        )
    }

    /// The host need not work, since it may have booted without its statefile; then no other is on.
    private mutating func recover(on row: Int) -> Bool {
        let others = hosts.indices.filter { $0 != row && hosts[$0].isOn }
        guard hosts[row].works ? others.allSatisfy({ hosts[$0].works }) : others.isEmpty else { return false }
        (hosts[row].isOn, hosts[row].works) = (true, true)
        let pool = hosts[row].pool
        let order = RecoveryOrder(count: pool.recoveryCount + 1, attempt: UInt32(budget), address: "")
        let entry = ChangeEntry(epoch: 0, ticket: "", text: "", by: "", at: Int64(100 - budget))
        let off = pool.hosts.map(\.row).filter { !hosts[$0].isOn }
        var next = RecoveryRule.outcome(of: order, [:], off: off, pool, entry: entry).configuration
        next.recovery?.isOpen = false
        for row in others + [row] { hosts[row].memory.order = nil }
        publish(next)
        return true
    }

    /// What `row` makes of the answer or notice of `other`.
    private func response(of row: Int, to other: Int, _ mutation: Mutation) -> RecoveryRule.Response? {
        let (own, peer) = (hosts[row], hosts[other])
        guard let entry = peer.pool.hosts.first(where: { $0.row == other }),
            own.pool.keys == peer.pool.keys || !mutation.recoveryNeedsPoolKey
        else { return nil }
        let answer = RecoveryAnswer(of: peer.pool, statefile: "\(peer.statefile)")
        let sender = RecoveryRule.sender(entry.identity, in: own.pool, hasSigned: peer.keys.contains)
        return RecoveryRule.response(to: answer, from: sender, own.pool, own.memory, mutation: mutation)
    }

    /// The configuration on a statefile, if a host that `row` knows has signed it.
    private func copy(on statefile: UInt32, for row: Int) -> Hashed? {
        let copy = statefiles[statefile]
        return hosts[row].pool.hosts.contains { copy?.signers.contains($0.publicKey) == true }
            ? copy?.known : nil
    }

    private mutating func boot(_ row: Int, _ mutation: Mutation) -> Bool {
        let working = hosts.indices.filter { hosts[$0].works }
        // A host that was confirmed off boots only where it reaches the pool that went on without it.
        let newest = statefiles.keys.filter { $0 > 0 }.min() ?? 0
        guard hosts[row].statefile == newest || working.contains(where: { hosts[$0].statefile == newest })
        else {
            return false
        }
        hosts[row].isOn = true
        if let newer = copy(on: hosts[row].statefile, for: row) {
            guard newer.pool.hosts.contains(where: { $0.row == row }) else { return true }
            hosts[row].known = newer
        }
        var staysOut = false
        for other in working {
            // Neither knows the other's address if each has removed the other (assumptions.md).
            let isKnown = [(row, other), (other, row)].contains { one, two in
                hosts[one].pool.hosts.contains { $0.row == two }
            }
            guard isKnown else { return false }
            switch response(of: row, to: other, mutation) {
            case .stayOut: staysOut = true
            case .abandon(let order): hosts[row].memory.order = order
            case nil: break
            }
        }
        if let order = hosts[row].memory.pending(for: hosts[row].pool) {
            guard let found = copy(on: UInt32(order.address) ?? 0, for: row),
                RecoveryRule.completes(order, found.pool),
                found.pool.hosts.contains(where: { $0.row == row })
            else { return true }
            (hosts[row].known, hosts[row].memory.order, staysOut) = (found, nil, false)
        }
        // [CONF-2]: the engine admits only a host with the newest configuration of its statefile.
        let isCurrent = statefiles[hosts[row].statefile].map { $0.known == hosts[row].known } ?? true
        hosts[row].works = !staysOut && isCurrent
        return true
    }
}
