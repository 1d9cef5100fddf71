import LivesetEngine
import PoolChange
import PoolModel
import Simulator

/// Random changes of a `ChangingPool`, with a random fault at a random moment of each.
///
/// Only the host that a fault strikes may be fenced. A dead host must be certified in time, whatever the
/// change is doing. After the repair the pool must be whole, and the change either made or refused.
package struct ChangeStorm {
    package let pool: ChangingPool
    /// How many changes were decided.
    package private(set) var decidedCount = 0
    private var chance: SeededRandom
    /// The slowest times before and after the present change.
    private var slowest = Timing(.fast)
    private var world: World { pool.world }

    private static let profiles = ["fast", "default", "conservative"]

    /// The seed chooses 2 to 4 hosts, their times, the changes and the faults.
    package init(seed: UInt64, flaw: ChangingPool.Flaw? = nil) {
        chance = SeededRandom(seed: ~seed)
        let (hosts, profile) = (2 + chance.below(3), ChangeStorm.profiles[chance.below(2)])
        pool = ChangingPool(seed: seed, hosts: hosts, profile: profile, flaw: flaw)
    }

    /// Plays eight changes, and returns what went wrong.
    package mutating func play() -> String? {
        guard pool.run(for: .seconds(300), until: \.isSettled) else {
            return pool.violation ?? "the pool did not form"
        }
        for _ in 0..<8 {
            let before = pool.newest
            let fences = world.all.map { world.fenceCount(of: $0.row) }
            slowest = before.settings.times
            let (span, gone) = change()
            pool.run(for: chance.span(.zero, span))
            let victim = strike()
            world.healAllStorage()
            world.healAllNetwork()
            // A removal that is under way still belongs to this fault, although the pool looks whole.
            pool.run(for: slowest.roundInterval * 2)
            // A removed host that comes back must stay out.
            for host in pool.configured.union(gone) where chance.oneIn(2) { world.powerOn(host.row) }
            let isSettled = pool.run(for: .seconds(1500)) { pool in
                for host in pool.configured where !pool.isJoining { pool.world.powerOn(host.row) }
                return pool.isSettled
            }
            guard isSettled else { return pool.violation ?? "[LIVE-1] the pool is not whole after a change" }
            for host in world.all
            where host.row != victim && world.fenceCount(of: host.row) > fences[host.row] {
                return "[LIVE-2] row \(host.row) was fenced, although no fault struck it"
            }
            if pool.newest.epoch > before.epoch { decidedCount += 1 }
        }
        return nil
    }

    private mutating func anyHost(besides other: HostSet = HostSet()) -> PoolHost {
        let hosts = pool.newest.hosts.filter { !other.contains(HostIndex($0.row)) }
        return hosts[chance.below(hosts.count)]
    }

    /// Asks for a change; returns how long it may take, and the host that it takes out.
    private mutating func change() -> (TimeSpan, HostSet) {
        var settings = pool.newest.settings
        let count = pool.newest.hosts.count
        switch chance.below(7) {
        case 0 where count < ChangingPool.room - 1:
            join("new\(chance.below(1_000_000))", replaces: false)
            return (.seconds(8), HostSet())
        case 1 where count > 2, 2 where count > 2:
            let host = anyHost()
            let gone = HostSet(HostIndex(host.row))
            world.powerOff(host.row)
            pool.awaitCertificate(of: host.row, slowest: slowest)
            guard chance.oneIn(2) else {
                join(host.name, replaces: true)
                return (.seconds(2), HostSet())
            }
            pool.ask(.remove(host: host.name), on: anyHost(besides: gone).row)
            return (.seconds(1), gone)
        case 3:
            settings.networks[0].addresses[anyHost().name] = "moved\(chance.next())"
            pool.ask(.settings(settings), on: anyHost().row)
            return (.seconds(1), HostSet())
        case 4, 5:
            settings.profile = ChangeStorm.profiles.filter { $0 != settings.profile }[chance.below(2)]
            settings.majorityLease = .seconds([0, 30, 120, 300][chance.below(4)])
            if settings.times.certainlyDead > slowest.certainlyDead { slowest = settings.times }
            pool.ask(.settings(settings), on: anyHost().row)
            return (.seconds(20), HostSet())
        default:
            pool.ask(.rotateKey, on: anyHost().row)
            return (.seconds(3), HostSet())
        }
    }

    private mutating func join(_ name: String, replaces: Bool) {
        let key = "\(chance.next())"
        let host = PoolHost(row: 0, name: name, publicKey: key, machine: 0)
        let request = JoinRequest(
            host: host,
            boot: key,
            addresses: ["net1": key],
            token: "token",
            replaces: replaces
        )
        pool.ask(.join(request), on: 0)
    }

    /// Strikes a member and lets the fault last; returns that member's row.
    private mutating func strike() -> Int? {
        let members = pool.configured.filter { world.phase(of: $0.row) == .member }
        guard members.count > 1 else { return nil }
        let row = members[chance.below(members.count)].row
        switch chance.below(7) {
        case 0, 1:
            world.powerOff(row)
            pool.awaitCertificate(of: row, slowest: slowest)
        case 2: world.crashDaemon(row)
        case 3: world.cutStorage(of: row)
        case 4: world.cutNetwork(of: row)
        case 5: world.reboot(row)
        default: return nil
        }
        pool.run(for: chance.span(.zero, .seconds(60)))
        return row
    }
}
