/// The state of one host's path to the shared disk.
package enum DiskPath: Equatable, Sendable {
    case healthy
    /// The cable is unplugged or the array hangs.
    ///
    /// Requests wait until the repair.
    case stalled
    /// Each request fails at once with EIO.
    case failing
    /// Each request is delayed.
    ///
    /// Jitter reorders requests.
    case slow(milliseconds: Int, jitterMilliseconds: Int)
    /// The host is off, and any remaining request fails.
    case off

    /// The command that sets this state.
    package var words: String {
        switch self {
        case .healthy: "healthy"
        case .stalled: "stalled"
        case .failing: "failing"
        case .slow(let milliseconds, let jitter): "slow \(milliseconds) \(jitter)"
        case .off: "off"
        }
    }

    /// Parses a command; returns nil if it is invalid.
    package init?(words: String) {
        let parts = words.split(separator: " ")
        switch parts.first {
        case "healthy": self = .healthy
        case "stalled": self = .stalled
        case "failing": self = .failing
        case "off": self = .off
        case "slow":
            guard parts.count == 3, let delay = Int(parts[1]), let jitter = Int(parts[2]) else { return nil }
            self = .slow(milliseconds: delay, jitterMilliseconds: jitter)
        default: return nil
        }
    }
}
