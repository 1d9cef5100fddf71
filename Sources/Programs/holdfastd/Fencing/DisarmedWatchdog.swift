import DaemonConfig
import JournalLog
import LinuxPlatform
import NodeRuntime
import PoolModel

/// A watchdog that was disarmed by permit and counts on, for its driver cannot be stopped (*nowayout*).
///
/// Somebody feeds it for as long as this host runs (docs/decisions/0061): the daemon's fence loop; before
/// that the main thread, by `feed`; while no daemon runs, a `WatchdogFeeder`. Main thread only.
final class DisarmedWatchdog {
    private let settings: DaemonSettings
    private let log: DaemonLog
    private var device: WatchdogDevice?

    /// The name in systemd's store of descriptors of one that is to be fed at once, without a lease.
    static let storedName = "watchdog-unstoppable"

    /// Nothing is known of one yet.
    init(settings: DaemonSettings, log: DaemonLog) {
        self.settings = settings
        self.log = log
    }

    private var feeder: WatchdogFeeder { WatchdogFeeder(directory: settings.paths.runDirectory) }

    /// Looks for one at the start of a run, takes it over and feeds it.
    ///
    /// `stored` is the descriptor that systemd kept of it. `isResuming`: this host may be a member still, and
    /// a device that counts without anybody's hand on it is then the one that its lease was fed to: left
    /// alone ([LEASE-2]).
    func takeOver(stored: Int32?, isResuming: Bool) throws(StartFailure) {
        let hadFeeder: Bool
        do throws(SystemError) {
            hadFeeder = try feeder.end(deadline: BootClock().now() + .seconds(5))
        } catch {
            throw StartFailure(
                .system,
                "\(error): the process that feeds the watchdog for a former daemon does not end, so this host could"
                    + " not be fenced; end the process that \(feeder.path) names, then start the daemon anew"
            )
        }
        let path = settings.fencing.watchdog
        let kernel = WatchdogSysfs(path)
        let isLeftCounting = !isResuming && kernel.state == "active" && kernel.hasNoWayOut == true
        guard stored != nil || hadFeeder || isLeftCounting else { return }
        do throws(WatchdogError) {
            device = try open(stored)
            log.note(
                .watchdogArmed,
                .notice,
                "the watchdog \(path) cannot be stopped (nowayout) and counts from before this start: it is fed"
            )
        } catch {
            log.note(.watchdogFailed, .error, "\(error)", ["REASON": "watchdog"])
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

    /// Feeds it, if it is here; when to come again.
    func feed(now: MonotonicInstant) -> MonotonicInstant {
        guard let timeout = device?.timeout else { return .distantFuture }
        _ = device?.feed()
        return now + timeout / 4
    }

    /// Gives it to the fence loop, whose thread adopts the descriptor; nil when there is none.
    func handOver() -> Int32? {
        guard let held = device.take() else { return nil }
        return held.release()
    }

    /// The daemon ends: where the device counts on, here or in the fence loop, leaves a process behind that
    /// feeds it.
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
            log.note(
                .daemonStopping,
                .warning,
                "the watchdog \(path) cannot be stopped (nowayout): process \(process) feeds it until the daemon is"
                    + " started anew or this host shuts down; ending it resets this host within ten minutes"
            )
        } catch {
            log.note(
                .daemonStopping,
                .critical,
                "\(error): the watchdog \(path) cannot be stopped (nowayout), and nobody feeds it once this daemon"
                    + " has ended: this host is reset; start the daemon anew at once"
            )
        }
    }
}
