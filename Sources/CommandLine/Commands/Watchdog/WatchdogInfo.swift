import ArgumentParser
import Config
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel

struct WatchdogInfo: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "info",
        abstract: "Show which watchdog this host has, who holds it, and whether it fits the timing.",
        discussion: """
            This command does not open the device, because opening a watchdog arms it. The information comes \
            from sysfs and from the list of known drivers (docs/how-to/watchdogs.md).

            EXAMPLE: holdfast watchdog info
            """
    )

    @Option(
        help: ArgumentHelp(
            "The device. (default: the one that the configuration names)",
            valueName: "device"
        ),
        completion: .file()
    )
    var device: String?

    @Option(
        help: ArgumentHelp(
            "The configuration of this host. (default: \(DaemonSettings.defaultFile))",
            valueName: "file"
        ),
        completion: .file(extensions: ["toml"])
    )
    var config: String?

    @OptionGroup var output: Output

    func run() throws {
        let settings = try DaemonSettings.read(config)
        let path = device ?? settings.fencing.watchdog
        guard SmallFile.exists(path) else {
            throw CommandFailure(
                .missing,
                "there is no \(path): load the driver of this host's watchdog (docs/how-to/watchdogs.md lists them)"
            )
        }
        let report = WatchdogInfoReport(path: path, settings: settings)
        try output.show(report) { ink in report.text(ink) }
        guard report.obstacles.isEmpty else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}

/// What is known of a watchdog without opening it.
struct WatchdogInfoReport: Codable {
    var path: String
    var identity: String?
    var module: String?
    var state: String?
    var hasNoWayOut: Bool?
    var timeoutSeconds: Int32?
    var leastSeconds: Int32?
    var mostSeconds: Int32?
    var pretimeoutSeconds: Int32?
    var causedLastReset: Bool?
    var holders: [String]
    var wantedSeconds: Double
    var remark: String?
    /// Why this host cannot be armed with the watchdog; empty when it can.
    var obstacles: [String]
    var lastTest: String?

    init(path: String, settings: DaemonSettings) {
        let kernel = WatchdogSysfs(path)
        let driver = kernel.identity.flatMap { WatchdogDriver.of($0) }
        let wanted = settings.timing.derived.watchdog
        let isMeasured = settings.fencing.isWatchdogTimeMeasured
        let asked = isMeasured ? nil : driver?.secondsToAsk(for: wanted)
        self.path = path
        identity = kernel.identity
        module = driver?.module
        state = kernel.state
        hasNoWayOut = kernel.hasNoWayOut
        timeoutSeconds = kernel.timeoutSeconds
        leastSeconds = [kernel.leastSeconds, driver?.leastSeconds].compactMap { $0 }.max()
        mostSeconds = kernel.mostSeconds
        pretimeoutSeconds = kernel.pretimeoutSeconds
        causedLastReset = kernel.bootStatus.map { $0 & 32 != 0 }
        holders = WatchdogHolder.all(of: path).map(\.description)
        wantedSeconds = asked?.inSeconds ?? wanted.inSeconds
        remark = driver?.remark
        obstacles = settings.watchdogObstacles(of: path)
        lastTest = WatchdogRecord(readingFrom: settings.paths.stateDirectory)?.message(
            presentBoot: WatchdogRecord.presentBoot
        )
    }

    func text(_ ink: Ink) -> String {
        func seconds(_ value: Int32?) -> String { value.map { $0 == 0 ? "none" : "\($0) s" } ?? "unknown" }
        var lines = [
            "\(path): \(identity.map { ink.strong($0) } ?? "an unidentified driver")"
                + (module.map { " (\($0))" } ?? "") + (state.map { ", \($0)" } ?? ""),
            "timeout \(seconds(timeoutSeconds)), this profile asks for \(wantedSeconds) s; minimum"
                + " \(seconds(leastSeconds)), maximum \(seconds(mostSeconds)), pretimeout"
                + " \(seconds(pretimeoutSeconds))",
        ]
        if hasNoWayOut == true {
            lines.append("nowayout: it cannot be disarmed once armed; it is still fed after the host leaves")
        }
        if causedLastReset == true { lines.append("it caused the last reset of this host") }
        lines.append("held by: " + (holders.isEmpty ? "nobody" : holders.joined(separator: ", ")))
        if let remark { lines.append("\(module ?? "driver"): \(remark)") }
        lines.append(
            "last test: \(lastTest ?? "never; 'holdfast watchdog test' proves that it resets this host")"
        )
        lines += obstacles.map { ink.bad("! ") + $0 }
        return lines.joined(separator: "\n")
    }
}
