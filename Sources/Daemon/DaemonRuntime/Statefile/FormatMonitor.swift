import Config
import Control
import DaemonAPI
import Glibc
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout

/// Restarts the daemon when the statefile is formatted again, because an engine cannot switch statefiles.
///
/// The monitor polls only while this host is disarmed, as in a disabled pool. It runs on a separate thread,
/// because the storage may hang.
struct FormatMonitor: Sendable {
    let shared: DaemonSharedState
    let log: DaemonLog
    let keys: LiveKeys

    /// How soon a new format is seen.
    private static let interval = TimeSpan.milliseconds(250)

    /// Starts the thread, which lives as long as the process.
    ///
    /// `switchesOn` means that the statefile comes from a recovery, and the pool has not been active since.
    func start(_ parts: RunningParts, switchesOn: Bool) throws(SystemError) {
        _ = try PlatformThread.start(name: "hf-format") {
            if switchesOn { self.switchOn(parts) }
            self.run(parts)
        }
    }

    /// Enables the pool; every host does this, so it does not depend on the host that ran the command.
    private func switchOn(_ parts: RunningParts) {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(60)
        while clock.now() < deadline {
            // The engine refuses until this run has its incarnation number.
            if parts.engineClient.ask(.enable) == .accepted { return }
            clock.sleep(until: clock.now() + FormatMonitor.interval)
        }
    }

    private func run(_ parts: RunningParts) {
        let clock = BootClock()
        while true {
            clock.sleep(until: clock.now() + shared.settings.pace.format)
            guard isDisarmed(parts) else { continue }
            watch(parts, clock)
        }
    }

    private func isDisarmed(_ parts: RunningParts) -> Bool {
        guard parts.fence.phase.isDisarmed, let status = parts.engine.status.read() else { return false }
        return status.phase != .member && status.phase != .leaving
    }

    /// Keeps one path to the statefile open as long as this host is disarmed.
    private func watch(_ parts: RunningParts, _ clock: BootClock) {
        var authenticator = HMACAuthenticator(following: keys)
        do throws(StatefileError) {
            var device = try shared.settings.statefile.source.device(for: StatefileUse(.read, .tool))
            while isDisarmed(parts) {
                // Use the newest parts, because hosts may have joined since this run began.
                let parts = shared.parts ?? parts
                _ = try device.open(until: ToolTimeouts.deadline)
                let header = try device.readHeader(
                    authenticator: &authenticator,
                    until: ToolTimeouts.deadline
                )
                guard header.generation == parts.header.generation else {
                    return restart(clock)
                }
                clock.sleep(until: clock.now() + FormatMonitor.interval)
            }
        } catch {
            // The rounds report storage failures. Just retry here.
            clock.sleep(until: clock.now() + .seconds(1))
        }
    }

    private func restart(_ clock: BootClock) {
        log.write(
            .statefileMove,
            .notice,
            "the pool's statefile was formatted again: the daemon restarts to follow it"
        )
        // The unit, or the lab, starts the next run at once.
        kill(getpid(), SIGTERM)
        clock.sleep(until: clock.now() + .seconds(10))
    }
}
