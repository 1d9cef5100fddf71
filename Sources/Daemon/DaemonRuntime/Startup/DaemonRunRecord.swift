/// Records how the daemon's runs in this boot ended, to detect a crash loop.
///
/// Only a member's crash counts. A run that could not start or guarded nothing is no reason to reset the
/// host.
struct DaemonRunRecord: Equatable, Sendable {
    enum State: String, Sendable {
        /// The run guards nothing.
        case running
        /// The daemon's host is a member of the liveset.
        case member
        /// The run exited in an orderly way.
        case ended
    }

    private(set) var boot: String
    /// Consecutive crashes as a member, with no stable minute between them.
    private(set) var crashesInRow: Int
    /// The state of the current or last run.
    private(set) var state: State
    /// Whether the previous run crashed.
    let followsCrash: Bool

    /// The file's format tag.
    static let kind = "holdfast-runs 1"

    /// A run begins in `boot`; `former` is what the last one left.
    ///
    /// If `isResuming`, the run resumes the previous run's membership and counts as a member at once.
    init(startingIn boot: String, after former: DaemonRunRecord?, isResuming: Bool) {
        self.boot = boot
        state = isResuming ? .member : .running
        guard let former, former.boot == boot else {
            crashesInRow = 0
            followsCrash = false
            return
        }
        crashesInRow = former.state == .member ? former.crashesInRow + 1 : former.crashesInRow
        followsCrash = former.state != .ended
    }

    /// Parses the file's pairs; nil if they are invalid.
    init?(pairs: [String: String]) {
        guard let boot = pairs["boot"], let crashes = pairs["crashes"].flatMap({ Int($0) }), crashes >= 0,
            let state = pairs["state"].flatMap({ State(rawValue: $0) })
        else { return nil }
        self.boot = boot
        crashesInRow = crashes
        self.state = state
        followsCrash = false
    }

    /// The file's key-value pairs.
    var pairs: [(key: String, value: String)] {
        [("boot", boot), ("crashes", "\(crashesInRow)"), ("state", state.rawValue)]
    }

    /// Whether this host is a member of the liveset now.
    mutating func record(isMember: Bool) { state = isMember ? .member : .running }

    /// This host was a member for a minute without a break.
    mutating func recordStableMinute() { crashesInRow = 0 }

    /// Records an orderly exit: a stop or a graceful restart.
    mutating func recordEnd() { state = .ended }

    /// Whether the daemon crashed too often in a row to guard this host; a `limit` of 0 means no limit.
    func isCrashLoop(limit: Int) -> Bool { limit > 0 && crashesInRow >= limit }
}
