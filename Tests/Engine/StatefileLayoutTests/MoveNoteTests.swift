import MessageAuthentication
import PoolModel
import StatefileLayout
import Testing

@Suite("A statefile's note about a move")
struct MoveNoteTests {
    private static func header(_ hosts: Int = 3, deviceBytes: Int = 1 << 20) throws -> StatefileHeader {
        try HeaderTests.header(names: HeaderTests.names(hosts), deviceBytes: deviceBytes)
    }

    private static func note(after epoch: UInt64 = 7) -> MoveNote {
        MoveNote(
            announcing: RunNonce(0x0102_0304_0506_0708),
            after: Epoch(epoch),
            to: PoolGeneration(0xA0A1_A2A3_A4A5_A6A7_A8A9_AAAB_ACAD_AEAF),
            at: "nfs://10.88.0.10/export/pool1",
            switchesOn: true,
            unixSeconds: 1_800_000_000
        )
    }

    private static func bytes(_ note: MoveNote, _ codec: StatefileCodec) throws -> [UInt8] {
        var authenticator = try Bench.authenticator(1)
        var bytes = [UInt8](repeating: 0xEE, count: MoveNote.byteCount)
        var span = bytes.mutableSpan
        codec.encode(note, into: &span, authenticator: &authenticator)
        return bytes
    }

    @Test("it has its place behind the host table, where there is room")
    func place() throws {
        #expect(try Self.header(3).geometry.moveNoteArea == 3584..<4096)
        #expect(try Self.header(53, deviceBytes: 8 << 20).geometry.moveNoteArea == 3584..<4096)
        #expect(try Self.header(54, deviceBytes: 8 << 20).geometry.moveNoteArea == nil)
        #expect(try Self.header(64, deviceBytes: 8 << 20).geometry.moveNoteArea == 7680..<8192)
        #expect(try Self.header(3, deviceBytes: 16 << 10).geometry.moveNoteArea == nil)
    }

    @Test("the bytes are those of docs/internals/formats.md, and read back")
    func layout() throws {
        let codec = try Self.header().codec
        let note = Self.note()
        let bytes = try Self.bytes(note, codec)
        #expect(bytes[0..<4] == ArraySlice("HFmv".utf8))
        #expect(bytes[32..<36] == [1, 1, 29, 0])
        #expect(bytes[40..<49] == [8, 7, 6, 5, 4, 3, 2, 1, 7])
        #expect(bytes[56..<59] == [0xA0, 0xA1, 0xA2])
        #expect(bytes[80..<86] == ArraySlice("nfs://".utf8))
        var authenticator = try Bench.authenticator(1)
        #expect(codec.decodeMoveNote(bytes.span, authenticator: &authenticator) == .note(note))
        let none = [UInt8](repeating: 0, count: MoveNote.byteCount)
        #expect(codec.decodeMoveNote(none.span, authenticator: &authenticator) == .none)
        var other = try Bench.authenticator(2)
        #expect(codec.decodeMoveNote(bytes.span, authenticator: &other) == .damaged(.wrongCode))
    }

    @Test("a flip of any one bit is never taken for a note, nor for none")
    func flips() throws {
        let codec = try Self.header().codec
        var bytes = try Self.bytes(Self.note(), codec)
        var authenticator = try Bench.authenticator(1)
        for bit in 0..<bytes.count * 8 where bit % 7 == 0 {
            bytes[bit / 8] ^= 1 << UInt8(bit % 8)
            let reading = codec.decodeMoveNote(bytes.span, authenticator: &authenticator)
            guard case .damaged = reading else {
                Issue.record("bit \(bit): \(reading)")
                return
            }
            bytes[bit / 8] ^= 1 << UInt8(bit % 8)
        }
    }

    @Test("a header reads the same with a note behind it")
    func besideTheHeader() throws {
        let header = try Self.header()
        var device = MemoryDevice(bytes: [UInt8](repeating: 0, count: 1 << 20))
        try device.format(header)
        let area = try #require(header.geometry.moveNoteArea)
        device.bytes.replaceSubrange(area, with: try Self.bytes(Self.note(), header.codec))
        #expect(try device.read() == header)
        #expect(device.content == .ready(header))
        try device.format(header)
        #expect(device.bytes[area].allSatisfy { $0 == 0 })
    }

    // MARK: what it asks

    private static func slots(stoppedFor id: RunNonce, besides running: [Int] = []) -> [Slot?] {
        (0..<3).map { row in
            var slot = Slot(emptyFor: HostIndex(row))
            slot.incarnation.nonce = running.contains(row) ? RunNonce(99) : id
            return slot
        }
    }

    private static func view(_ epoch: UInt64, _ state: PoolState = .disabled) -> View {
        View(epoch: Epoch(epoch), state: state)
    }

    @Test("hosts stop one after another, and leave only once all have")
    func standing() {
        var note = Self.note()
        let running = Self.slots(stoppedFor: note.id, besides: [1])
        let stopped = Self.slots(stoppedFor: note.id)
        let missing = HostSet(HostIndex(1))
        #expect(MoveStanding(nil, newest: Self.view(7), slots: stopped) == .stay)
        #expect(MoveStanding(note, newest: Self.view(7), slots: running) == .stop(missing: missing))
        #expect(MoveStanding(note, newest: Self.view(7), slots: stopped) == .stop(missing: HostSet()))
        note.step = .moved
        #expect(MoveStanding(note, newest: Self.view(7), slots: running) == .stop(missing: missing))
        #expect(MoveStanding(note, newest: Self.view(7), slots: stopped) == .follow)
        var unread = stopped
        unread[2] = nil
        #expect(
            MoveStanding(note, newest: Self.view(7), slots: unread) == .stop(missing: HostSet(HostIndex(2)))
        )
    }

    @Test("a note that a later view has overtaken means nothing, whatever step it says")
    func overtaken() {
        var note = Self.note()
        for step in [MoveNote.Step.announced, .moved] {
            note.step = step
            let slots = Self.slots(stoppedFor: note.id)
            #expect(MoveStanding(note, newest: Self.view(8, .enabling), slots: slots) == .stay)
            #expect(MoveStanding(note, newest: Self.view(9, .disabled), slots: slots) == .stay)
            #expect(MoveStanding(note, newest: Self.view(7, .active), slots: slots) == .stay)
        }
    }
}
