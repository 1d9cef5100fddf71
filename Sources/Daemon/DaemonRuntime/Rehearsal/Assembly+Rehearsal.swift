import Config
package import DaemonRules
package import LinuxPlatform
package import LivesetEngine
import MessageAuthentication
package import NodeRuntime
import PoolChange
package import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// What a rehearsal puts in the place of the statefile and the host's own file.
package struct RehearsalStage: Sendable {
    let terms: RehearsalTerms
    let sharedState: RehearsalSharedState
    let start: EngineStart
    let file: IncarnationFile
    let fence: FenceBody

    /// Runs the fence loop on its thread, over a watchdog that only keeps times.
    package typealias FenceBody = @Sendable (FenceLink, Timing, consuming Poller) -> Void

    package init(
        terms: RehearsalTerms,
        sharedState: RehearsalSharedState,
        start: EngineStart,
        file: IncarnationFile,
        fence: @escaping FenceBody
    ) {
        self.terms = terms
        self.sharedState = sharedState
        self.start = start
        self.file = file
        self.fence = fence
    }
}

extension Daemon {
    /// Starts the threads of a rehearsal's engine.
    package func startLoops(_ start: RehearsalStart, on stage: RehearsalStage) throws(StartFailure)
        -> RunningParts
    {
        let assembly = Assembly(shared: start.shared, log: log, keys: keys, bridgeWaker: start.waker)
        let parts = try assembly.rehearse(start.found, on: stage)
        start.shared.rehearsal.state.withLock { $0.parts = parts }
        return parts
    }
}

// The three real loops around the real engine. Nothing here opens the watchdog or sysrq, or stops a guest.
extension Assembly {
    func rehearse(_ found: HeaderFound, on stage: RehearsalStage) throws(StartFailure) -> RunningParts {
        var settings = try engineSettings(found)
        // The rehearsal's views begin at view 0, and its configuration never changes.
        settings.configuration = 0
        settings.vacantAtFirst = shared.settings.pool?.vacant ?? HostSet()
        let device = try device(settings)
        do throws(SystemError) {
            return try rehearse(found, device, settings, stage)
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    private func rehearse(
        _ found: HeaderFound,
        _ device: consuming sending TransportDevice,
        _ settings: EngineSettings,
        _ stage: RehearsalStage
    ) throws(SystemError) -> RunningParts {
        let (wakers, header) = (try Wakers(), found.header)
        let generation = stage.terms.generation(beside: header.generation)
        let exchange = RoundExchange(
            hostCount: settings.hostCount,
            storage: wakers.storage,
            engine: wakers.engine
        )
        let transport = try LiveTransport(LiveValue(shared.settings.endpoints(header.hostNames)), keys: keys)
        {}
        let parts = try makeParts(header, wakers, transport.counters, device.paths, wasInherited: false, nil)
        let (poller, link, timing) = (Handover(try Poller(waker: wakers.fence)), parts.fence, settings.timing)
        _ = try PlatformThread.start(name: "hf-fence", priority: LoopPriority.fence) {
            stage.fence(link, timing, poller.take())
        }
        var threads = LoopThreads()
        try threads.startStorage(
            exchange: exchange,
            waker: wakers.storage,
            port: RehearsalStatefile(
                port(device, found, settings, parts.statefile),
                header: header,
                own: settings.own,
                terms: stage.terms,
                sharedState: stage.sharedState,
                authenticator: HMACAuthenticator(following: keys)
            ),
            codec: StatefileCodec(geometry: header.geometry, generation: generation),
            ioDeadline: settings.timing.ioDeadline,
            authenticator: HMACAuthenticator(following: keys),
            parts: parts
        )
        let engineParts = try prepareEngine(
            settings,
            from: stage.start,
            generation: generation,
            file: stage.file,
            parts,
            wakers,
            transport,
            exchange
        )
        try threads.startEngine(engineParts, waker: wakers.engine)
        reportGrants(threads)
        reportStatefile(found)
        return parts
    }
}
