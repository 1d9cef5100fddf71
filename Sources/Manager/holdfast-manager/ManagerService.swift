import Config
import Control
import DaemonAPI
import FoundationEssentials
import Hypervisors
import LinuxPlatform
import Logging
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolChange
import PoolModel
import Statefile
import StorageAccess
import Synchronization

/// Assembles and runs the manager.
///
/// The manager's loop runs on the main thread. docs/internals/architecture.md lists the other threads.
final class ManagerService {
    let settings: DaemonSettings
    private let monitor: ConfigurationMonitor
    private var keys: RecordKeys { monitor.keys }
    private let signals: StopSignals
    let log: ManagerLog
    private let boot: String
    private var unstartedStore: RecordStore?
    private var monitoring: MonitoringService?
    private var copies: LocalCopyFile?
    private var guestLock: StaleWriteGuard

    /// Why the control socket's thread ended, for the main thread.
    private final class SocketErrorState: Sendable {
        let text = Mutex<String?>(nil)
    }

    init(settings: DaemonSettings, monitor: ConfigurationMonitor) throws(ManagerFailure) {
        self.settings = settings
        self.monitor = monitor
        Heap.shareBetweenThreads()
        do {
            signals = try StopSignals()
            log = try ManagerLog(host: settings.host.name)
        } catch {
            throw ManagerFailure(.system, "the manager cannot start: \(error)")
        }
        guard let id = BootID(readingFrom: settings.host.bootIDFile) else {
            throw ManagerFailure(
                .configuration,
                "host.boot-id-file = \(settings.host.bootIDFile) holds no boot id (a UUID); fix the path"
            )
        }
        boot = String(id.rawValue, radix: 16)
        for directory in [settings.paths.runDirectory, settings.paths.guestDirectory] {
            do {
                try Directory.make(directory)
            } catch {
                throw ManagerFailure(
                    .cannotCreate,
                    "the directory \(directory) cannot be made (\(error)); make it, for root only"
                )
            }
        }
        guestLock = StaleWriteGuard(lockPath: ManagerService.guestLockPath(settings), lateWriteWait: .zero)
    }

    /// The boot for the pool record, which a soft reboot changes too; it ends the maintenance of a shutdown.
    ///
    /// The driver keeps the kernel's boot id, so it would still find a guest that has survived.
    private var systemBoot: String {
        let file = settings.paths.runDirectory + "/" + PathSettings.shutdownFileName
        return boot + (SmallFile.firstLine(of: file).map { "+" + $0 } ?? "")
    }

    /// The lock in the guest directory, held by the manager that owns the guests.
    private static func guestLockPath(_ settings: DaemonSettings) -> String {
        settings.paths.guestDirectory + "/manager.lock"
    }

    /// The path of `holdfast`: beside this program in a build directory, else in the `bin` beside its `sbin`.
    private static var commandLine: String {
        let directory = URL(fileURLWithPath: Directory.target(ofLink: "/proc/self/exe") ?? "/usr/sbin/")
            .deletingLastPathComponent().path
        return SmallFile.exists(directory + "/holdfast")
            ? directory + "/holdfast" : directory + "/../bin/holdfast"
    }

    /// What `--check-config` prints.
    static func summary(_ settings: DaemonSettings) -> String {
        """
        \(settings.file): correct
        \(settings.manager.memoryMiB) MiB for guests, \
        their runtime files in \(settings.paths.guestDirectory)
        guest-cgroup \(settings.fencing.guestCgroup ?? "none: a fence cannot prove that guests are stopped")
        statefile \(settings.statefile.path), daemon \(settings.paths.daemonSocket), own socket \
        \(settings.paths.managerSocket)
        """
    }

    /// Runs until it is asked to stop; the guests keep running.
    func run() throws(ManagerFailure) {
        defer { log.close() }
        try waitForGuestLock()
        let failure = SocketErrorState()
        let waker: Waker
        do throws(SystemError) { waker = try Waker() } catch { throw ManagerService.cannotStart(error) }
        var poller = try makePoller(waker)
        let loop = try begin(waker, failure)
        while true {
            let next = loop.turn()
            monitoring?.applyAlertSettings()
            if loop.ownsRecordArea, let store = unstartedStore.take() {
                do throws(SystemError) { try startStore(store) } catch {
                    throw ManagerService.cannotStart(error)
                }
            }
            if let text = failure.text.withLock({ $0 }) { throw ManagerFailure(.system, text) }
            if let signal = signals.next()
                ?? (monitor.needsRestart(loop.liveset) ? "the pool's settings changed" : nil)
            {
                let count = loop.guestCount
                // Do not mark guests as unwatched in a host shutdown, when nobody changes them any more.
                if count > 0, !SystemState.isStopping {
                    loop.stopWatching()
                }
                copies?.flush()
                log.logger.notice(
                    "the manager stops (\(signal)); \(count) guests keep running here, and its next start finds them"
                )
                return
            }
            poller.wait(until: next)
        }
    }

    private static func cannotStart(_ error: any Error) -> ManagerFailure {
        ManagerFailure(.system, "the manager cannot start: \(error)")
    }

    /// Waits for signals and for the loop's waker.
    private func makePoller(_ waker: Waker) throws(ManagerFailure) -> Poller {
        do throws(SystemError) {
            let poller = try Poller(waker: waker)
            try poller.watch(signals.descriptor)
            return poller
        } catch {
            throw ManagerService.cannotStart(error)
        }
    }

    /// Finds the guests, then starts the threads.
    private func begin(_ waker: Waker, _ failure: SocketErrorState) throws(ManagerFailure) -> ManagerLoop {
        do {
            let store = try RecordStore(loopWaker: waker)
            unstartedStore = store
            let shared = ManagerSharedState(host: settings.host.name, waker: waker)
            let jobs = BlockingJobs(settings, shared: shared)

            copies = try LocalCopyFile(
                directory: settings.paths.stateDirectory,
                hostIdentity: settings.hostIdentity
            ) { log.logger.warning("\($0)") }
            let loop = makeLoop(store, shared, try makeDriver(waker), makeDRBD(waker))
            try loop.begin()
            // Publish first, so that the socket never answers from a view that lacks the local copy.
            loop.publish()
            var router = ManagerRouter.make(shared)
            monitoring = try startServices(shared, jobs, &router)
            try serve(router, failure, waker)
            return loop
        } catch let error as HypervisorError {
            throw ManagerFailure(.cannotCreate, error.description)
        } catch {
            throw ManagerService.cannotStart(error)
        }
    }

    /// Waits briefly for a previous manager to exit, so that two managers never share the guests.
    private func waitForGuestLock() throws(ManagerFailure) {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(10)
        while !guestLock.isOver(now: clock.now()) {
            if case .noLockFile(let error) = guestLock.obstacle {
                throw ManagerFailure(
                    .cannotCreate,
                    "\(error): the manager cannot write its guest directory, so this host starts no VM; repair that"
                        + " file system"
                )
            }
            guard clock.now() < deadline else {
                throw ManagerFailure(
                    .alreadyRuns,
                    "\(ManagerService.guestLockPath(settings)) is locked: another holdfast-manager runs on this host;"
                        + " stop it first"
                )
            }
            clock.sleep(until: clock.now() + .milliseconds(100))
        }
    }

    private func makeDriver(_ waker: Waker) throws(HypervisorError) -> any HypervisorDriver {
        let manager = settings.manager
        var common = DriverSettings(
            boot: boot,
            directory: settings.paths.guestDirectory,
            guestCgroup: settings.fencing.guestCgroup,
            totalMiB: settings.manager.memoryMiB
        )
        common.keyedDigest = { [keys] in keys.digest(of: $0) }
        var address = LibvirtAddress(
            uri: manager.libvirtURI,
            runDirectory: manager.libvirtRunDirectory,
            migrationURI: settings.migrationURI
        )
        address.directories = LibvirtDirectories(
            program: ManagerService.commandLine,
            runDirectory: settings.paths.runDirectory
        )
        return try LibvirtDriver(address, common) { waker.wake() }
    }

    private func makeDRBD(_ waker: Waker) -> DRBDDriver {
        let prefix = URL(fileURLWithPath: ManagerService.commandLine).standardized.deletingLastPathComponent()
            .deletingLastPathComponent()
        return DRBDDriver(
            handler: prefix.path + "/libexec/holdfast/drbd-handler",
            libvirtURI: settings.manager.libvirtURI,
            ends: { [keys, settings] mirror in
                // One failure abandons a new mirror. Later the action is repeated, and a guest may wait.
                let networks = try DaemonClient(path: settings.paths.daemonSocket)
                    .status(retryingFor: mirror.stage == .creating ? .seconds(30) : .zero).networks
                let (network, peer) = (
                    networks.first { $0.name == mirror.layout.network } ?? networks.last,
                    mirror.peer(of: settings.host.name)
                )
                let ends = [network?.bind, network?.peers?[peer]].compactMap {
                    SocketAddress($0 ?? "", defaultPort: 1)
                }
                guard ends.count == 2 else { throw ToolFailure("the pool has no address of \(peer)") }
                let halves = [1, 2].map {
                    keys.digest(of: Array("mirror \(mirror.path) \($0)".utf8)).suffix(16)
                }
                return DRBDResource.Ends(own: ends[0], peer: ends[1], secret: halves.joined())
            },
            key: { [keys] in String(keys.digest(of: []).suffix(16)) },
            changed: { waker.wake() }
        )
    }

    private func makeLoop(
        _ store: RecordStore,
        _ shared: ManagerSharedState,
        _ driver: any HypervisorDriver,
        _ drbd: DRBDDriver
    ) -> ManagerLoop {
        let interval = settings.timing.derived.recordReadInterval
        return ManagerLoop(
            settings: ManagerLoop.Settings(
                host: settings.host.name,
                boot: systemBoot,
                readInterval: interval,
                migrationURI: settings.migrationURI
            ),
            daemon: DaemonClient(path: settings.paths.daemonSocket),
            driver: driver,
            store: store,
            host: LinuxHost(),
            operators: shared,
            copies: copies,
            drbd: drbd,
            log: LoopLog(log.logger)
        )
    }

    private func startStore(_ store: RecordStore) throws(SystemError) {
        // Where the state directory cannot be read, the daemon says where the pool is.
        let present = (try? settings.followingMoves()) ?? settings
        try store.start(
            source: present.statefile.source,
            hostName: settings.host.name,
            keys: keys,
            lockPath: settings.paths.runDirectory + "/manager.lock"
        )
    }

    private func serve(_ router: AdminRouter, _ failure: SocketErrorState, _ waker: Waker) throws(SystemError)
    {
        let server = AdminServer(
            path: settings.paths.managerSocket,
            router: router,
            lookers: DaemonSettings.lookers
        )
        _ = try PlatformThread.start(name: "hf-socket") {
            do throws(AdminServerError) {
                try server.run()
            } catch {
                failure.text.withLock { $0 = error.description }
                waker.wake()
            }
        }
    }
}
