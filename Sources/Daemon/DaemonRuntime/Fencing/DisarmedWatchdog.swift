import Config
import Control
import DaemonAPI
import LinuxPlatform
import NodeRuntime
import PoolModel

/// A watchdog that was disarmed by permit but keeps counting, because its driver has *nowayout*.
///
/// The watchdog must be fed as long as this host runs (decision 0061). The main thread calls `feed` until the
/// fence loop takes over. A `WatchdogFeeder` feeds it while no daemon runs. Main thread only.
final class DisarmedWatchdog {
    private let settings: DaemonSettings
    private let log: DaemonLog
    private var device: WatchdogDevice?

    /// The name in systemd's descriptor store for a watchdog that must be fed at once, without a lease.
    static let storedName = "watchdog-unstoppable"

    init(settings: DaemonSettings, log: DaemonLog) {
        self.settings = settings
        self.log = log
    }

    private var feeder: WatchdogFeeder { WatchdogFeeder(directory: settings.paths.runDirectory) }

    /// Takes over and feeds such a watchdog at startup, if there is one.
    ///
    /// `stored` is the descriptor that systemd kept. If `isResuming`, this host may still be a member. An
    /// active device without a holder then enforces the host's lease, so it is left alone ([LEASE-2]).
    func takeOver(stored: Int32?, isResuming: Bool) throws(StartFailure) {
        let hadFeeder: Bool
        do throws(SystemError) {
            hadFeeder = try feeder.end(deadline: BootClock().now() + .seconds(5))
        } catch {
            throw StartFailure(
                .system,
                "\(error): the process that feeds the watchdog for a former daemon does not end, so this host"
                    + " could not be fenced; end the process that \(feeder.path) names, then start the daemon again"
            )
        }
        let path = settings.fencing.watchdog
        let kernel = WatchdogSysfs(path)
        let isLeftCounting = !isResuming && kernel.state == "active" && kernel.hasNoWayOut == true
        guard stored != nil || hadFeeder || isLeftCounting else { return }
        do throws(WatchdogError) {
            device = try open(stored)
            log.write(
                .watchdogArmed,
                .notice,
                "the watchdog \(path) cannot be stopped (nowayout) and was already running: the daemon feeds it"
            )
        } catch {
            log.write(.watchdogFailed, .error, "\(error)", ["REASON": "watchdog"])
        }
    }

    private func open(_ stored: Int32?) throws(WatchdogError) -> WatchdogDevice {
        let fencing = settings.fencing
        let timeout = settings.timing.derived.watchdog
        guard let stored else {
            return try WatchdogDevice.open(
                fencing.watchdog,
                timeout: timeout,
                allowSoftdog: fencing.allowSoftdog,
                isTimeMeasured: fencing.isWatchdogTimeMeasured
            )
        }
        var kept = try WatchdogDevice.adopt(
            Descriptor(owning: stored),
            path: fencing.watchdog,
            isTimeMeasured: fencing.isWatchdogTimeMeasured
        )
        _ = try kept.setTimeout(timeout)
        return kept
    }

    /// Feeds the device, if there is one, and returns when to feed it next.
    func feed(now: MonotonicInstant) -> MonotonicInstant {
        guard let timeout = device?.timeout else { return .distantFuture }
        _ = device?.feed()
        return now + timeout / 4
    }

    /// Gives the watchdog to the fence loop, whose thread adopts the descriptor; nil when no device is held.
    func handOver() -> Int32? {
        guard let held = device.take() else { return nil }
        return held.release()
    }

    /// At exit, starts a feeder process if this object or the fence loop holds an unstoppable device.
    func leaveFeeder(ifHeldBy fence: FenceLink?) {
        guard device != nil || fence?.phase == .unstoppable else { return }
        let path = settings.fencing.watchdog
        guard let number = device?.descriptorNumber ?? OpenDescriptors.number(of: path) else { return }
        do throws(SystemError) {
            let process = try feeder.start(
                program: OwnProgram.running,
                arguments: ["--feed-watchdog"],
                device: number
            )
            log.write(
                .daemonStopping,
                .warning,
                "the watchdog \(path) cannot be stopped (nowayout): process \(process) feeds it until the"
                    + " daemon is started again or this host shuts down; killing that process resets this"
                    + " host within ten minutes"
            )
        } catch {
            log.write(
                .daemonStopping,
                .critical,
                "\(error): the watchdog \(path) cannot be stopped (nowayout), and nobody feeds it once this"
                    + " daemon has ended: this host will be reset; start the daemon again at once"
            )
        }
    }
}
