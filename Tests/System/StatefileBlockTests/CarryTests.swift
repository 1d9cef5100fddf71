import ByteFormat
import LinuxPlatform
import PoolModel
import RuntimeFakes
import Statefile
import StatefileLayout
import Testing

@Suite("A pool takes its state along to another statefile")
struct CarryTests {
    private let former = FormatBench()
    private let next = FormatBench()

    private func state() -> CarriedState {
        var slots: [Slot] = []
        var ballots: [BallotRecord] = []
        var records: [CarriedState.Record] = []
        for row in 0..<3 {
            let host = HostIndex(row)
            var slot = Slot(emptyFor: host)
            (slot.sequence, slot.phase, slot.epoch) = (UInt64(500 + row), .disabled, Epoch(9))
            slot.incarnation.number = IncarnationNumber(UInt32(4 + row))
            slots.append(slot)
            var ballot = BallotRecord(formattedFor: host)
            (ballot.sequence, ballot.decided) = (UInt64(30 + row), View(epoch: Epoch(9), state: .disabled))
            ballots.append(ballot)
            let payload = [UInt8](repeating: UInt8(row + 1), count: 6000 * row)
            let heading = PoolRecordHeading(
                writer: host,
                epoch: Epoch(8),
                sequence: UInt64(70 + row),
                payloadBytes: payload.count
            )
            records.append(CarriedState.Record(heading: heading, payload: payload))
        }
        return CarriedState(slots: slots, ballots: ballots, records: records)
    }

    private func carry(_ state: CarriedState, to bench: FormatBench) throws {
        let header = try bench.readHeader()
        var device = BlockDevice(path: bench.path, access: .exclusive)
        try StatefileFormatter.carry(state, to: header, on: &device, authenticator: &bench.authenticator)
    }

    private func read(_ bench: FormatBench) throws -> CarriedState {
        var device = try bench.device(.read)
        return try CarriedState.read(&device, authenticator: &bench.authenticator)
    }

    @Test("everything arrives: lives, views and pool records, from one to the next")
    func arrives() throws {
        try former.format()
        try carry(state(), to: former)
        let found = try read(former)
        #expect(found == state())
        try next.format { $0.createByteCount = 3 << 20 }
        try carry(found, to: next)
        #expect(try read(next) == state())
        #expect(try former.readHeader().generation != next.readHeader().generation)
    }

    @Test("what was asked of the former statefile is not asked of the next")
    func requests() throws {
        var slots = state().slots
        slots[1].requests.asksEnable = true
        slots[1].ballotInstance = Epoch(10)
        let carried = CarriedState(slots: slots, ballots: state().ballots, records: state().records)
        #expect(carried == state())
    }

    @Test("records that are too large for the next statefile are found before anything is written there")
    func room() throws {
        let small = try next.format { $0.createByteCount = 320 << 10 }
        let none = try FormatBench().format { $0.createByteCount = 128 << 10 }
        #expect(state().fits(small.geometry, generation: small.generation))
        #expect(!state().fits(none.geometry, generation: none.generation))
    }

    @Test("another statefile than the one that was made for the pool is left alone")
    func anotherOne() throws {
        let header = try next.format()
        try next.format { $0.plan.mayDestroyContent = true }
        var device = BlockDevice(path: next.path, access: .exclusive)
        #expect(throws: StatefileError.otherGeneration(path: next.path)) {
            try StatefileFormatter.carry(state(), to: header, on: &device, authenticator: &next.authenticator)
        }
    }

    @Test("a note is written, replaced and taken away, and everything else stays as it is")
    func notes() throws {
        let header = try former.format()
        try carry(state(), to: former)
        var device = try former.device(.readWrite)
        var note = MoveNote(
            announcing: RunNonce(5),
            after: Epoch(9),
            to: PoolGeneration(3),
            at: next.path,
            switchesOn: false,
            unixSeconds: 1
        )
        func look() throws -> MoveLook {
            try MoveLook.read(&device, header, authenticator: &former.authenticator)
        }
        func write(_ note: MoveNote?) throws {
            let deadline = ToolTimeouts.deadline
            try device.writeMoveNote(
                note,
                to: header,
                authenticator: &former.authenticator,
                until: deadline
            )
        }
        #expect(try look().standing == .stay)
        try write(note)
        #expect(try look().note == note)
        #expect(try look().standing == .stop(missing: HostSet(first: 3)))
        note.step = .moved
        try write(note)
        #expect(try look().note == note)
        #expect(try read(former) == state())
        #expect(try former.readHeader() == header)
        try write(nil)
        #expect(try look().reading == .none)
    }

    @Test("a host remembers where it followed, until its configuration says something else")
    func remembers() throws {
        let directory = former.directory
        let (old, new) = (StatefileSource(path: "/old"), try StatefileAddress("nfs://10.0.0.1/new"))
        #expect(try CurrentStatefile.read(in: directory, configured: old) == nil)
        let record = CurrentStatefile(configured: "/old", address: new, sinceUnixSeconds: 12)
        try record.write(in: directory)
        #expect(try CurrentStatefile.read(in: directory, configured: old) == record)
        #expect(try CurrentStatefile.read(in: directory, configured: StatefileSource(new)) == nil)
        #expect(
            try CurrentStatefile.read(in: directory, configured: StatefileSource(path: "/third")) == nil
        )
    }
}
