/// How the daemon's runs in this boot ended, so that a daemon that crashes again and again is not
/// restarted for ever.
///
/// Only the crash of a member counts: a run that could not start, or that guarded nothing, is no reason to
/// reset a host later.
struct RunRecord: Equatable, Sendable {
    /// How far a run is.
    enum State: String, Sendable {
        /// It guards nothing yet, or no more.
        case running
        /// Its host is a member of the liveset.
        case member
        /// It said goodbye.
        case ended
    }

    /// The boot that it is about.
    private(set) var boot: String
    /// Runs of a member in a row that ended without saying goodbye, with no stable minute between.
    private(set) var crashesInRow: Int
    /// How far the present run is, or the last one was.
    private(set) var state: State
    /// The run before this one did not say goodbye.
    let followsCrash: Bool

    /// What its file says it is.
    static let kind = "holdfast-runs 1"

    /// A run begins in `boot`; `former` is what the last one left.
    ///
    /// `isResuming`: it takes up the membership of the one before, and is a member's from its first moment.
    init(startingIn boot: String, after former: RunRecord?, isResuming: Bool) {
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

    /// The record in a file; nil when it has no meaning.
    init?(pairs: [String: String]) {
        guard let boot = pairs["boot"], let crashes = pairs["crashes"].flatMap({ Int($0) }), crashes >= 0,
            let state = pairs["state"].flatMap({ State(rawValue: $0) })
        else { return nil }
        self.boot = boot
        crashesInRow = crashes
        self.state = state
        followsCrash = false
    }

    /// As it lies in its file.
    var pairs: [(key: String, value: String)] {
        [("boot", boot), ("crashes", "\(crashesInRow)"), ("state", state.rawValue)]
    }

    /// Whether this host is a member of the liveset now.
    mutating func note(isMember: Bool) { state = isMember ? .member : .running }

    /// This host was a member for a minute without a break.
    mutating func noteStableMinute() { crashesInRow = 0 }

    /// The run ends as it should: stopped, or handed over to a newer one.
    mutating func noteEnd() { state = .ended }

    /// Whether the daemon crashed so often in a row that this host is not to be guarded by it; 0 for
    /// no limit.
    func isCrashLoop(limit: Int) -> Bool { limit > 0 && crashesInRow >= limit }
}
