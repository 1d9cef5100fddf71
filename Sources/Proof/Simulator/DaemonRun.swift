import DaemonRules
import HeartbeatWire
import LivesetEngine
import NodeRuntime
import PoolModel
import RuntimeFakes
import StatefileLayout

/// One run of a host's daemon: the production loops, their links and the state of their threads.
final class DaemonRun {
    let shared: RunSharedState
    /// The newest protocol feature level that it speaks ([VIEW-7]).
    let featureLevel: UInt16
    /// The timing at startup; the host's configuration may have changed since.
    let timing: Timing
    let engineLink: EngineLink
    let fenceLink: FenceLink
    var engineLoop:
        EngineLoop<
            SimulatedClock, SimulatedTransport, SimulatedLinks, SimulatedRounds, SimulatedSink,
            SumAuthenticator
        >
    var fenceLoop: FenceLoop<SimulatedClock, SimulatedWatchdogPort, SimulatedTrigger>
    var round: StatefileRound<SimulatedClock, SumAuthenticator>

    var engine = ThreadStanding()
    var fence = ThreadStanding()
    var storage = StorageStanding()
    /// The engine is stopped between two orders of one step.
    var isStoppedAtOrder = false
    /// The fence loop has checked the lease but has not acted yet.
    var hasLooked = false
    /// When the fence loop last checked, and the lease that it saw.
    var lookedAt = MonotonicInstant.distantPast
    var leaseSeen: MonotonicInstant?
    /// The latch reason that is already in the trace.
    var notedFence: SelfFenceReason?
    /// The daemon is frozen until another host writes a ballot record.
    var awaitsRival = false

    /// What the persister is writing.
    var persisting: PersistedIncarnation?
    /// The guest stopper is at work, or has answered.
    var isStoppingGuests = false
    var guestTracker = GuestTracker(mayHaveInherited: false)
    /// What the engine last heard about guests.
    var reportedGuests = (running: false, isEmpty: false)
    var gateMonitor = GateMonitor()
    /// When the gate monitor's next turn is due, in nanoseconds of the world.
    var gateTurnAt: Int64 = 0
    /// What the monitor said last, and what the engine was told.
    var gateHolds: Bool?
    var shownGate: Bool?
    /// The instant in the fence loop's lease word while it only keeps the gate open ([GATE-6]).
    var openUntil: MonotonicInstant?
    /// An operator or a change of the configuration has asked for a restart.
    var isRestartPlanned = false
    /// The manager has reported to this run.
    var hasHeardManager = false
    var lastTicket: UInt64 = 0
    var lastAnswer: EngineAnswer?

    init(of host: SimulatedHost, in world: World, start: EngineStart, hasDisarmedWatchdog: Bool) {
        let settings = host.settings
        featureLevel = settings.featureLevel
        timing = settings.timing
        shared = RunSharedState(hostCount: settings.hostCount)
        (shared.carriersUp, shared.areAllCarriersLost) = (host.linksUp, host.areAllLinksDown)
        shared.isDeviceOpen = start.inheritedWatchdog != nil || hasDisarmedWatchdog
        let woken = shared.woken
        engineLink = EngineLink(
            engine: ThreadWaker(.engine, of: woken),
            bridge: ThreadWaker(.bridge, of: woken),
            persister: ThreadWaker(.persister, of: woken)
        )
        fenceLink = FenceLink(
            fence: ThreadWaker(.fence, of: woken),
            engine: ThreadWaker(.engine, of: woken),
            guestStopper: ThreadWaker(.guestStopper, of: woken)
        )
        let clock = SimulatedClock(clock: host.bootClock)
        let authenticator = world.authenticator(of: host)
        engineLoop = EngineLoop(
            engine: Engine(settings: settings, start: start, now: clock.now()),
            verifier: HeartbeatVerifier(codec: world.heartbeatCodec, own: host.index, nonce: start.nonce),
            authenticator: authenticator,
            clock: clock,
            transport: SimulatedTransport(world: world, host: host, shared: shared),
            links: SimulatedLinks(shared: shared),
            rounds: SimulatedRounds(world: world, host: host, shared: shared),
            sink: SimulatedSink(
                world: world,
                host: host,
                sink: ThreadedOrderSink(fence: fenceLink, engine: engineLink)
            ),
            link: engineLink,
            fenceAnswers: fenceLink.answers,
            hasPingTargets: false,
            publicationInterval: .seconds(60),
            publishesStatus: false
        )
        let inherited = start.inheritedWatchdog ?? timing.watchdog
        fenceLoop = FenceLoop(
            link: fenceLink,
            clock: clock,
            watchdog: SimulatedWatchdogPort(world: world, host: host, shared: shared),
            trigger: SimulatedTrigger(host: host, shared: shared),
            gate: host.gate,
            timing: timing.withWatchdog(readBack: inherited),
            usualTimeout: timing.watchdog,
            isUnstoppable: hasDisarmedWatchdog,
            mutation: settings.mutation
        )
        round = StatefileRound(
            codec: world.disk.codec,
            ioDeadline: settings.timing.ioDeadline,
            clock: clock,
            authenticator: authenticator
        )
    }

    /// Whether the fence loop's word is latched: no feed and no start of a guest from now on.
    var isFencing: Bool {
        switch fenceLink.lease {
        case .fencing, .fire: true
        case .none, .until: false
        }
    }

    /// Until when the host may run; nil without a lease.
    var leaseEnd: MonotonicInstant? {
        if case .until(let end) = fenceLink.lease { end } else { nil }
    }

    /// Whether any of these threads is frozen.
    func isFrozen(_ threads: HostThreads, at time: Int64) -> Bool {
        if threads.contains(.engine), engine.frozenUntil > time { return true }
        if threads.contains(.storage), storage.frozenUntil > time { return true }
        return threads.contains(.fence) && fence.frozenUntil > time
    }
}

/// The scheduling state of a loop's thread.
struct ThreadStanding: BitwiseCopyable, Sendable {
    /// When the thread's next turn is due, in simulated nanoseconds; that event is in the queue.
    var dueAt: Int64?
    /// A turn came due while the thread was frozen.
    var isDue = false
    /// Until when the thread is frozen, in simulated nanoseconds.
    var frozenUntil: Int64 = 0
}

/// The scheduling state of the storage thread.
struct StorageStanding: BitwiseCopyable, Sendable {
    /// The step of the round in flight.
    var step = StatefileStep.end
    /// The step is decided and its I/O not issued yet.
    var hasStepInHand = false
    /// As on real transports, the late-write wait stays over until the engine restarts it.
    var isLateWriteWaitOver = false
    var client: SimulatedCephClient?
    /// The portal that carries its I/O; nil before the first.
    var portal: Int?
    /// The portals at which it has logged in during this late-write wait.
    var logins: UInt8 = 0
    /// The I/O that is in flight, in the world's pool.
    var current: Int?
    /// When the I/O in flight is given up, in simulated nanoseconds; 0 while no timeout is scheduled.
    var deadline: Int64 = 0
    /// A request was given up, and its session with it.
    var needsSession = false
    /// A request of the new session gets no answer in time.
    var missesDeadline = false
    /// A round was requested while the thread was frozen.
    var isDue = false
    /// Whether the I/O succeeded, if it completed while the thread was frozen.
    var waitingAnswer: Bool?
    /// The deadline came while the thread was frozen.
    var hasWaitingDeadline = false
    /// Until when the thread is frozen, in simulated nanoseconds.
    var frozenUntil: Int64 = 0
}
