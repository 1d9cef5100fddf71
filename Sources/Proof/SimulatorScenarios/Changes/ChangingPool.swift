import LivesetEngine
package import PoolChange
package import PoolModel
package import Simulator

/// A world whose hosts run the shipped `ChangeLoop` beside their engines.
///
/// Notes and copies of the configuration are values here, and a host reaches them while its path to the disk
/// works. Keys, addresses and times take effect in the world.
package final class ChangingPool {
    /// A deliberate bug in the surroundings of the loop, to show that the oracles see it.
    package enum Flaw: CaseIterable, Sendable {
        /// A rotation forgets the records that carry the old key.
        case keepsNoRecords
        /// A host uses its own D as the largest.
        case ignoresLargestD
        /// A host keeps the addresses that it started with.
        case keepsOldAddresses
    }

    package let world: World
    /// The newest configuration that any host has applied.
    package internal(set) var newest: PoolConfiguration
    /// What the loops have logged.
    package internal(set) var log: [String] = []
    /// Whether the hosts leave a disabled pool as it is, instead of enabling it.
    package var staysDisabled = false
    let flaw: Flaw?
    var chance: SeededRandom
    var hosts: [ChangingHost] = []
    var notes: [Int: (note: ChangeNote, key: String)] = [:]
    var decided: [Int: PoolConfiguration] = [:]
    var proposed: [Int: PoolConfiguration] = [:]
    /// The request of a host that is joining.
    private var joining: ChangeNote?
    private var broken: String?

    /// How many rows the statefile has.
    static let room = 6

    /// A new pool of `count` hosts; they boot and enable it.
    package init(seed: UInt64, hosts count: Int, profile: String, flaw: Flaw? = nil) {
        var settings = WorldSettings(seed: seed, hosts: ChangingPool.room, timing: Timing(.conservative))
        settings.storage.blockBytes = 4096
        settings.hosts.keepsDescriptor = seed % 2 == 0
        (world, self.flaw, chance) = (World(settings), flaw, SeededRandom(seed: seed ^ 0xC0FF))
        let members = (0..<count).map {
            PoolHost(row: $0, name: "lab\($0 + 1)", publicKey: "key\($0)", machine: 0)
        }
        let addresses = Dictionary(uniqueKeysWithValues: members.map { ($0.name, "first\($0.row)") })
        var shared = PoolSettings(networks: [PoolSettings.Network(name: "net1", addresses: addresses)])
        shared.profile = profile
        newest = PoolConfiguration(
            id: 1,
            settings: shared,
            room: ChangingPool.room,
            founder: members[0],
            key: "\(World.keyAtStart)"
        )
        (newest.hosts, newest.rowsUsed) = (members, count)
        newest.tokens = [JoinToken(publicKey: "token", expiresAt: .max, limit: nil)]
        world.begin(with: .first(configuration: 1, vacant: newest.vacant))
        hosts = (0..<ChangingPool.room).map { ChangingHost(row: $0, in: self) }
        for host in hosts {
            if host.row < count { host.install(newest) } else { world.powerOff(host.row) }
        }
    }

    package var violation: String? { broken ?? world.violation }

    /// Whether a new machine is asking to join.
    var isJoining: Bool { joining != nil }

    /// The rows of the pool's hosts.
    var configured: HostSet { world.all.subtracting(newest.vacant) }

    /// Whether every host is a member with the newest configuration in force, and no change is open.
    package var isSettled: Bool {
        newest.work == nil && joining == nil && world.agrees(on: configured)
            && configured.allSatisfy { row in
                let host = hosts[row.row]
                return host.loop?.openTickets.isEmpty == true && host.loop?.current.id == newest.id
                    && world.status(of: row.row)?.peers[row].hasSettled == true
            }
    }

    /// Runs until `condition` holds; returns false on a timeout or a broken promise.
    @discardableResult
    package func run(for limit: TimeSpan, until condition: (ChangingPool) -> Bool = { _ in false }) -> Bool {
        let end = world.now + limit
        while world.now < end, violation == nil, !condition(self) {
            world.run(for: .milliseconds(100))
            pursueJoin()
            for host in hosts { host.turn() }
            for host in hosts { world.setUnknownAddresses(unknownAddresses(of: host), of: host.row) }
            checkTimes()
        }
        return violation == nil && condition(self)
    }

    /// An operator asks for a change on a host.
    package func ask(_ requested: PoolChangeKind, on host: Int) {
        let request = ChangeRequest(
            requested,
            ticket: "\(chance.next())",
            by: "simulator",
            text: "\("\(requested)".prefix(60))"
        )
        guard case .join = requested else { return hosts[host].submit(request) }
        joining = ChangeNote()
        joining?.join = request
    }

    /// From now on the host's daemon finds an obstacle to each graceful restart.
    package func blockRestarts(of host: Int) { hosts[host].mayRestart = false }

    /// Does what `holdfast pool join` does.
    private func pursueJoin() {
        guard var note = joining, let request = note.join, case .join(let join) = request.request else {
            return
        }
        if let added = decided.values.first(where: {
            $0.hosts.contains { $0.publicKey == join.host.publicKey }
        }),
            let row = added.host(named: join.host.name)?.row
        {
            world.powerOff(row)
            world.loseOwnFile(row)
            hosts[row].install(added)
            world.powerOn(row)
            return joining = nil
        }
        guard !notes.values.contains(where: { $0.note.refusals[request.ticket] != nil }),
            let row = newest.joinRows(for: request).first
        else { return joining = nil }
        note.beat += 1
        (joining, notes[row]) = (note, (note, newest.keys.current))
        for host in hosts { host.hasKnock = true }
    }

    private func unknownAddresses(of sender: ChangingHost) -> HostSet {
        hosts.reduce(HostSet()) { unknown, receiver in
            let own = receiver.addressed?.addresses(ofRow: receiver.row) ?? []
            let known = sender.addressed?.addresses(ofRow: receiver.row) ?? []
            return own.contains(where: known.contains)
                ? unknown : unknown.union(HostSet(HostIndex(receiver.row)))
        }
    }

    /// No member may have a D or a Tm above another member's largest one.
    private func checkTimes() {
        let runs = hosts.filter { world.phase(of: $0.row) == .member }.compactMap {
            $0.loop == nil ? nil : $0.running
        }
        if let longest = runs.map(\.settings.majorityLease).max(),
            let least = runs.map(\.largestMajorityLease).min(), longest > least
        {
            fail("CONF-3", "a member has Tm = \(longest), and another takes \(least) for the largest")
        }
        guard let slowest = runs.map(\.settings.times.certainlyDead).max(),
            let least = runs.map(largestD).min(), slowest > least
        else { return }
        fail("CONF-3", "a member has D = \(slowest), and another takes \(least) for the largest")
    }

    func largestD(of configuration: PoolConfiguration) -> TimeSpan {
        flaw == .ignoresLargestD ? configuration.settings.times.certainlyDead : configuration.largestD
    }

    func fail(_ rule: String, _ sentence: String) {
        broken = broken ?? "[\(rule)] \(sentence), at \(world.now)"
    }
}

extension PoolConfiguration {
    fileprivate func addresses(ofRow row: Int) -> [String] {
        guard let name = hosts.first(where: { $0.row == row })?.name else { return [] }
        return settings.networks.compactMap { $0.addresses[name] }
    }
}
