import CLinux
import Glibc
package import PoolModel

/// A small process that feeds a watchdog which cannot be stopped (*nowayout*) while no daemon runs
/// (decision 0061).
///
/// The feeder's standard input is the open device. Its standard output is a locked file that holds its PID.
/// The lock is released however the process ends, so a daemon that gets the lock knows that no other process
/// feeds. The daemon must know this before it joins, because a member's watchdog must expire with its lease
/// ([SAFE-4]).
package struct WatchdogFeeder: Sendable {
    /// The lock file, in a directory that is emptied at boot.
    package let path: String

    /// The feeder of the daemon with this run directory.
    package init(directory: String) { path = directory + "/watchdog-feeder" }

    /// Starts the feeder on an open device and returns its PID.
    ///
    /// The caller's descriptor stays open. Both processes may feed until the caller exits, which it should do
    /// next.
    package func start(program: String, arguments: [String], device: Int32) throws(SystemError) -> Int32 {
        let file = try Descriptor.open(path, [.write, .create])
        try file.lock(path: path)
        let process = try ChildProcess.start(program, arguments, input: device, output: file.number)
        // `end` needs the PID, and only while the lock is held.
        try SmallFile.writeAll(Array("\(process.pid)\n".utf8), to: file.number, path: path)
        return process.pid
    }

    /// Ends the running feeder, and returns whether there was one.
    ///
    /// On return no feeder runs. After an error one may still run.
    package func end(deadline: MonotonicInstant) throws(SystemError) -> Bool {
        let file: Descriptor
        do throws(SystemError) {
            file = try Descriptor.open(path, .write)
        } catch {
            if error.code == 2 { return false }
            throw error
        }
        let clock = BootClock()
        let forceAt = clock.now() + (deadline - clock.now()) / 2
        var hadOne = false
        while true {
            do throws(SystemError) {
                try file.lock(path: path)
                file.unlock()
                return hadOne
            } catch {
                guard error.code == 11 || error.code == 13, clock.now() < deadline else { throw error }
            }
            hadOne = true
            signal(clock.now() < forceAt ? 15 : 9)
            clock.sleep(until: clock.now() + .milliseconds(50))
        }
    }

    /// Signals the feeder, unless the file holds no PID yet; its lock has just shown that it lives.
    private func signal(_ number: Int32) {
        guard let process = SmallFile.firstLine(of: path).flatMap({ Int32($0) }), process > 1 else { return }
        kill(process, number)
    }
}
