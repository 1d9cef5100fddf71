/// Takes lines out of the queue and writes them, on one ordinary thread that may block in the journal.
package struct LogWriter: Sendable {
    /// Where lines go.
    package enum Destination: Sendable {
        /// To the journal: the closure sends one datagram to its socket and returns whether it succeeded.
        case journal(identifier: String, send: @Sendable (String) -> Bool)
        /// Readable lines: the closure writes text to standard error.
        case console(write: @Sendable (String) -> Void)
    }

    private let queue: LogQueue
    private let destination: Destination

    package init(queue: LogQueue, destination: Destination) {
        self.queue = queue
        self.destination = destination
    }

    /// Writes all queued lines; false when the queue is closed and empty.
    package func drain() -> Bool {
        while true {
            switch queue.next() {
            case .line(let line): write(line)
            case .lost(let count):
                let message = "\(count) log lines were lost: they came faster than they could be written"
                write(
                    LogLine(priority: 4, level: "warning", message: message, fields: [:], wallNanoseconds: 0)
                )
            case .empty: return true
            case .closed: return false
            }
        }
    }

    private func write(_ line: LogLine) {
        switch destination {
        case .journal(let identifier, let send):
            // Lines are lost while the journal is down; there is nowhere to report that.
            _ = send(line.journalDatagram(identifier: identifier))
        case .console(let write):
            write(line.consoleLine())
        }
    }
}
