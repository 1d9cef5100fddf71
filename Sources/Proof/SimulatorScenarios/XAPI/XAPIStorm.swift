import PoolModel
import Simulator

/// Overlapping random faults against an `XAPIPool`; after each repair the pool must become whole.
package struct XAPIStorm {
    package let pool: XAPIPool
    private var chance: SeededRandom

    /// The seed chooses 2 to 5 hosts, XAPI's timeout, and the faults.
    package init(seed: UInt64, flaw: XAPIPool.Flaw? = nil) {
        chance = SeededRandom(seed: ~seed)
        let hosts = 2 + chance.below(4)
        let choice = TimingChoice(
            xapiTimeout: .seconds([10, 30, 60, 120][chance.below(4)]),
            hostCount: hosts
        )
        var settings = WorldSettings(seed: seed, hosts: hosts, timing: Timing(choice))
        settings.storage.givesUp = false
        settings.network.losesOneIn = chance.oneIn(2) ? 0 : 50
        settings.network.delaysOneIn = chance.oneIn(2) ? 0 : 30
        pool = XAPIPool(settings, flaw: flaw)
    }

    /// Plays 60 faults, and then 12 more while HA is switched off on hosts; returns what went wrong.
    package mutating func play() -> String? {
        let world = pool.world
        for phase in 0...5 {
            for _ in 0..<(phase == 0 ? 0 : 12) {
                strike(victim())
                pause()
            }
            world.healEverything()
            let limit = world.convergenceBound + .seconds(300)
            guard pool.run(for: limit, until: \.isWhole) else {
                return pool.violation ?? "[LIVE-1] the pool is not whole \(limit) after the repair"
            }
        }
        // Only an administrator brings such a pool back, so this part checks safety alone.
        for turn in 0..<12 {
            if turn % 4 == 0 { switchOff(victim()) } else { strike(victim()) }
            pause()
        }
        return pool.violation
    }

    private mutating func victim() -> Int {
        chance.oneIn(3) ? pool.coordinator ?? 0 : chance.below(pool.world.settings.hostCount)
    }

    private mutating func pause() {
        let timing = pool.world.settings.timing
        pool.run(
            for: chance.span(.zero, chance.oneIn(2) ? timing.roundInterval * 2 : timing.certainlyDead * 2)
        )
    }

    private mutating func switchOff(_ host: Int) {
        let kind = chance.below(4)
        kind == 0 ? pool.disable() : pool.disarm(host, evacuated: kind == 1, shuttingDown: kind == 2)
    }

    private mutating func strike(_ host: Int) {
        let world = pool.world
        let span = chance.span(.zero, world.settings.timing.grace * 2)
        switch chance.below(19) {
        case 0: world.powerOff(host)
        case 1: world.reboot(host)
        case 2, 3: pool.crashDaemon(host)
        case 4: world.cutStorage(of: host)
        case 5: world.failStorage(of: host)
        case 6: world.cutAllStorage()
        case 7: world.cutNetwork(of: host)
        case 8: world.cutLink(from: host, to: (host + 1) % world.settings.hostCount)
        case 9: pool.freezeEngine(host, for: span)
        case 10: pool.restartToolstack(host)
        case 11: pool.hangToolstack(host, for: span * 4)
        case 12, 13: pool.handOver(host)
        case 14: world.spoilSlot(of: host)
        case 15: world.breakSysrq(host)
        case 16: world.powerOff(HostSet(HostIndex(host)), stallingStorageFor: span * 2, spread: span / 4)
        default: world.healEverything()
        }
    }
}
