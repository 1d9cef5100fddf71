package import Statefile

/// Why the record areas could not be read or written.
package enum RecordMediumError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The statefile.
    case statefile(StatefileError)
    /// This host is not in the host table.
    case unknownHost(name: String, path: String, table: [String])
    /// The statefile has no record areas.
    case noRoom(path: String)
    /// An area changed whenever it was read.
    case restless(host: String, path: String)
    /// Every copy that could be written has a write in flight that may still land.
    case unsettled(path: String)
    /// The record does not fit, or cannot be encoded.
    case payload(String)

    /// The message, with the next step.
    package var description: String {
        switch self {
        case .statefile(let error): error.description
        case .unknownHost(let name, let path, let table):
            "host.name = \"\(name)\" is not in the host table of the statefile \(path)"
                + " (\(table.joined(separator: ", "))); fix the name"
        case .noRoom(let path):
            "the statefile \(path) is too small for pool records, so no VM can be protected; move to a larger one"
        case .restless(let host, let path):
            "the record area of \(host) on \(path) changed each time it was read; it is read again"
        case .unsettled(let path):
            "the statefile \(path) took writes of the pool record without an answer, and they may still land; the next "
                + "one waits until the path to it is reconnected"
        case .payload(let reason): "the pool record was not written: \(reason)"
        }
    }
}
