import ClusterStack
import Config
import Dom0
import Glibc
import LinuxPlatform
import MessageAuthentication
import PoolModel

/// `holdfastd`: heartbeats, statefile rounds, liveset, fencing, master election.
@main
enum Holdfastd {
    static func main() {
        do throws(StartFailure) {
            exit(try run(try DaemonOptions(Array(CommandLine.arguments.dropFirst()))))
        } catch {
            StandardError.write("holdfastd: \(error.description)\n")
            exit(error.status.rawValue)
        }
    }

    /// Returns the exit status.
    private static func run(_ options: DaemonOptions) throws(StartFailure) -> Int32 {
        switch options.action {
        case .showHelp: print(DaemonOptions.help)
        case .showVersion: print(HoldfastVersion.text)
        case .feedWatchdog:
            do { try WatchdogFeeding.run() } catch { throw StartFailure(.system, "\(error)") }
        case .xapi(let task):
            let reply = StackTool.run(task, configuration: options.config)
            if !reply.text.isEmpty { StandardError.write("holdfastd: \(reply.text)\n") }
            return Int32(reply.code.rawValue)
        case .checkConfig:
            let (settings, keys) = try read(options.config, mayLackPool: false)
            return ConfigCheck.run(settings, keys: keys).rawValue
        case .run:
            let (settings, keys) = try read(options.config, mayLackPool: true)
            return try Daemon(settings: settings, keys: keys).run().rawValue
        }
        return DaemonExitStatus.stopped.rawValue
    }

    private static func read(_ file: String, mayLackPool: Bool) throws(StartFailure) -> (
        DaemonSettings, LiveKeys
    ) {
        do throws(ConfigError) {
            let found = try DaemonSettings(contentsOf: file, mayLackPool: mayLackPool)
            let settings = try PoolCatchUp.completing(found)
            return (settings, LiveKeys(try settings.keys()))
        } catch { throw StartFailure(.configuration, error.description) }
    }
}
