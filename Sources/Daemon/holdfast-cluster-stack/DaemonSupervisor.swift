import ClusterStack
import Dom0
import Glibc
import LinuxPlatform
import PoolModel

/// Starts the daemon again whenever it exits during a session; systemd 219 cannot do that gracefully.
enum DaemonSupervisor {
    /// Takes what the daemon prints: crash reports, and its log if there is no journal.
    private static let logPath = "/var/log/holdfastd.log"

    static func startIfMissing() {
        guard let free = try? StackSession.lock("supervisor") else { return }
        free.unlock()
        var environment = [
            "PATH=/usr/sbin:/usr/bin:/sbin:/bin:/opt/xensource/bin", "SWIFT_BACKTRACE=enable=no",
        ]
        if SmallFile.exists("/run/systemd/journal/socket") { environment.append("JOURNAL_STREAM=") }
        _ = try? ChildProcess.start(OwnProgram.installed, ["supervise"], environment: environment)
    }

    static func run() -> StackReply {
        guard let lock = try? StackSession.lock("supervisor") else { return StackReply(.daemonPresent) }
        defer { lock.unlock() }
        // The daemon inherits the cgroups and the OOM score. It works without them, and reports a refused
        // real-time priority itself.
        Dom0.enterRootCgroups()
        try? SmallFile.set("/proc/self/oom_score_adj", to: "-1000")
        let clock = BootClock()
        var failedStarts = 0
        while StackSession.isOpen {
            let earliestNext = clock.now() + .milliseconds(200)
            // Start no second daemon: a daemon outlives a supervisor that was killed.
            if !isDaemonListening {
                runDaemon()
                failedStarts =
                    StackSession.isOpen && StackSession.recall()?.epoch == .zero ? failedStarts + 1 : 0
            }
            if failedStarts == 50 {
                StackSession.close(
                    StackReply(.systemError, "the daemon exited 50 times before it joined; see \(logPath)")
                )
            }
            clock.sleep(until: earliestNext)
        }
        return StackReply(.success)
    }

    private static var isDaemonListening: Bool { (try? UnixStream.connect(to: StackSession.socket)) != nil }

    private static func runDaemon() {
        let log = (try? Descriptor.open(logPath, [.write, .create, .append]))?.release()
        defer { if let log { close(log) } }
        let daemon = try? ChildProcess.start(
            OwnProgram.sibling("holdfastd"),
            ["--config", StackSession.configuration],
            errors: log
        )
        daemon?.join()
    }
}
