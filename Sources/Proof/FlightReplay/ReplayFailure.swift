package import FlightFormat

/// Why a recording could not be played at all.
package enum ReplayFailure: Error, Sendable, CustomStringConvertible {
    /// The file cannot be read.
    case unreadable(path: String, reason: String)
    /// The file is not a recording that this program can replay.
    case damaged(path: String, FlightDamage)

    package var description: String {
        switch self {
        case .unreadable(let path, let reason): "\(path) cannot be read: \(reason)"
        case .damaged(let path, let damage): "\(path): \(damage)"
        }
    }
}
