import Config
import DaemonAPI
import LivesetEngine
import PoolModel
import Statefile

extension StatefileReport {
    /// What is known of the shared sectors, and of the thread that uses them.
    init(_ facts: DaemonFacts) {
        self.init()
        path = facts.settings.statefile.path
        isLive = facts.engine?.isStorageLive ?? false
        lastGoodRoundAgeMilliseconds = facts.age(facts.engine?.lastGoodRound)
        transport = facts.device?.kind.rawValue
        paths = facts.paths.map { StatefilePathReport($0, facts) }
        error = facts.statefileError
        lateWriteWait = facts.lateWriteWait
        guard let (doing, since) = facts.activity, let words = doing.words else { return }
        let age = max(facts.now - since, .zero)
        activity = words
        activityAgeMilliseconds = age.inMilliseconds
        // A round may take its deadline, plus half of that to connect the path.
        isHanging = age > facts.settings.timing.derived.hangingIOAge
        guard isHanging else { return }
        let hang =
            "the storage thread hangs \(words), so far for \(age); this host cannot use the statefile meanwhile,"
            + " but network heartbeats and fencing still work; check the path to the storage"
        error = error.map { "\(hang); before that: \($0)" } ?? hang
    }
}

extension StatefilePathReport {
    fileprivate init(_ path: PathFigures, _ facts: DaemonFacts) {
        self.init()
        name = path.name
        state = path.state.word
        stateAgeMilliseconds = path.state == .untried ? nil : facts.age(path.stateSince)
        lastLatencyMicroseconds = path.lastLatency.map { Int($0.nanoseconds / 1_000) }
        longestLatencyMicroseconds = path.longestLatency.map { Int($0.nanoseconds / 1_000) }
        failureCount = path.failureCount
    }
}

extension PathFigures.State {
    fileprivate var word: StatefilePathReport.State {
        switch self {
        case .untried: .untried
        case .connecting: .connecting
        case .active: .active
        case .standby: .standby
        case .failed: .failed
        }
    }
}

extension StatefileProgress.Activity {
    /// The phrase that follows "hangs"; nil while the thread is idle.
    fileprivate var words: String? {
        switch self {
        case .idle: nil
        case .opening: "in opening the statefile"
        case .writingSlot: "in the write of this host's state"
        case .writingBallot: "in the write of this host's vote on the pool's members"
        case .readingSlots: "in the read of the hosts' states"
        case .readingBallots: "in the read of the hosts' votes on the pool's members"
        }
    }
}
