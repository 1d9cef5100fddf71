import ClusterStack
import Dom0
import LinuxPlatform
import PoolModel

/// Asks the daemon until it answers ([XAPI-1]).
enum DaemonCall {
    /// Returns nil only when the session is over and the daemon is gone.
    static func ask(_ request: StackRequest) -> StackReply? {
        let clock = BootClock()
        var pause = TimeSpan.milliseconds(10)
        while true {
            if StackSession.isOpen { DaemonSupervisor.startIfMissing() }
            if let reply = try? askOnce(request) { return reply }
            guard StackSession.isRunning else { return nil }
            clock.sleep(until: clock.now() + pause)
            pause = min(pause * 2, .milliseconds(200))
        }
    }

    /// Asks once; nil if the daemon gives no reply, which means that the script has to wait.
    private static func askOnce(_ request: StackRequest) throws(LocalError) -> StackReply? {
        let stream = try UnixStream.connect(to: StackSession.socket)
        // Limit the wait: a daemon that has exited keeps its socket while one of its threads hangs in I/O.
        let deadline = BootClock().now() + .seconds(3)
        _ = try stream.send([request.rawValue], until: deadline)
        return try stream.receive(until: deadline) { $0.last == StackReply.end }.flatMap(
            StackReply.init
        )
    }
}
