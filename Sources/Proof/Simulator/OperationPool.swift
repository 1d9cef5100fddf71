import ByteFormat
import PoolModel

/// One I/O of a host's storage thread, from its issue until it can no longer have an effect.
struct StorageOperation: BitwiseCopyable, Sendable {
    enum Kind: UInt8, BitwiseCopyable, Sendable {
        case ballotWrite, slotWrite, slotRead, ballotRead
    }
    /// The host whose blocks the operation reads or writes.
    var host: UInt8
    /// The machine that issued it: the host itself, or a clone of it.
    var machine: UInt8
    /// The daemon run that issued it.
    var run: UInt32
    var kind: Kind
    var subBlock: UInt8 = 0
    /// The Ceph client that issued it; 0 on other storage.
    var client: UInt32 = 0
    /// How many bytes it writes.
    var byteCount = 0
    /// The operation reached the medium; only its answer is in flight.
    var hasLanded = false
    /// The operation hangs in the path of its host.
    var isHeld = false
    /// The writer no longer waits: gave up, crashed, lost power.
    var isAbandoned = false
    /// The operation's late landing was decided already.
    var isDelayed = false
    /// The operation tears: a part of it reaches the medium, the rest later or never.
    var tears = false
    /// The array has forgotten the operation during a restore, or its client is blocklisted.
    var isDropped = false
    var isInUse = true

    var isWrite: Bool { kind == .ballotWrite || kind == .slotWrite }
    /// Whether the operation may still change the medium.
    var mayLand: Bool { isInUse && isWrite && !hasLanded && !isDropped }
}

/// All I/O in flight, with the data of the writes.
///
/// The lowest free entry is reused first, which keeps scans short.
final class OperationPool {
    private(set) var operations: [StorageOperation] = []
    private let recordBytes: Int
    private var arena: AlignedBuffer

    init(recordBytes: Int) {
        self.recordBytes = recordBytes
        arena = AlignedBuffer(minimumByteCount: recordBytes * 8)
    }

    subscript(index: Int) -> StorageOperation {
        get { operations[index] }
        set { operations[index] = newValue }
    }

    var indices: Range<Int> { operations.indices }

    /// Adds an I/O and returns its index.
    func add(_ operation: StorageOperation) -> Int {
        for index in operations.indices where !operations[index].isInUse {
            operations[index] = operation
            return index
        }
        operations.append(operation)
        if operations.count * recordBytes > arena.byteCount {
            var larger = AlignedBuffer(minimumByteCount: arena.byteCount * 2)
            larger.copy(0..<arena.byteCount, of: arena, to: 0)
            arena = larger
        }
        return operations.count - 1
    }

    /// Copies a write's data when it is issued, so later changes to the writer's buffer have no effect.
    func setRecord(of index: Int, _ record: borrowing AlignedBuffer, byteCount: Int) {
        operations[index].byteCount = byteCount
        arena.copy(0..<byteCount, of: record, to: index * recordBytes)
    }

    /// A second execution of a write carries the same bytes.
    func copyRecord(from index: Int, to other: Int) {
        let byteCount = operations[index].byteCount
        operations[other].byteCount = byteCount
        var record = AlignedBuffer(minimumByteCount: byteCount)
        record.copy(index * recordBytes..<index * recordBytes + byteCount, of: arena, to: 0)
        arena.copy(0..<byteCount, of: record, to: other * recordBytes)
    }

    /// Writes the range `part` of the I/O's record to the medium.
    func land(_ index: Int, _ part: Range<Int>, on disk: SharedDisk) {
        let start = index * recordBytes
        disk.write(
            start + part.lowerBound..<start + part.upperBound,
            of: arena,
            to: disk.place(of: operations[index]).lowerBound + part.lowerBound
        )
    }

    /// Frees the entry of an I/O that can no longer have an effect.
    func remove(_ index: Int) { operations[index].isInUse = false }
}
