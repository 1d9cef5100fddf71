public import LivesetEngine
public import PoolModel

/// Receives the engine's orders in sequence, except heartbeats and rounds.
///
/// No method blocks or allocates. The threaded sink passes orders to other threads through atomic words and
/// rings. The simulator's sink acts on the simulated world.
public protocol OrderSink: ~Copyable {
    /// The fence loop may feed until then.
    mutating func renewLease(until end: MonotonicInstant)
    /// Until then the fence loop may feed without a lease, while nothing can leave the host.
    mutating func permitIsolation(until end: MonotonicInstant)
    /// Until then the fence loop feeds and keeps the gate open without a lease, because the host is empty.
    mutating func keepGateOpen(until end: MonotonicInstant)
    /// Write this to the host's incarnation file, sync, and answer; false if the request could not be queued.
    mutating func persist(_ record: PersistedIncarnation) -> Bool
    /// Open and arm the watchdog, and answer.
    mutating func openWatchdog(timeout: TimeSpan)
    /// Disarm and close the watchdog.
    mutating func disarm(_ permit: DisarmPermit)
    /// Stop feeding now, stop every guest, and answer.
    mutating func selfFence(_ reason: SelfFenceReason)
    /// Reset the host now.
    mutating func fire()
    /// Report this to the log, the manager and the operator.
    mutating func announce(_ announcement: Announcement)
}

/// The daemon's sink, which forwards orders to the fence loop, the persister and the bridge.
public struct ThreadedOrderSink: OrderSink, Sendable {
    private let fence: FenceLink
    private let engine: EngineLink

    /// Creates a sink that forwards to these links.
    public init(fence: FenceLink, engine: EngineLink) {
        self.fence = fence
        self.engine = engine
    }

    /// Stores the lease word, unless a fence is latched.
    public mutating func renewLease(until end: MonotonicInstant) { fence.renew(until: end) }
    /// Stores the end of the isolation permit for the fence loop.
    public mutating func permitIsolation(until end: MonotonicInstant) { fence.permitIsolation(until: end) }
    /// Stores `end` in the lease word; this lets no VM start, because start permits use the engine's lease.
    public mutating func keepGateOpen(until end: MonotonicInstant) { fence.renew(until: end) }
    /// Queues the record for the persister; false, and counted, if its ring is full.
    public mutating func persist(_ record: PersistedIncarnation) -> Bool { engine.handToPersister(record) }
    /// Queues the open command for the fence loop.
    public mutating func openWatchdog(timeout: TimeSpan) { fence.command(.open(timeout: timeout)) }
    /// Ends the lease, then queues the disarm command for the fence loop.
    public mutating func disarm(_ permit: DisarmPermit) { fence.command(.disarm(permit)) }
    /// Latches the fence loop and wakes the guest stopper.
    public mutating func selfFence(_ reason: SelfFenceReason) { fence.fence(reason) }
    /// Latches *fire* in the fence loop.
    public mutating func fire() { fence.fire() }
    /// Queues the announcement for the bridge.
    public mutating func announce(_ announcement: Announcement) { engine.announce(announcement) }
}
