import Config
import LinuxPlatform
import MessageAuthentication
import PortGate

/// What `holdfastd` can be asked to do.
///
/// Each task reports a failure on standard error, and returns the exit status.
package enum DaemonProgram {
    /// Guards this host until the daemon may exit.
    package static func run(config: String) -> Never {
        let code = status { () throws(StartFailure) in
            let (settings, keys) = try read(config, mayLackPool: true)
            // Mark the sockets even with the gate switched off: an earlier run may have left a gate that
            // peers rely on.
            if settings.xapi == nil { SocketMark.set(GateFilter.mark) }
            return try Daemon(settings: settings, keys: keys).run()
        }
        OwnProcess.end(status: code)
    }

    /// Checks the configuration against this host and the pool, and changes nothing.
    package static func check(config: String) -> Int32 {
        status { () throws(StartFailure) in
            let (settings, keys) = try read(config, mayLackPool: false)
            return ConfigCheck.run(settings, keys: keys)
        }
    }

    /// Feeds the unstoppable watchdog on standard input until a signal comes.
    package static func feedWatchdog() -> Int32 {
        status { () throws(StartFailure) in
            do { try WatchdogFeeding.run() } catch { throw StartFailure(.system, "\(error)") }
            return .stopped
        }
    }

    private static func status(of task: () throws(StartFailure) -> DaemonExitStatus) -> Int32 {
        do { return try task().rawValue } catch {
            StandardError.write("holdfastd: \(error.description)\n")
            return error.status.rawValue
        }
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
