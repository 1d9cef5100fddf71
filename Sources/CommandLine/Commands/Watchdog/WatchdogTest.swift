import ArgumentParser
import Config
import DaemonAPI
import Glibc
import LinuxPlatform
import NodeRuntime
import PoolModel

struct WatchdogTest: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Let the watchdog reset this host, to see that it does and after how long.",
        discussion: """
            This works only on a host that is in maintenance and runs no guest. The \
            command opens the device, does not feed it, and measures the time. After the reboot, 'holdfast \
            watchdog info' shows how long the reset took.

            EXAMPLE: holdfast host maintenance on && holdfast watchdog test
            """
    )

    @Option(
        help: ArgumentHelp(
            "The configuration of this host. (default: \(DaemonSettings.defaultFile))",
            valueName: "file"
        ),
        completion: .file(extensions: ["toml"])
    )
    var config: String?

    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection

    func run() throws {
        let settings = try DaemonSettings.read(config)
        if let obstacle = WatchdogTest.obstacle(to: try connection.ask(.daemon, StatusCommand())) {
            throw CommandFailure(.refused, obstacle)
        }
        let fencing = settings.fencing
        let wanted = settings.timing.derived.watchdog
        try confirmation.ask("This host will be reset by \(fencing.watchdog) within about \(wanted).")
        sync()
        let device: WatchdogDevice
        do throws(WatchdogError) {
            device = try WatchdogDevice.open(
                fencing.watchdog,
                timeout: wanted,
                allowSoftdog: fencing.allowSoftdog,
                isTimeMeasured: true
            )
        } catch {
            let holders = WatchdogHolder.all(of: fencing.watchdog).map(\.description)
            throw CommandFailure(.refused, "\(error)" + (holders.isEmpty ? "" : "; held by \(holders)"))
        }
        try waitForReset(device, settings.paths.stateDirectory)
    }

    /// Why this host must not be reset for a test; nil if it may be.
    static func obstacle(to status: StatusReport) -> String? {
        let host = status.host
        if status.hasGuests {
            return "guests run on \(host), or may run: run 'holdfast host maintenance on'"
        }
        if status.phase != .left {
            return
                "\(host) is \(status.phase.rawValue) and has not left the pool; "
                + "first run 'holdfast host maintenance on'"
        }
        if status.fencing.isUnstoppable == true {
            return
                "the watchdog of \(host) cannot be stopped (nowayout), so the daemon keeps feeding it: load"
                + " its driver without nowayout for the test"
        }
        if status.fencing.isArmed {
            return "the daemon of \(host) still holds the watchdog: wait until it is disarmed"
        }
        return nil
    }

    /// Keeps writing the elapsed time to disk, and throws if the device does not reset the host.
    private func waitForReset(_ device: consuming WatchdogDevice, _ directory: String) throws {
        let clock = BootClock()
        let start = clock.now()
        var record = WatchdogRecord(
            boot: WatchdogRecord.presentBoot,
            identity: device.facts.identity,
            timeoutSeconds: Int(device.facts.timeoutSeconds),
            livedMilliseconds: 0
        )
        let limit = device.timeout * 2 + .seconds(5)
        print(
            "\(device.facts.path) (\(record.identity)) is armed with W = \(record.timeoutSeconds) s and not fed"
        )
        while clock.now() - start < limit {
            record.livedMilliseconds = (clock.now() - start).inMilliseconds
            try record.write(to: directory)
            if record.livedMilliseconds % 1000 < 100 {
                print("unfed for \(record.livedMilliseconds / 1000) s")
            }
            fflush(nil)
            clock.sleep(until: clock.now() + .milliseconds(100))
        }
        throw CommandFailure(
            .refused,
            "the watchdog did not reset this host within \(limit): do not rely on it. It stays armed, so that a"
                + " reset may still come; see docs/how-to/watchdogs.md for the driver, and the firmware's settings"
        )
    }
}
