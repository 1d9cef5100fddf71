import ByteFormat
import Config
import HeartbeatWire
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout

/// The priorities of the three loops; a time-critical loop preempts one that may block.
enum LoopPriority {
    /// Reads one word and feeds.
    static let fence = 99
    /// Receives, decides, sends.
    static let engine = 50
    /// Blocks in the storage.
    static let storage = 20
}

/// The threads of the three loops (docs/internals/architecture.md).
///
/// Each is made here, with everything it will ever own.
struct LoopThreads {
    /// Whether each thread got its real-time priority.
    private(set) var grants: [(thread: String, grant: RealtimeGrant)] = []

    /// Starts the fence loop's thread.
    ///
    /// `inherited` is a watchdog descriptor from the previous daemon. The thread takes it over, and feeds it
    /// at once if `isDisarmed`. `mayBeCounting` means that the previous daemon may have left it armed.
    mutating func startFence(
        link: FenceLink,
        waker: Waker,
        settings: DaemonSettings,
        inherited: Int32?,
        isDisarmed: Bool,
        mayBeCounting: Bool,
        report: WatchdogReport,
        gate: HostGate?,
        timing: Timing,
        fire: consuming sending SystemFire
    ) throws(SystemError) {
        let poller = Handover(try Poller(waker: waker))
        let trigger = Handover(fire)
        let (fencing, usualTimeout) = (settings.fencing, settings.timing.derived.watchdog)
        let thread = try PlatformThread.start(name: "hf-fence", priority: LoopPriority.fence) {
            let device = LoopThreads.adopt(inherited, fencing)
            var port = LinuxWatchdogPort(
                path: fencing.watchdog,
                allowSoftdog: fencing.allowSoftdog,
                pretimeout: fencing.watchdogPretimeout,
                isTimeMeasured: fencing.isWatchdogTimeMeasured,
                report: report,
                inherited: device
            )
            if mayBeCounting { port.orphanedTimeout = timing.watchdog }
            var loop = FenceLoop(
                link: link,
                clock: BootClock(),
                watchdog: port,
                trigger: trigger.consume(),
                gate: gate,
                timing: timing,
                usualTimeout: usualTimeout,
                isUnstoppable: isDisarmed
            )
            var poller = poller.consume()
            while true {
                let next = loop.turn()
                poller.wait(until: next)
            }
        }
        grants.append(("fence", thread.realtime))
    }

    private static func adopt(_ number: Int32?, _ fencing: FencingSettings) -> WatchdogDevice? {
        guard let number else { return nil }
        // The main thread has already checked the descriptor. If it is invalid anyway, it is closed and
        // ignored.
        return try? WatchdogDevice.adopt(
            Descriptor(owning: number),
            path: fencing.watchdog,
            isTimeMeasured: fencing.isWatchdogTimeMeasured
        )
    }

    mutating func startEngine(_ parts: consuming sending EngineParts, waker: Waker) throws(SystemError) {
        let poller = Handover(try Poller(waker: waker))
        let parts = Handover(parts)
        let thread = try PlatformThread.start(name: "hf-engine", priority: LoopPriority.engine) {
            var poller = poller.consume()
            var loop = parts.consume().makeLoop()
            // A socket that cannot be watched is still read at each tick. The network's counters show the
            // failure.
            let transport = loop.withTransport { $0.descriptor }
            try? poller.watch(transport)
            loop.begin()
            while true {
                let next = loop.turn()
                poller.wait(until: next)
            }
        }
        grants.append(("engine", thread.realtime))
    }

    mutating func startStorage<Port: StatefilePort & SendableMetatype & ~Copyable>(
        exchange: RoundExchange,
        waker: Waker,
        port: consuming sending Port,
        codec: StatefileCodec,
        ioDeadline: TimeSpan,
        authenticator: consuming sending HMACAuthenticator,
        parts: RunningParts
    ) throws(SystemError) {
        let (statistics, beat) = (parts.storage, parts.beat)
        let port = Handover(port)
        let authenticator = Handover(authenticator)
        let thread = try PlatformThread.start(name: "hf-storage", priority: LoopPriority.storage) {
            var loop = StatefileLoop(
                codec: codec,
                ioDeadline: ioDeadline,
                clock: BootClock(),
                port: port.consume(),
                authenticator: authenticator.consume()
            )
            var brake = RoundBrake(ioDeadline: ioDeadline)
            while !exchange.isStopped {
                if let beat = beat.read() { loop.carry(beat) }
                let (begun, failures) = (BootClock().now(), loop.statistics.failedReadCount)
                let served = exchange.serve { request, result in loop.perform(request, into: result) }
                if served {
                    statistics.publish(loop.statistics)
                    let hasRead = loop.statistics.failedReadCount == failures
                    if let end = brake.pause(afterRoundFrom: begun, to: BootClock().now(), hasRead: hasRead) {
                        BootClock().sleep(until: end)
                    }
                } else {
                    _ = waker.wait(until: BootClock().now() + .seconds(1))
                }
            }
        }
        grants.append(("storage", thread.realtime))
    }
}

/// Everything from which the engine thread makes its loop.
struct EngineParts: ~Copyable {
    let settings: EngineSettings
    let start: EngineStart
    let codec: HeartbeatCodec
    let authenticator: HMACAuthenticator
    let transport: LiveTransport
    let links: SharedLinks
    let exchange: RoundExchange
    let fence: FenceLink
    let engine: EngineLink
    let hasPingTargets: Bool
    let flight: FlightRing?
    let publicationInterval: TimeSpan

    /// Builds the loop with a new engine.
    consuming func makeLoop()
        -> EngineLoop<
            BootClock, LiveTransport, SharedLinks, EngineSideOfRounds, ThreadedOrderSink,
            HMACAuthenticator
        >
    {
        var recorder: FlightRecorder?
        if let flight { recorder = FlightRecorder(flight) }
        return EngineLoop(
            engine: Engine(settings: settings, start: start, now: BootClock().now()),
            verifier: HeartbeatVerifier(codec: codec, own: settings.own, nonce: start.nonce),
            authenticator: authenticator,
            clock: BootClock(),
            transport: transport,
            links: links,
            rounds: EngineSideOfRounds(exchange),
            sink: ThreadedOrderSink(fence: fence, engine: engine),
            link: engine,
            fenceAnswers: fence.answers,
            hasPingTargets: hasPingTargets,
            publicationInterval: publicationInterval,
            recorder: recorder
        )
    }
}
