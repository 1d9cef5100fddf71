import Control
import LinuxPlatform
import Logging
import PoolModel

/// The manager's log: to the journal under systemd, else readable lines on standard error.
struct ManagerLog: Sendable {
    let logger: Logger
    private let thread: LogThread

    init(host: String) throws(SystemError) {
        let thread = try LogThread(program: "holdfast-manager")
        var logger = Logger(label: "holdfast-manager") { label in
            JournalHandler(label: label, queue: thread.queue) { WallClock.nanosecondsSince1970 }
        }
        logger[metadataKey: "host"] = "\(host)"
        self.thread = thread
        self.logger = logger
    }

    /// Logs an event with its id in the journal.
    func record(_ record: EventRecord, wallNanoseconds: Int64) {
        thread.queue.push(LogLine(record, wallNanoseconds: wallNanoseconds))
    }

    /// Flushes the queue and ends the thread.
    func close() { thread.close() }
}
