import Config
import Control
import DaemonAPI
import DaemonRules
import Health
import HeartbeatWire
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout

/// The state with which a daemon run starts its engine.
struct RunStart: Sendable {
    var engine: EngineStart
    /// The host, pool and hardware to which this run's records belong.
    var binding: IncarnationBinding
    /// A watchdog descriptor that outlived the former daemon.
    var inheritedWatchdog: Int32?
    /// A disarmed watchdog that cannot be stopped and is fed from the start (`DisarmedWatchdog`).
    var disarmedWatchdog: Int32?
}

/// Builds the running parts after the header is read: links, then loops, then service threads.
///
/// The daemon uses it once in each run, after it has found the statefile. It hands each loop to the thread
/// that owns it from then on, and publishes the `RunningParts` in `DaemonSharedState`. `Bridge` then takes
/// over.
///
/// The memory of the real-time loops is allocated here, before they start. A failure ends the daemon with a
/// `StartFailure`.
struct Assembly {
    let shared: DaemonSharedState
    let log: DaemonLog
    let keys: LiveKeys
    let bridgeWaker: Waker
    /// Nil below XAPI.
    let gate: HostGate?

    /// Builds everything and starts the threads.
    func start(_ found: HeaderFound, run: RunStart, _ mailbox: RecoveryMailbox?) throws(StartFailure) {
        let engineSettings = try engineSettings(found)
        let device = try device(engineSettings)
        var hostKeys: HostKeys?
        do throws(ConfigError) {
            if shared.settings.pool != nil { hostKeys = try shared.hostKeys() }
        } catch {
            throw StartFailure(.configuration, error.description)
        }
        do throws(SystemError) {
            try start(found, device, engineSettings, run, mailbox)
            if let hostKeys, let parts = shared.parts {
                try DaemonChangePort.start(
                    shared,
                    parts,
                    log: log,
                    hostKeys: hostKeys,
                    own: engineSettings.own
                )
            }
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    func engineSettings(_ found: HeaderFound) throws(StartFailure) -> EngineSettings {
        let settings = shared.settings
        var engineSettings: EngineSettings
        do throws(ConfigError) {
            engineSettings = try settings.engineSettings(
                header: HeaderFacts(found.header)
            )
        } catch {
            throw StartFailure(.configuration, error.description)
        }
        engineSettings.release = Release(HoldfastVersion.text)
        engineSettings.origin = MachineIdentity.origin(settings)
        engineSettings.pathMayRepeatWrites = settings.statefile.pathMayRepeatWrites(found.facts)
        return engineSettings
    }

    func device(_ engineSettings: EngineSettings) throws(StartFailure) -> sending TransportDevice {
        do throws(StatefileError) {
            let use = StatefileUse(.readWrite, .rounds, timeout: engineSettings.timing.ioDeadline)
            return try shared.settings.statefile.source.device(for: use)
        } catch {
            throw StartFailure(.configuration, error.description)
        }
    }

    /// One waker per thread.
    struct Wakers {
        let engine: Waker
        let fence: Waker
        let storage: Waker
        let persister: Waker
        let guestStopper: Waker
        let flight: Waker

        init() throws(SystemError) {
            engine = try Waker()
            fence = try Waker()
            storage = try Waker()
            persister = try Waker()
            guestStopper = try Waker()
            flight = try Waker()
        }
    }

    private func start(
        _ found: HeaderFound,
        _ device: consuming sending TransportDevice,
        _ engineSettings: EngineSettings,
        _ run: RunStart,
        _ mailbox: RecoveryMailbox?
    ) throws(SystemError) {
        let wakers = try Wakers()
        let rows = engineSettings.hostCount
        let exchange = RoundExchange(hostCount: rows, storage: wakers.storage, engine: wakers.engine)
        let endpoints = LiveValue(shared.settings.endpoints(found.header.hostNames))
        let store = try ConfigurationService(shared, keys: keys, endpoints: endpoints)
        let news = AreaNews(own: engineSettings.own) { [bridgeWaker] in bridgeWaker.wake() }
        let transport = try LiveTransport(endpoints, keys: keys, mailbox: mailbox, areaNews: news) {
            store?.knock()
        }
        var parts = try makeParts(
            found.header,
            wakers,
            transport.counters,
            device.paths,
            wasInherited: run.inheritedWatchdog != nil,
            try makeFlight(found.header, wakers, engineSettings.own)
        )
        (parts.areaNews, parts.configuration, parts.gate) = (news, store, gate)
        var threads = LoopThreads()
        try threads.startFence(
            link: parts.fence,
            waker: wakers.fence,
            settings: shared.settings,
            inherited: run.disarmedWatchdog ?? run.inheritedWatchdog,
            isDisarmed: run.disarmedWatchdog != nil,
            mayBeCounting: shared.guests.mayHaveInherited,
            report: parts.watchdog,
            gate: parts.gate,
            timing: fenceTiming(engineSettings, run),
            fire: makeTrigger()
        )
        try threads.startStorage(
            exchange: exchange,
            waker: wakers.storage,
            port: port(device, found, engineSettings, parts.statefile),
            codec: found.header.codec,
            ioDeadline: engineSettings.timing.ioDeadline,
            authenticator: HMACAuthenticator(following: keys),
            parts: parts
        )
        try startServices(parts, wakers)
        let engineParts = try prepareEngine(
            engineSettings,
            from: run.engine,
            generation: found.header.generation,
            file: IncarnationFile(directory: shared.settings.paths.stateDirectory, binding: run.binding),
            parts,
            wakers,
            transport,
            exchange
        )
        _ = shared.showGuests(to: parts.engineClient)
        shared.begin(parts)
        try threads.startEngine(engineParts, waker: wakers.engine)
        if let gate = parts.gate { try GateThread.start(gate, shared, parts, log) }
        if shared.settings.xapi == nil {
            try FormatMonitor(shared: shared, log: log, keys: keys).start(parts, switchesOn: found.switchesOn)
        }
        reportGrants(threads)
        reportSendRoom(parts.counters)
        reportStatefile(found)
    }

    private func makeParts(
        _ header: StatefileHeader,
        _ wakers: Wakers,
        _ counters: [NetworkCounters],
        _ paths: [PathFigures],
        wasInherited: Bool,
        _ flight: FlightParts?
    ) throws(SystemError) -> RunningParts {
        let link = EngineLink(engine: wakers.engine, bridge: bridgeWaker, persister: wakers.persister)
        return RunningParts(
            header: header,
            engine: link,
            fence: FenceLink(
                fence: wakers.fence,
                engine: wakers.engine,
                guestStopper: WakerPair(wakers.guestStopper, wakers.flight)
            ),
            engineClient: try EngineClient(link: link),
            storage: Snapshot(),
            statefile: StatefileProgress(bridge: bridgeWaker, paths: paths),
            watchdog: WatchdogReport(bridge: bridgeWaker),
            counters: counters,
            wasWatchdogInherited: wasInherited,
            flight: flight
        )
    }

    private func makeFlight(
        _ header: StatefileHeader,
        _ wakers: Wakers,
        _ own: HostIndex
    ) throws(SystemError) -> FlightParts? {
        let rowCount = header.hostNames.count
        guard let bytes = shared.settings.flight.byteCount(forRows: rowCount) else { return nil }
        let ring = FlightRing(byteCount: bytes, hostCount: rowCount)
        let directory = FlightDirectory(
            directory: shared.settings.paths.flightDirectory,
            limit: shared.settings.flight.fileLimit
        )
        let store = try FlightStore(
            ring: ring,
            directory: directory,
            own: own,
            hostNames: header.hostNames.indices.map(header.name),
            log: log,
            waker: wakers.flight
        )
        return FlightParts(ring: ring, store: store)
    }

    /// Starts the threads that serve the engine, and returns what its own thread needs.
    private func prepareEngine(
        _ settings: EngineSettings,
        from start: EngineStart,
        generation: PoolGeneration,
        file: IncarnationFile,
        _ parts: RunningParts,
        _ wakers: Wakers,
        _ transport: consuming sending LiveTransport,
        _ exchange: RoundExchange
    ) throws(SystemError) -> sending EngineParts {
        _ = try ServiceThreads.startPersister(
            link: parts.engine,
            waker: wakers.persister,
            file: file,
            boot: start.boot,
            log: log
        )
        let links = SharedLinkState()
        try LinkFollower.start(shared, showingOn: links, log: log)
        let targets = pingTargets()
        try ServiceThreads.startPingTargets(
            targets,
            link: parts.engine,
            shared: shared,
            timing: settings.timing
        )
        return EngineParts(
            settings: settings,
            start: start,
            codec: HeartbeatCodec(generation: generation, hostCount: settings.hostCount),
            authenticator: HMACAuthenticator(following: keys),
            transport: transport,
            links: SharedLinks(links),
            exchange: exchange,
            fence: parts.fence,
            engine: parts.engine,
            hasPingTargets: !targets.isEmpty,
            flight: parts.flight?.ring,
            publicationInterval: shared.settings.pace.status
        )
    }

    private func startServices(_ parts: RunningParts, _ wakers: Wakers) throws(SystemError) {
        _ = try ServiceThreads.startGuestStopper(
            parts: parts,
            shared: shared,
            waker: wakers.guestStopper,
            log: log
        )
        let (fence, engine) = (parts.fence, parts.engine)
        try parts.flight?.store.start(pollingEvery: shared.settings.pace.flight) {
            // Delay the save on a host that withdraws: it is reset unless its incarnation file is synced in
            // time, so that file gets the disk first.
            let withdraws = engine.status.read().map { $0.peers[$0.own].mayWithdraw } == true
            return withdraws && !fence.isGuestStopOrdered ? fence.fenceLimit * 0.5 : .zero
        } isFencing: {
            fence.isGuestStopOrdered || fence.fenceReason != nil
        }
    }

    /// The times with the read-back watchdog timeout W of an inherited device, if any.
    private func fenceTiming(_ settings: EngineSettings, _ run: RunStart) -> Timing {
        run.engine.inheritedWatchdog.map { settings.timing.withWatchdog(readBack: $0) } ?? settings.timing
    }

    func port(
        _ device: consuming sending TransportDevice,
        _ found: HeaderFound,
        _ engineSettings: EngineSettings,
        _ report: StatefileProgress
    ) -> sending DeviceStatefile<TransportDevice> {
        DeviceStatefile(
            device: device,
            own: engineSettings.own,
            codec: found.header.codec,
            ioDeadline: engineSettings.timing.ioDeadline,
            staleWrites: StaleWriteGuard(
                lockPath: shared.settings.paths.runDirectory + "/holdfastd.lock",
                bound: shared.settings.statefile.source.formerWritesBound(found.facts)
            ),
            report: report
        )
    }

    // MARK: networks

    private func pingTargets() -> [(network: Int, pingTarget: SocketAddress, source: SocketAddress)] {
        shared.settings.heartbeat.networks.enumerated().compactMap { index, network in
            guard let pingTarget = network.pingTarget, let source = SocketAddress(network.bind) else {
                return nil
            }
            guard let address = SocketAddress(bytes: pingTarget.bytes, port: 0, zone: pingTarget.zone) else {
                return nil
            }
            return (index, address, source)
        }
    }

    // MARK: warnings

    private func makeTrigger() -> sending SystemFire {
        let path = shared.settings.fencing.sysrq
        let trigger = SystemFire(sysrqPath: path, end: shared.settings.fencing.end)
        if !trigger.hasSysrq { warn(SafetyWarnings.noSysrq(path)) }
        return trigger
    }

    private func reportGrants(_ threads: LoopThreads) {
        for (thread, grant) in threads.grants {
            if let warning = SafetyWarnings.notRealtime(thread, grant) { warn(warning) }
        }
    }

    private func reportSendRoom(_ counters: [NetworkCounters]) {
        for (network, counters) in zip(shared.settings.heartbeat.networks, counters) {
            let figures = counters.figures
            let peers = network.peers.count
            guard figures.openError == 0,
                let warning = SafetyWarnings.smallSendRoom(
                    network.name,
                    bytes: figures.sendRoom,
                    peers: peers
                )
            else { continue }
            warn(warning)
        }
    }

    private func reportStatefile(_ found: HeaderFound) {
        let header = found.header
        log.write(
            .statefileError,
            .info,
            "statefile \(shared.settings.statefile.path) read: hosts"
                + " \(header.hostList),"
                + " largest D = \(header.largestD)"
        )
        if let warning = SafetyWarnings.otherTimes(shared.settings.timing, pool: header.timing) {
            warn(warning)
        }
        if let warning = SafetyWarnings.otherMajorityLease(shared.settings, header) { warn(warning) }
        if let warning = SafetyWarnings.moved(shared.settings) { warn(warning) }
        if let warning = SafetyWarnings.repeatsDenied(shared.settings.statefile, found.facts) {
            warn(warning)
        }
        guard !found.facts.isDirect else { return }
        warn(
            Condition(.noDirectIO, ["path": shared.settings.statefile.path])
        )
    }

    private func warn(_ warning: Condition) { if shared.warn(warning) { log.weakened(warning) } }
}
