/// What happens at an instant of the simulated world.
enum SimulatedEventKind: UInt8, BitwiseCopyable, Sendable {
    /// The engine loop's next turn, unless it took one meanwhile.
    case engineTurn
    /// A datagram arrives; item: its index in the datagram pool.
    case deliver
    /// An I/O reaches the disk; item: I/O.
    case ioReachesDisk
    /// An I/O's answer reaches its host; item: I/O.
    case ioCompletes
    /// The deadline of a round; item: low bits of its id.
    case roundDeadline
    /// The fence loop's next turn, unless it took one meanwhile.
    case fenceTurn
    /// The watchdog may have timed out.
    case watchdogExpires
    /// A woken thread runs; item: the thread.
    case threadRuns
    /// A host's kernel is up.
    case boots
    /// A host's daemon starts.
    case daemonStarts
    /// A freeze ends.
    case thaws
    /// A write to the host's incarnation file is done.
    case persistDone
    /// The persister reports a failed write.
    case persistFailed
    /// The guests of a self-fencing host are stopped, or could not be.
    case guestsStopped
    /// The state of the links reaches the daemon.
    case linksSeen
    /// The monitor of the gate takes a turn.
    case gateTurn
    /// A manager starts, or takes its next turn.
    case managerTurn
    /// A manager's service loop takes its next turn.
    case serviceTurn
    case recordIOCompletes
    /// A write of a record area lands after its writer gave it up.
    case recordWriteLands
    /// A guest's stop or migration ends.
    case hypervisorAdvances
    /// The next turn of a host's `ChangeLoop`.
    case changeTurn
    /// A new machine repeats its request to join.
    case joinTurn
    /// A torn write is completed; item: I/O.
    case tearMends
    /// A test's closure runs; item: its index.
    case script
}

/// One entry of the queue: small, so that the heap moves little.
struct WorldEvent: BitwiseCopyable, Sendable {
    /// Nanoseconds since the start of the world.
    var time: Int64
    /// Orders events at the same instant: the first one scheduled runs first.
    var order: UInt64
    /// Index or payload, by kind.
    var item: Int32
    /// The daemon run that it is meant for; entries of earlier runs are dropped.
    var run: UInt32
    var kind: SimulatedEventKind
    var host: UInt8

    func isBefore(_ other: WorldEvent) -> Bool {
        time != other.time ? time < other.time : order < other.order
    }
}

/// The pending events, in a binary heap with the earliest first.
struct EventQueue: Sendable {
    private var heap: [WorldEvent] = []
    private var scheduled: UInt64 = 0

    init() { heap.reserveCapacity(1024) }

    /// When the next event is due; nil when nothing is left to happen.
    var nextTime: Int64? { heap.first?.time }

    mutating func schedule(
        _ kind: SimulatedEventKind,
        at time: Int64,
        host: Int = 0,
        run: UInt32 = 0,
        item: Int = 0
    ) {
        scheduled += 1
        let event = WorldEvent(
            time: time,
            order: scheduled,
            item: Int32(truncatingIfNeeded: item),
            run: run,
            kind: kind,
            host: UInt8(host)
        )
        var hole = heap.count
        heap.append(event)
        while hole > 0 {
            let parent = (hole - 1) / 2
            guard event.isBefore(heap[parent]) else { break }
            heap[hole] = heap[parent]
            hole = parent
        }
        heap[hole] = event
    }

    /// Takes the earliest event out, if it is due at or before `limit`.
    mutating func next(upTo limit: Int64) -> WorldEvent? {
        guard let first = heap.first, first.time <= limit else { return nil }
        let last = heap.removeLast()
        let count = heap.count
        guard count > 0 else { return first }
        var hole = 0
        while true {
            var child = 2 * hole + 1
            guard child < count else { break }
            if child + 1 < count, heap[child + 1].isBefore(heap[child]) { child += 1 }
            guard heap[child].isBefore(last) else { break }
            heap[hole] = heap[child]
            hole = child
        }
        heap[hole] = last
        return first
    }
}
