import Synchronization

/// A bounded queue of log lines, so that the daemon never waits for the journal.
///
/// When it is full, the oldest line is dropped, and the writer reports how many were lost. A line that
/// repeats the previous one is only counted. The count is logged before the next different line.
package final class LogQueue: Sendable {
    private struct State {
        var lines: [LogLine] = []
        var dropped = 0
        var last: LogLine?
        /// The error before `last`, if `last` is an error too; failed connections often alternate two errors.
        var formerError: String?
        var repeats = 0
        var repeatsBoth = false
        var isClosed = false
    }

    /// What the writer is to do next.
    enum Next: Equatable {
        case line(LogLine)
        /// This many lines were dropped before the next one.
        case lost(Int)
        /// No line is waiting.
        case empty
        /// The queue is closed and empty.
        case closed
    }

    private let state = Mutex(State())
    private let wake: @Sendable () -> Void
    package let capacity: Int

    /// A queue for `capacity` lines.
    ///
    /// `wake` runs on the pushing thread after each push and must not block.
    package init(capacity: Int = 1024, wake: @escaping @Sendable () -> Void) {
        precondition(capacity > 0, "a queue has room for at least one line")
        self.capacity = capacity
        self.wake = wake
    }

    /// Queues a line.
    ///
    /// Any ordinary thread; the lock is held for the time of one array operation.
    package func push(_ line: LogLine) {
        state.withLock { state in
            let hasSamePriority = state.last?.priority == line.priority
            if hasSamePriority, [state.last?.message, state.formerError].contains(line.message) {
                state.repeats += 1
                if line.message == state.formerError { state.repeatsBoth = true }
                return
            }
            if let summary = LogQueue.summary(of: state, before: line) { append(summary, to: &state) }
            state.formerError = hasSamePriority && line.level == "error" ? state.last?.message : nil
            (state.last, state.repeats, state.repeatsBoth) = (line, 0, false)
            append(line, to: &state)
        }
        wake()
    }

    private func append(_ line: LogLine, to state: inout State) {
        if state.lines.count >= capacity {
            state.lines.removeFirst()
            state.dropped += 1
        }
        state.lines.append(line)
    }

    private static func summary(of state: State, before line: LogLine) -> LogLine? {
        guard let last = state.last, state.repeats > 0 else { return nil }
        let subject = state.repeatsBoth ? "one of the previous two lines" : "the previous line"
        return LogLine(
            priority: last.priority,
            level: last.level,
            message: "\(subject) was repeated \(state.repeats) more times",
            fields: last.fields,
            wallNanoseconds: line.wallNanoseconds
        )
    }

    /// Lets the writer end once everything is written.
    package func close() {
        state.withLock { $0.isClosed = true }
        wake()
    }

    /// Writes all queued lines, on the one thread that may block; false when the queue is closed and empty.
    func drain(into write: (LogLine) -> Void) -> Bool {
        while true {
            switch next() {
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

    /// Writer only.
    func next() -> Next {
        state.withLock { state in
            if state.dropped > 0 {
                defer { state.dropped = 0 }
                return .lost(state.dropped)
            }
            guard state.lines.isEmpty else { return .line(state.lines.removeFirst()) }
            return state.isClosed ? .closed : .empty
        }
    }
}
