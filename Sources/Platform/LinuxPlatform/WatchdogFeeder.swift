import CLinux
package import PoolModel

/// A small process that feeds a watchdog which cannot be stopped (*nowayout*) while no daemon runs
/// (docs/decisions/0061).
///
/// It gets the open device as its standard input, and as its standard output the locked file that names it.
/// The lock ends with the process, whatever ends it: a daemon that gets it knows that nobody else feeds,
/// before it becomes a member whose watchdog has to run out with its lease ([SAFE-4]).
package struct WatchdogFeeder: Sendable {
    /// The file, in a directory that a boot empties.
    package let path: String

    /// The feeder of the daemon with this run directory.
    package init(directory: String) { path = directory + "/watchdog-feeder" }

    /// Starts it on an open device; its process number.
    ///
    /// The caller's own descriptor stays open: from now on both may feed, and the caller is to end.
    package func start(program: String, arguments: [String], device: Int32) throws(SystemError) -> Int32 {
        let file = try Descriptor.open(path, [.write, .create])
        try file.lock(path: path)
        let process = try ChildProcess.start(program, arguments, input: device, output: file.number)
        // Whoever ends it needs the number, and needs it only while the lock is held.
        try SmallFile.writeAll(Array("\(process.pid)\n".utf8), to: file.number, path: path)
        return process.pid
    }

    /// Ends the one that runs, if any; whether there was one.
    ///
    /// On return nobody feeds for a former daemon. An error means that one still may.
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
                return hadOne
            } catch {
                guard error.code == 11 || error.code == 13, clock.now() < deadline else { throw error }
            }
            hadOne = true
            signal(clock.now() < forceAt ? 15 : 9)
            clock.sleep(until: clock.now() + .milliseconds(50))
        }
    }

    /// Nothing where the file does not name a process yet.
    private func signal(_ number: Int32) {
        guard let process = SmallFile.firstLine(of: path).flatMap({ Int32($0) }), process > 1 else { return }
        let handle = hf_pidfd_open(process)
        guard handle >= 0 else { return }
        _ = hf_pidfd_signal(handle, number)
        _ = hf_close(handle)
    }
}
