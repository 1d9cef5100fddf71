/// Passes the log lines of the manager's loop to the journal or to the simulator's trace.
package struct LoopLog {
    package enum Level: Sendable { case info, notice, warning, error }
    package typealias Fields = [String: String]

    private let write: (Level, String, Fields) -> Void

    package init(write: @escaping (Level, String, Fields) -> Void) { self.write = write }

    func info(_ text: String, metadata: Fields = [:]) { write(.info, text, metadata) }
    func notice(_ text: String, metadata: Fields = [:]) { write(.notice, text, metadata) }
    func warning(_ text: String, metadata: Fields = [:]) { write(.warning, text, metadata) }
    func error(_ text: String, metadata: Fields = [:]) { write(.error, text, metadata) }
}
