import ByteFormat
public import LivesetEngine
import PoolModel

/// The result of replaying one recorded step.
public struct PlayedStep: Sendable {
    /// Whether the replaying engine made the same decision as the recorded one.
    public enum Verdict: Sendable, Equatable {
        /// The replay gave the recorded orders, in the recorded sequence.
        case same
        /// Different orders, because the version differs or the recording was changed.
        case different
        /// The recording ends before the step's orders.
        case unknown
    }

    /// The step as it was recorded.
    public let entry: FlightEntry
    /// Whether the decision is the same.
    public let verdict: Verdict
    /// The answer, if it was a request.
    public let answer: RequestAnswer?
}

/// Replays one segment of a recording, step by step, on an engine restored from its checkpoint.
public struct FlightPlayer: ~Copyable {
    /// The engine, as it is after the last step that was played.
    public private(set) var engine: Engine
    /// What the last step ordered.
    public private(set) var orders: Orders
    private var decoder: FlightDecoder
    private var hash: OrderHash
    private let scratch: RoundResult

    /// Creates a player for the segment body at `range` of `bytes`, in a pool of `hostCount` hosts.
    public init(_ range: Range<Int>, of bytes: Span<UInt8>, hostCount: Int) throws(FlightDamage) {
        var reader = ByteReader(range)
        engine = try FlightCheckpoint.decode(rowCount: hostCount, reader: &reader, from: bytes)
        orders = Orders(own: engine.settings.own)
        decoder = FlightDecoder(rowCount: hostCount, range: reader.offset..<range.upperBound)
        hash = OrderHash(rowCount: hostCount)
        scratch = RoundResult(hostCount: hostCount)
    }

    /// Replays the next step; nil after the last.
    public mutating func next(in bytes: Span<UInt8>) throws(FlightDamage) -> PlayedStep? {
        guard let entry = try decoder.next(in: bytes) else { return nil }
        orders.removeAll()
        let answer = engine.decode(entry.step, now: entry.now, scratch: scratch, into: &orders)
        return PlayedStep(entry: entry, verdict: judge(entry.orders), answer: answer)
    }

    private mutating func judge(_ recorded: FlightEntry.Orders) -> PlayedStep.Verdict {
        switch recorded {
        case .unknown: .unknown
        case .none: orders.list.isEmpty ? .same : .different
        case .hash(let value): !orders.list.isEmpty && hash.of(orders) == value ? .same : .different
        }
    }

    /// A hash of the engine's whole state.
    ///
    /// The end of one segment has the same hash as the checkpoint of the next.
    public mutating func stateHash() -> UInt64 {
        var words = StateCoder(rowCount: engine.settings.hostCount)
        words.beginHashing()
        engine.code(in: &words)
        return words.hash
    }
}
