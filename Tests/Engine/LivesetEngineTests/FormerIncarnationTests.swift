import LivesetEngine
import PoolModel
import Simulator
import Testing

@Suite("What a former incarnation left behind is proved before it counts [INC-2], [INC-3]")
struct FormerIncarnationTests {
    private let boot = BootID(0xB007)

    /// The slot of a member in another boot, which changes with each round that `writes` says.
    private func other(_ sequence: UInt64) -> Slot {
        var slot = Slot(emptyFor: HostIndex(0))
        slot.incarnation = Incarnation(number: IncarnationNumber(5), boot: BootID(0xFACE), nonce: RunNonce(3))
        (slot.sequence, slot.phase, slot.isOnlyIncarnation) = (sequence, .member, true)
        slot.origin = SlotOrigin(address: 0xFFFF_0A4D_0002, machine: 9)
        return slot
    }

    @Test("a run takes no number while another incarnation writes its row, and names that incarnation")
    func refusesBesideTwin() throws {
        let start = EngineStart(boot: boot, nonce: RunNonce(1), persisted: nil)
        var lone = LoneEngine(start, at: MonotonicInstant(nanoseconds: 100_000_000_000))
        var sequence: UInt64 = 100
        lone.run(for: .seconds(60)) { medium in
            sequence += 1
            (medium.slots[0].slot, medium.slots[0].fingerprint) = (other(sequence), sequence)
        }
        #expect(lone.number == .none)
        #expect(lone.slot == nil, "nothing was written over the other incarnation's slot")
        let status = lone.engine.status(now: lone.now)
        #expect(status.joinObstacle == .otherIncarnation)
        #expect(
            try #require(status.otherIncarnation)
                == OtherIncarnation(
                    incarnation: other(0).incarnation,
                    origin: other(0).origin
                )
        )
    }

    /// How long a run waits before it takes a number, in seconds, when the row does not change.
    private func wait(_ start: EngineStart) -> Double {
        let began = MonotonicInstant(nanoseconds: 100_000_000_000)
        var lone = LoneEngine(start, at: began)
        (lone.medium.slots[0].slot, lone.medium.slots[0].fingerprint) = (other(100), 100)
        while lone.number == .none, lone.now - began < .seconds(100) { lone.run(for: .milliseconds(100)) }
        return (lone.now - began).inSeconds
    }

    @Test("a machine's own earlier boot is over after W + Ts + r, anything else after the pool's largest D")
    func waitsByProof() {
        let former = PersistedIncarnation(boot: BootID(0xFACE), number: IncarnationNumber(5), mark: .held)
        var start = EngineStart(boot: boot, nonce: RunNonce(1), persisted: former)
        #expect((4...5).contains(wait(start)))
        start.isPersistedHere = false
        #expect((12...13).contains(wait(start)))
        #expect((12...13).contains(wait(EngineStart(boot: boot, nonce: RunNonce(1), persisted: nil))))
    }

    @Test("an operator's word ends the wait for an incarnation of another boot")
    func operatorAnswers() {
        let start = EngineStart(boot: boot, nonce: RunNonce(1), persisted: nil)
        var lone = LoneEngine(start, at: MonotonicInstant(nanoseconds: 100_000_000_000))
        (lone.medium.slots[0].slot, lone.medium.slots[0].fingerprint) = (other(100), 100)
        lone.run(for: .seconds(2))
        #expect(lone.number == .none)
        let answer = lone.engine.requested(.confirmDead(HostIndex(0)), now: lone.now, into: &lone.orders)
        #expect(answer == .accepted)
        lone.run(for: .seconds(2))
        #expect(lone.number > IncarnationNumber(5))
    }

    @Test("a later run of one boot writes higher sequences without reading the earlier ones")
    func sequencesGrowOverRuns() throws {
        let began = MonotonicInstant(nanoseconds: 3_600_000_000_000)
        var first = LoneEngine(EngineStart(boot: boot, nonce: RunNonce(1), persisted: nil), at: began)
        first.run(for: .seconds(1800))
        let written = first.slot
        let last = try #require(written)
        let taken = PersistedIncarnation(boot: boot, number: last.incarnation.number, mark: .taken)
        var second = LoneEngine(EngineStart(boot: boot, nonce: RunNonce(2), persisted: taken), at: first.now)
        second.medium.slots[0].verdict = .torn
        second.run(for: .seconds(3))
        let later = second.slot
        #expect(try #require(later).sequence > last.sequence)
    }

    @Test(
        "a clone that starts while the original's daemon stalls for almost W leaves it in peace",
        arguments: [1, 2, 3]
    )
    func cloneBesideStoppedOriginal(seed: UInt64) throws {
        let world = try Scenario.whole(seed: seed, hosts: 3) { $0.hosts.guests = 3 }
        // With a network it would take heartbeats away by chance; the template `clone` covers that.
        world.startClone(of: 0, reachesOnlyStorage: true)
        world.run(for: .seconds(5))
        world.freeze(0, for: world.timing.watchdog - world.timing.feedPeriod - .milliseconds(100))
        world.run(for: .seconds(60))
        #expect(world.fenceCount == 0, Comment(rawValue: world.report))
        #expect(world.certificates.isEmpty, Comment(rawValue: world.report))
        Scenario.becomesWhole(world)
    }

    @Test("an ordinary reboot raises no alarm about the statefile or about live members")
    func quietRejoin() throws {
        let world = try Scenario.whole(seed: 1, hosts: 3)
        world.reboot(2)
        world.run(for: .seconds(30))
        #expect(world.isWhole)
        let alarms = world.entries {
            switch $0 {
            case .waitingToJoin(.noStatefile, _), .waitingToJoin(.notCertified, _): true
            default: false
            }
        }
        #expect(alarms.isEmpty, "\(alarms)")
    }
}
