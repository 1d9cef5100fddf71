import PoolModel

/// The oracles' global state; their per-host state is in `SimulatedHost`.
struct OracleMemory: Sendable {
    /// The first view seen for each epoch ([SAFE-3]).
    var views: [View?] = []
    /// Per row: the highest number that any host certified dead or left out of its liveset (I2).
    var certifiedUpTo: [IncarnationNumber]
    /// The highest epoch whose view was ever on disk as decided (I5).
    var published = Epoch.zero
    /// Per row: what its newest ballot record said last (I6).
    var newestBallot: [BallotMark]
    /// Per row: the newest ballot record was rolled back externally and has not been rewritten.
    var isBallotLost: [Bool]
    /// Per row: the number under which the stop of its guests was proved in this boot.
    var guestsProvenStopped: [IncarnationNumber]
    /// The numbers of allowed and of actual fences in the current phase ([LIVE-2]).
    var fencesAllowed: Int?
    var fencesCounted = 0
    /// Per row: an operator declared the host dead without proof.
    var claimedDead: [Bool]
    /// The decoded heartbeat that the oracles are checking.
    var heartbeat = Heartbeat(sender: HostIndex(0), incarnation: .none)

    init(hostCount: Int) {
        certifiedUpTo = Array(repeating: .none, count: hostCount)
        newestBallot = Array(repeating: BallotMark(), count: hostCount)
        isBallotLost = Array(repeating: false, count: hostCount)
        guestsProvenStopped = Array(repeating: .none, count: hostCount)
        claimedDead = Array(repeating: false, count: hostCount)
    }
}

/// The progress of a host's ballot block.
struct BallotMark: BitwiseCopyable, Comparable, Sendable {
    var decided = Epoch.zero
    var instance = Epoch.zero
    var mbal = BallotNumber.none
    var bal = BallotNumber.none

    init() {}

    init(_ record: borrowing BallotRecord) {
        (decided, instance, mbal, bal) = (record.decided.epoch, record.instance, record.mbal, record.bal)
    }

    static func < (left: BallotMark, right: BallotMark) -> Bool {
        (left.decided, left.instance, left.mbal, left.bal) < (
            right.decided, right.instance, right.mbal, right.bal
        )
    }
}
