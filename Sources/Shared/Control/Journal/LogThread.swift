package import LinuxPlatform
import PoolModel

/// Writes a program's log: to the journal under systemd, else as readable lines to standard error.
///
/// Only this thread waits for a stalled journal. All others push into the bounded `queue`.
package struct LogThread: Sendable {
    package let queue: LogQueue
    /// Wakes once the last line was written.
    private let end: Waker

    /// Starts the thread; `program` is its name in the journal.
    package init(program: String) throws(SystemError) {
        guard OwnProcess.environment["JOURNAL_STREAM"] != nil else {
            try self.init { StandardError.write($0.consoleLine()) }
            return
        }
        try self.init { Systemd.writeToJournal($0.journalFields(identifier: program)) }
    }

    init(write: @escaping @Sendable (LogLine) -> Void) throws(SystemError) {
        let (waker, end) = (try Waker(), try Waker())
        let queue = LogQueue { waker.wake() }
        _ = try PlatformThread.start(name: "hf-log") {
            while queue.drain(into: write) { _ = waker.wait(until: BootClock().now() + .seconds(60)) }
            end.wake()
        }
        (self.queue, self.end) = (queue, end)
    }

    /// Waits up to a second for the last line, so that a stalled journal does not block an exit or a restart.
    package func close() {
        queue.close()
        _ = end.wait(until: BootClock().now() + .seconds(1))
    }
}
