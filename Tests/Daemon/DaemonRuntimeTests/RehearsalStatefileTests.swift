import ByteFormat
import DaemonAPI
import DaemonRules
import FoundationEssentials
import LivesetEngine
import NodeRuntime
import PoolModel
import RuntimeFakes
import StatefileLayout
import Synchronization
import Testing

@testable import DaemonRuntime
@testable import holdfast_rehearse

@Suite("A rehearsal's records in the slots of the pool")
struct RehearsalStatefileTests {
    /// The storage loop of one rehearsing host.
    private final class Rehearser {
        let sharedState = RehearsalSharedState()
        let result: RoundResult
        private let own: HostIndex
        private var loop:
            StatefileLoop<FakeClock, RehearsalStatefile<MemoryStatefile, SumAuthenticator>, SumAuthenticator>
        private var sequence: UInt64 = 0

        init(_ row: Int, on disk: MemoryDisk, terms: RehearsalTerms = RehearsalTerms(id: 1, epoch: 0)) {
            let header = disk.header
            own = HostIndex(row)
            result = RoundResult(hostCount: header.geometry.hostCount)
            loop = StatefileLoop(
                codec: StatefileCodec(
                    geometry: header.geometry,
                    generation: terms.generation(beside: header.generation)
                ),
                ioDeadline: .seconds(1),
                clock: FakeClock(FakeTime()),
                port: RehearsalStatefile(
                    MemoryStatefile(disk, own: own),
                    header: header,
                    own: own,
                    terms: terms,
                    sharedState: sharedState,
                    authenticator: SumAuthenticator(key: 1)
                ),
                authenticator: SumAuthenticator(key: 1)
            )
        }

        var end: String? { sharedState.content.withLock { $0.end } }

        /// Writes what would be most harmful to believe: a tombstone, and a decided view.
        @discardableResult
        func round() -> WriteOutcome {
            sequence += 1
            var slot = Slot(emptyFor: own)
            (slot.phase, slot.sequence, slot.epoch) = (.fenced, sequence, Epoch(70_000))
            slot.incarnation = Incarnation(
                number: IncarnationNumber(1),
                boot: BootID(3),
                nonce: RunNonce(103)
            )
            slot.lastWords = LastWords(String(repeating: "w", count: LastWords.limit))
            var ballot = BallotRecord(formattedFor: own)
            (ballot.sequence, ballot.decided) = (sequence + 1, View(epoch: Epoch(70_000), state: .active))
            for host in HostSet(first: result.slots.count) {
                let number = IncarnationNumber(2000)
                (slot.hears[host], slot.vouches[host]) = (number, number)
                ballot.decided.entries[host] = ViewEntry(
                    number: number,
                    standing: .member,
                    reason: nil,
                    removedIn: Epoch(600)
                )
            }
            (ballot.instance, ballot.proposal) = (Epoch(70_000), ballot.decided)
            var request = RoundRequest(id: sequence)
            (request.slot, request.readsBallots) = (slot, true)
            request.ballot = BallotWrite(subBlock: UInt8(sequence % 4), record: ballot)
            loop.perform(request, into: result)
            return result.slotWrite
        }
    }

    private func disk(hosts: Int) throws -> MemoryDisk {
        var authenticator = SumAuthenticator(key: 1)
        return try MemoryDisk(
            hostNames: (1...hosts).map { "lab\($0)" },
            timing: .fast,
            authenticator: &authenticator
        )
    }

    private func realSlot(_ row: Int, on disk: MemoryDisk) -> Slot? {
        var (slot, authenticator) = (Slot(emptyFor: HostIndex(row)), SumAuthenticator(key: 1))
        let bytes = Array(disk.bytes[disk.header.geometry.slot(of: HostIndex(row))])
        let rejection = disk.header.codec.decodeSlot(
            bytes.span,
            of: HostIndex(row),
            into: &slot,
            authenticator: &authenticator
        )
        return rejection == nil ? slot : nil
    }

    private func usedBytes(_ disk: MemoryDisk) -> [UInt8] {
        Array(disk.bytes[..<disk.header.geometry.ballotArea.upperBound])
    }

    @Test(
        "a rehearsing peer reads slot, ballot and tally, and the pool reads nothing new",
        arguments: [3, 64]
    )
    func separation(hosts: Int) throws {
        let disk = try disk(hosts: hosts)
        let (before, place) = (usedBytes(disk), disk.header.geometry.slot(of: HostIndex(1)))
        let (writer, reader) = (Rehearser(1, on: disk), Rehearser(0, on: disk))
        let tally = Array(try JSONEncoder().encode(RehearsalTally()))
        writer.sharedState.content.withLock { $0.tallies[1] = tally }
        #expect(writer.round() == .succeeded)
        #expect(writer.round() == .succeeded)
        var after = usedBytes(disk)
        after.replaceSubrange(place, with: before[place])
        #expect(after == before, "only its own slot's block changes")
        #expect(realSlot(1, on: disk) == Slot(emptyFor: HostIndex(1)))
        reader.round()
        #expect(reader.result.slots[1].slot.phase == .fenced)
        #expect(reader.result.ballotsRead)
        #expect(reader.result.ballots[1].newest.sequence == 3)
        #expect(reader.result.ballots[1].newest.decided.members.count == hosts)
        #expect(reader.result.ballots[2].newest == BallotRecord(formattedFor: HostIndex(2)))
        #expect(reader.sharedState.content.withLock { $0.tallies[1] } == tally)
    }

    @Test("the records of an earlier rehearsal are not read, and a later one ends it")
    func rehearsalsAreApart() throws {
        let disk = try disk(hosts: 3)
        let (earlier, later) = (
            Rehearser(1, on: disk), Rehearser(0, on: disk, terms: RehearsalTerms(id: 2, epoch: 0))
        )
        earlier.round()
        later.round()
        #expect(later.result.slots[1].slot.phase == .empty)
        earlier.round()
        #expect(earlier.end == "lab1 has begun a later rehearsal")
        #expect(later.end == nil)
    }

    @Test("a pool is not enabled while a host rehearses, and adopts none of its views")
    func mixture() throws {
        let world = try LoopWorld(hostCount: 3) { SumAuthenticator(key: 1) }
        world.hosts[2].runs = false
        let rehearser = Rehearser(2, on: world.disk)
        for _ in 0..<30 {
            #expect(rehearser.round() == .succeeded)
            world.run(for: .seconds(1), step: .milliseconds(50))
        }
        for host in world.hosts.prefix(2) {
            #expect(host.status?.phase == .joining)
            #expect(host.status?.view.epoch == .zero)
            #expect(host.status?.peers[HostIndex(2)].isStorageLive == false)
        }
        // The host's real engine takes its slot back.
        world.hosts[2].runs = true
        world.run(for: .seconds(10))
        #expect(world.hosts.allSatisfy { $0.status?.view.state == .active && $0.status?.phase == .member })
        let bytes = usedBytes(world.disk)
        #expect(rehearser.round() == .failed)
        #expect(usedBytes(world.disk) == bytes)
    }

    @Test("a host that finds a rehearsal in a stale state directory writes nothing to an armed pool")
    func armedPool() throws {
        let world = try LoopWorld(hostCount: 3) { SumAuthenticator(key: 1) }
        world.run(for: .seconds(10))
        let (bytes, rehearser) = (
            usedBytes(world.disk), Rehearser(2, on: world.disk, terms: RehearsalTerms(id: 1, epoch: 99))
        )
        #expect(rehearser.round() == .failed)
        #expect(rehearser.end == "lab3 shows that high availability is being turned on")
        #expect(usedBytes(world.disk) == bytes)
    }

    @Test("a write of a rehearsal that lands after the pool is armed removes nobody")
    func lateWrite() throws {
        let world = try LoopWorld(hostCount: 3) { SumAuthenticator(key: 1) }
        Rehearser(2, on: world.disk).round()
        let place = world.disk.header.geometry.slot(of: HostIndex(2))
        let late = Array(world.disk.bytes[place])
        world.run(for: .seconds(10))
        let epoch = try #require(world.hosts[0].status?.view.epoch)
        world.disk.bytes.replaceSubrange(place, with: late)
        world.run(for: .seconds(30))
        for host in world.hosts {
            #expect(host.runs)
            #expect(host.status?.view.epoch == epoch)
            #expect(host.status?.liveset == HostSet(first: 3))
        }
    }

    @Test("a host that has taken part and writes a plain slot ends it, and a foreign slot is not overwritten")
    func ends() throws {
        let disk = try disk(hosts: 3)
        let formatted = disk.bytes
        let (first, second) = (Rehearser(0, on: disk), Rehearser(1, on: disk))
        second.round()
        first.round()
        #expect(first.end == nil)
        let place = disk.header.geometry.slot(of: HostIndex(1))
        disk.bytes.replaceSubrange(place, with: formatted[place])
        first.round()
        #expect(first.end == "lab2 has ended it")
        disk.bytes.replaceSubrange(place, with: [UInt8](repeating: 0, count: place.count))
        #expect(second.round() == .failed)
        #expect(disk.bytes[place].allSatisfy { $0 == 0 })
    }

    @Test("a host that ends the rehearsal says so in its last write")
    func lastWrite() throws {
        let disk = try disk(hosts: 3)
        let (first, second) = (Rehearser(0, on: disk), Rehearser(1, on: disk))
        second.round()
        second.sharedState.content.withLock { $0.isEnding = true }
        #expect(second.round() == .succeeded)
        first.round()
        #expect([first.end, second.end] == ["lab2 has ended it", "lab2 has ended it"])
    }

    @Test("no rehearsal begins while a view is armed, a slot is a member's, or somebody asks to enable")
    func obstacles() throws {
        let geometry = try disk(hosts: 2).header.geometry
        func obstacle(_ state: PoolState, _ change: (inout Slot) -> Void = { _ in }) -> String? {
            var slot = Slot(emptyFor: HostIndex(1))
            slot.phase = .disabled
            change(&slot)
            let rows = [RehearsalTerms.Row(name: "lab2", slot: slot, terms: nil)]
            return RehearsalTerms.obstacle(
                newest: View(epoch: Epoch(4), state: state),
                rows: rows,
                geometry: geometry
            )
        }
        #expect(obstacle(.disabled) == nil)
        #expect(obstacle(.active) != nil)
        #expect(obstacle(.enabling) != nil)
        #expect(obstacle(.disabled) { $0.phase = .member } != nil)
        #expect(obstacle(.disabled) { $0.phase = .unguarded } != nil)
        #expect(obstacle(.disabled) { $0.requests.asksEnable = true } != nil)
    }

    @Test("the simulated watchdog is not saved by a feed that comes after its timeout")
    func watchdog() {
        let time = FakeTime()
        let counter = RehearsalWatchdog<FakeClock>.Counter(timeout: .seconds(4), fedAt: nil)
        var device = RehearsalWatchdog(counter: counter, clock: FakeClock(time), waker: CountingWaker())
        #expect(device.open(timeout: .seconds(4)) == .opened(readBack: .seconds(4)))
        time.advance(.seconds(3))
        _ = device.feed()
        #expect(counter.starvation(at: time.now + .seconds(4)) == nil)
        time.advance(.seconds(5))
        _ = device.feed()
        #expect(counter.starvation(at: time.now) == .seconds(5))
    }
}
