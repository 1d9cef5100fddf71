import ByteFormat
import ManagerCore
import PoolModel
import RuntimeFakes
import StatefileLayout

/// The exact bytes of the statefile on the medium.
final class SharedDisk {
    /// The bytes of the record areas, and what each must hold.
    var pages = RecordPages()
    var areas: [AreaContent] = []
    var wasRestored = false
    var changes = ChangeArea()
    let header: StatefileHeader
    let codec: StatefileCodec
    private(set) var medium: AlignedBuffer
    private var reader: KeyRing
    /// The decoded ballot sub-blocks; nil means torn, blank or foreign.
    private var subBlocks: [BallotRecord?] = []
    /// The newest record of each row, as a reader sees it.
    private(set) var newest: [BallotReading] = []

    /// A statefile freshly formatted for `hostCount` hosts in blocks of `blockBytes`.
    init(hostCount: Int, blockBytes: Int, generation: PoolGeneration, key: UInt64, largestD: TimeSpan) {
        reader = KeyRing(key)
        header = SharedDisk.header(hostCount, blockBytes, generation, largestD)
        codec = header.codec
        medium = AlignedBuffer(minimumByteCount: codec.geometry.usedBytes)
        format(header, key: key)
        let blocks = hostCount * StatefileShape.ballotSubBlocks
        subBlocks = Array(repeating: nil, count: blocks)
        newest = (0..<hostCount).map {
            BallotReading(validCount: 0, newestSubBlock: 0, newest: BallotRecord(formattedFor: HostIndex($0)))
        }
        for block in 0..<blocks {
            let (row, subBlock) = block.quotientAndRemainder(dividingBy: StatefileShape.ballotSubBlocks)
            ballotChanged(of: HostIndex(row), subBlock: subBlock)
        }
    }

    /// Creates an independent copy of another medium.
    init(copyOf other: SharedDisk) {
        (header, codec) = (other.header, other.codec)
        (reader, pages, wasRestored) = (other.reader, other.pages, true)
        (subBlocks, newest, areas, changes) = (other.subBlocks, other.newest, other.areas, other.changes)
        medium = AlignedBuffer(minimumByteCount: codec.geometry.usedBytes)
        medium.copy(0..<codec.geometry.usedBytes, of: other.medium, to: 0)
    }

    /// Overwrites this medium with the contents of another.
    func becomeLike(_ other: SharedDisk) {
        (pages, wasRestored) = (other.pages, true)
        medium.copy(0..<codec.geometry.usedBytes, of: other.medium, to: 0)
        (subBlocks, newest, areas, changes) = (other.subBlocks, other.newest, other.areas, other.changes)
    }

    private static func header(
        _ hostCount: Int,
        _ blockBytes: Int,
        _ generation: PoolGeneration,
        _ largestD: TimeSpan
    ) -> StatefileHeader {
        do {
            // As small as possible. The record areas are kept apart, in `pages`.
            let large = try StatefileGeometry(
                deviceBytes: 1 << 40,
                hostCount: hostCount,
                blockBytes: blockBytes
            )
            let geometry = try StatefileGeometry(
                deviceBytes: large.ballotArea.upperBound,
                hostCount: hostCount,
                blockBytes: blockBytes
            )
            return try StatefileHeader(
                generation: generation,
                hostNames: (1...hostCount).map { "lab\($0)" },
                largestD: largestD,
                timing: .fast,
                createdAtUnixSeconds: 0,
                geometry: geometry
            )
        } catch {
            preconditionFailure("a world has 1 to 64 hosts and blocks of 512 or 4096 bytes: \(error)")
        }
    }

    private func format(_ header: StatefileHeader, key: UInt64) {
        var buffer = AlignedBuffer(minimumByteCount: StatefileFormat.bufferBytes(for: header.geometry))
        var writer = SumAuthenticator(key: key)
        StatefileFormat.forEachWrite(header, buffer: &buffer, authenticator: &writer) { offset, bytes in
            medium.copy(bytes, to: offset)
        }
    }

    // MARK: I/O

    /// Where the record of a write goes.
    func place(of operation: StorageOperation) -> Range<Int> {
        let host = HostIndex(Int(operation.host))
        return operation.kind == .slotWrite
            ? codec.geometry.slot(of: host)
            : codec.geometry.ballot(of: host, subBlock: Int(operation.subBlock))
    }

    /// Bytes reach the medium.
    func write(_ range: Range<Int>, of source: borrowing AlignedBuffer, to offset: Int) {
        medium.copy(range, of: source, to: offset)
    }

    /// Reads all slots or all ballot sub-blocks.
    func read(_ kind: StorageOperation.Kind, into area: inout AlignedBuffer) {
        let place = kind == .slotRead ? codec.geometry.slotArea : codec.geometry.ballotArea
        area.copy(place, of: medium, to: 0)
    }

    func readSlot(of host: HostIndex, into record: inout AlignedBuffer) {
        record.copy(codec.geometry.slot(of: host), of: medium, to: 0)
    }

    /// Corrupts every byte in `range`.
    func spoil(_ range: Range<Int>, with bits: UInt8) {
        medium.withMutableBytes(in: range) { bytes in
            for index in bytes.indices { bytes[index] ^= bits | 1 }
        }
    }

    func slotBytes(of host: HostIndex) -> [UInt8] {
        medium.withBytes(in: codec.geometry.slot(of: host)) { bytes in bytes.indices.map { bytes[$0] } }
    }

    func write(_ bytes: [UInt8], toSlotOf host: HostIndex) {
        medium.copy(bytes.span, to: codec.geometry.slot(of: host).lowerBound)
    }

    func write(_ slot: Slot) {
        write(codec.geometry.slot(of: slot.owner)) { codec.encode(slot, into: &$0, authenticator: &$1) }
    }

    func write(_ ballot: BallotRecord, subBlock: Int, key: UInt64 = World.keyAtStart) {
        write(codec.geometry.ballot(of: ballot.owner, subBlock: subBlock), key: key) {
            codec.encode(ballot, subBlock: subBlock, into: &$0, authenticator: &$1)
        }
        ballotChanged(of: ballot.owner, subBlock: subBlock)
    }

    private func write(
        _ place: Range<Int>,
        key: UInt64 = World.keyAtStart,
        _ encode: (inout MutableSpan<UInt8>, inout SumAuthenticator) -> Void
    ) {
        var writer = SumAuthenticator(key: key)
        medium.withMutableBytes(in: place) { encode(&$0, &writer) }
    }

    // MARK: What a reader sees

    /// Also accepts records signed with this key from now on.
    func add(key: UInt64) { reader.add(key) }

    /// Returns the slot of `host` and the reason, if any, why a reader would reject it.
    func slot(of host: HostIndex) -> (slot: Slot, rejection: RecordRejection?) {
        var slot = Slot(emptyFor: host)
        let rejection = medium.withBytes(in: codec.geometry.slot(of: host)) { bytes in
            codec.decodeSlot(bytes, of: host, into: &slot, authenticator: &reader)
        }
        return (slot, rejection)
    }

    /// Decodes a ballot sub-block after its bytes have changed.
    @discardableResult
    func ballotChanged(of host: HostIndex, subBlock: Int) -> BallotRecord? {
        var record = BallotRecord(formattedFor: host)
        let place = codec.geometry.ballot(of: host, subBlock: subBlock)
        let rejection = medium.withBytes(in: place) { bytes in
            codec.decodeBallot(
                bytes,
                of: host,
                subBlock: subBlock,
                into: &record,
                authenticator: &reader
            )
        }
        let base = host.row * StatefileShape.ballotSubBlocks
        subBlocks[base + subBlock] = rejection == nil ? record : nil
        newest[host.row].validCount = 0
        for index in 0..<StatefileShape.ballotSubBlocks {
            if let valid = subBlocks[base + index] { newest[host.row].merge(valid, from: index) }
        }
        return rejection == nil ? record : nil
    }
}
