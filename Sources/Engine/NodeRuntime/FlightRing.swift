import ByteFormat
import FlightFormat
public import PoolModel
import Synchronization

/// The flight recorder's memory: a few buffers (places) that hold one segment each.
///
/// A new segment replaces the oldest. The engine loop writes and never waits. If a place is being read, it
/// starts the next place with a checkpoint, so nothing is lost.
///
/// Readers are ordinary threads. They copy one piece at a time and hold a place only for microseconds. This
/// works because a segment's bytes do not change until its place is reused. Nothing allocates after `init`.
public final class FlightRing: Sendable {
    /// The number of places; a recording covers at least all but one of them.
    public static let placeCount = 4
    private static let pieceBytes = 1 << 16

    /// The segment in a place.
    private struct Content: ~Copyable {
        var number: UInt64 = 0
        var begunAt = MonotonicInstant.distantPast
        var endedAt = MonotonicInstant.distantPast
        var count = 0
        var buffer: AlignedBuffer
    }

    private final class Place: Sendable {
        let content: Mutex<Content>
        init(byteCount: Int) {
            content = Mutex(Content(buffer: AlignedBuffer(minimumByteCount: byteCount)))
        }
    }

    /// How many hosts the pool has.
    public let hostCount: Int
    /// How many bytes a place has.
    public let placeBytes: Int
    private let places: [Place]
    private let lost = Atomic<Int>(0)

    /// Creates a ring of `byteCount` bytes, or more if a place could not hold a checkpoint and a step.
    public init(byteCount: Int, hostCount: Int) {
        let step = FlightEncoder(rowCount: hostCount).largestStepBytes + FlightEncoder.orderBytes
        let least = FlightCheckpoint.largestBytes(rowCount: hostCount) + step
        let placeBytes = max(byteCount / FlightRing.placeCount, least)
        self.hostCount = hostCount
        self.placeBytes = placeBytes
        places = (0..<FlightRing.placeCount).map { _ in Place(byteCount: placeBytes) }
    }

    /// How many bytes it has.
    public var byteCount: Int { placeBytes * places.count }
    /// How many steps were lost because every place was being read; always 0 with a single reader.
    public var lostStepCount: Int { lost.load(ordering: .relaxed) }

    // MARK: engine loop

    /// Starts a new segment with these bytes in `place`; false if the place is being read.
    func begin(_ number: UInt64, in place: Int, at now: MonotonicInstant, with bytes: Span<UInt8>) -> Bool {
        let done: Void? = places[place].content.withLockIfAvailable { content in
            content.number = number
            (content.begunAt, content.endedAt) = (now, now)
            content.count = 0
            FlightRing.add(bytes, to: &content)
        }
        return done != nil
    }

    /// Adds bytes to the segment in a place; false when it is being read, or `spare` bytes would not be left.
    func append(_ bytes: Span<UInt8>, in place: Int, at now: MonotonicInstant, spare: Int) -> Bool {
        let done: Bool? = places[place].content.withLockIfAvailable { content in
            guard content.count + bytes.count + spare <= content.buffer.byteCount else { return false }
            FlightRing.add(bytes, to: &content)
            content.endedAt = now
            return true
        }
        return done ?? false
    }

    func countLostStep() { lost.add(1, ordering: .relaxed) }

    private static func add(_ bytes: Span<UInt8>, to content: inout Content) {
        let range = content.count..<content.count + bytes.count
        content.buffer.withMutableBytes(in: range) { room in
            for index in bytes.indices { room[index] = bytes[index] }
        }
        content.count += bytes.count
    }

    // MARK: ordinary threads

    /// The segments in the ring, oldest first.
    public func contents() -> [FlightStretch] {
        var found: [FlightStretch] = []
        for place in places.indices {
            let head = places[place].content.withLock { content in (content.number, content.begunAt) }
            if head.0 != 0 { found.append(FlightStretch(place: place, number: head.0, begunAt: head.1)) }
        }
        return found.sorted { $0.number < $1.number }
    }

    /// Copies what a segment holds so far; false if its place was reused.
    public func copy(_ stretch: inout FlightStretch) -> Bool {
        stretch.body.reserveCapacity(placeBytes)
        while true {
            let before = stretch.body.count
            let isStillThere = places[stretch.place].content.withLock { content in
                guard content.number == stretch.number else { return false }
                let end = min(content.count, before + FlightRing.pieceBytes)
                content.buffer.withBytes(in: before..<end) { bytes in
                    for index in bytes.indices { stretch.body.append(bytes[index]) }
                }
                stretch.endedAt = content.endedAt
                return true
            }
            guard isStillThere else { return false }
            if stretch.body.count == before { return true }
        }
    }
}

/// A copy of one segment of the ring.
public struct FlightStretch: Sendable {
    let place: Int
    /// Grows by one per segment.
    public let number: UInt64
    /// The `now` of its first step.
    public let begunAt: MonotonicInstant
    /// The `now` of its last step.
    public internal(set) var endedAt = MonotonicInstant.distantPast
    /// Checkpoint and steps.
    public internal(set) var body: [UInt8] = []

    init(place: Int, number: UInt64, begunAt: MonotonicInstant) {
        self.place = place
        self.number = number
        self.begunAt = begunAt
    }
}
