import ArgumentParser
import Config
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel

/// `holdfast-manager`: the pool record, the restart of lost VMs, the hypervisor driver.
@main
struct HoldfastManager: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-manager",
        abstract: "Keep the pool's VMs running: start, stop and restart them as the pool record says.",
        discussion: """
            Needs the daemon, holdfastd, which reports the live hosts. You can restart the manager at any time; \
            guests keep running. Exit status: 0 stopped on request; 69 another manager runs here; 70 a bug; 71 the \
            system refused something; 73 a directory or file cannot be used; 77 this host was removed \
            from its pool; 78 the configuration is wrong.
            """,
        version: HoldfastVersion.text
    )

    @Option(
        help: "The configuration file, the same as the daemon's.",
        completion: .file(extensions: ["toml"])
    )
    var config = DaemonSettings.defaultFile

    @Flag(help: "Check the configuration and the key file, print the manager's settings, and exit.")
    var checkConfig = false

    @Option(help: .hidden)
    var serveMetrics: String?

    func run() throws {
        if let address = serveMetrics.flatMap({ SocketAddress($0, defaultPort: 0) }) {
            do throws(SystemError) { return try MetricsProcess.serve(at: address) } catch {
                StandardError.write("\(error)")
                throw ExitCode(ManagerExit.system.rawValue)
            }
        }
        let settings: DaemonSettings
        let monitor: ConfigurationMonitor
        do throws(ConfigError) {
            settings = try DaemonSettings(contentsOf: config)
            monitor = try ConfigurationMonitor(settings)
        } catch {
            try end(error.isRemoved ? .removed : .configuration, error.description)
        }
        if checkConfig {
            print(ManagerService.summary(settings))
            return
        }
        do throws(ManagerFailure) {
            let service = try ManagerService(settings: settings, monitor: monitor)
            try service.run()
            OwnProcess.end(status: 0)
        } catch {
            try end(error.status, error.description)
        }
    }

    private func end(_ status: ManagerExit, _ text: String) throws -> Never {
        StandardError.write("holdfast-manager: \(text)\n")
        throw ExitCode(status.rawValue)
    }
}

/// The manager's exit statuses, as in sysexits(3).
enum ManagerExit: Int32 {
    /// Another manager runs on this host.
    case alreadyRuns = 69
    /// A bug.
    case failed = 70
    /// The system refuses a thread, a socket or a signal.
    case system = 71
    /// A directory or file cannot be used.
    case cannotCreate = 73
    /// The host was removed from its pool, so systemd does not restart the manager.
    case removed = 77
    case configuration = 78
}

/// Why the manager cannot run, and its exit status.
struct ManagerFailure: Error, CustomStringConvertible {
    var status: ManagerExit
    var description: String

    init(_ status: ManagerExit, _ description: String) {
        self.status = status
        self.description = description
    }
}
