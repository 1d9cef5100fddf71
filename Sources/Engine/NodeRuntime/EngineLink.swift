public import HeartbeatWire
public import LivesetEngine
public import PoolModel

/// A thread that sends inputs to the engine loop; each has its own single-producer ring.
public enum EngineProducer: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The bridge to Swift tasks, which sends operator requests, guest state and status requests.
    case bridge = 0
    /// The thread that writes the host's incarnation file.
    case persister = 1
    /// The thread that stops guests in a self-fence.
    case guestStopper = 2
    /// The thread that probes the ping targets.
    case pingTarget = 3

    /// How many producers there are.
    static let count = 4
}

/// Figures of the engine loop, for status and metrics.
public struct EngineLoopStatistics: BitwiseCopyable, Sendable {
    /// The number of completed turns.
    public var turnCount: UInt64 = 0
    /// Ticks that came more than one tick interval late: an early sign of starvation.
    public var lateTickCount: UInt64 = 0
    /// The longest time from the start of a turn to its end.
    public var longestTurn = TimeSpan.zero
    /// Counts of received datagrams by verdict.
    public var heartbeats = HeartbeatCounters()
    /// When each host was heard last over each of the networks; `distantPast` for never.
    public var lastHeard = PerHost(repeating: InlineArray<4, MonotonicInstant>(repeating: .distantPast))
    /// Delays, extremes and the times of losses.
    public var figures = EngineFigures()
    /// When this was taken.
    public var takenAt = MonotonicInstant.distantPast

    /// Creates statistics at zero.
    public init() {}
}

/// The state that the engine loop shares with the bridge, persister, guest stopper and ping probe.
///
/// Reading any of it never makes the engine thread wait.
public final class EngineLink: Sendable {
    // The inboxes are not in an array, because each element access would cost a retain on every turn.
    private let bridgeInbox = Ring<EngineInput>(capacity: 64)
    private let persisterInbox = Ring<EngineInput>(capacity: 64)
    private let stopperInbox = Ring<EngineInput>(capacity: 64)
    private let pingTargetInbox = Ring<EngineInput>(capacity: 64)
    private let engineWaker: any LoopWaker
    private let bridgeWaker: any LoopWaker
    private let persisterWaker: any LoopWaker

    /// Announcements for the bridge to report.
    ///
    /// If the ring is full, the newest is dropped and counted (`announcements.refusedCount`). `status` still
    /// shows the current state.
    public let announcements = Ring<Announcement>(capacity: 128)
    /// Answers to inputs with a ticket, for the bridge.
    ///
    /// If the ring is full, the answer is dropped and counted, and the operator's request times out in the
    /// bridge.
    public let answers = Ring<EngineAnswer>(capacity: 64)
    /// Records for the persister to write to the host's incarnation file.
    ///
    /// If the ring is full, the write is reported as failed.
    public let recordsToPersist = Ring<PersistedIncarnation>(capacity: 16)
    /// The engine's status, published about every 200 ms and with each announcement.
    public let status = Snapshot<EngineStatus>()
    /// The loop's statistics, published together with the status.
    public let statistics = Snapshot<EngineLoopStatistics>()

    /// Creates a link with a waker for each thread.
    public init(engine: any LoopWaker, bridge: any LoopWaker, persister: any LoopWaker) {
        engineWaker = engine
        bridgeWaker = bridge
        persisterWaker = persister
    }

    /// Queues an input from the producer's thread and wakes the engine loop.
    ///
    /// Returns false if the ring is full; the producer should retry later.
    @discardableResult
    public func post(_ input: EngineInput, by producer: EngineProducer) -> Bool {
        let isQueued =
            switch producer {
            case .bridge: bridgeInbox.push(input)
            case .persister: persisterInbox.push(input)
            case .guestStopper: stopperInbox.push(input)
            case .pingTarget: pingTargetInbox.push(input)
            }
        engineWaker.wake()
        return isQueued
    }

    /// Engine thread: the next input of a producer.
    func next(from producer: EngineProducer) -> EngineInput? {
        switch producer {
        case .bridge: bridgeInbox.pop()
        case .persister: persisterInbox.pop()
        case .guestStopper: stopperInbox.pop()
        case .pingTarget: pingTargetInbox.pop()
        }
    }

    /// Engine thread: sends an announcement to the bridge.
    func announce(_ announcement: Announcement) {
        announcements.push(announcement)
        bridgeWaker.wake()
    }

    /// Engine thread: wakes the bridge, because the status now shows what was announced.
    func wakeBridge() { bridgeWaker.wake() }

    /// Engine thread: answers the bridge.
    func answer(_ answer: EngineAnswer) {
        answers.push(answer)
        bridgeWaker.wake()
    }

    /// Engine thread: asks the persister for a write.
    func handToPersister(_ record: PersistedIncarnation) -> Bool {
        let isQueued = recordsToPersist.push(record)
        persisterWaker.wake()
        return isQueued
    }
}
