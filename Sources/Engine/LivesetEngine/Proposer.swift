import PoolModel

/// This host's stage in deciding the next view ([VIEW-1], [VIEW-2], [VIEW-2a]).
enum BallotStage: UInt8, BitwiseCopyable {
    /// The host runs no ballot.
    case idle
    /// The slot shows the ballot flag, but the write is not acknowledged yet.
    case flagging
    /// The host writes `mbal` and reads all blocks.
    case phase1
    /// The host writes `bal` and the proposal, and reads all blocks.
    case phase2
    /// Decided here, and not known to be on the medium yet.
    case publishing
}

/// The outcome of the ballot read that follows this host's write.
enum BallotOutcome: BitwiseCopyable {
    /// No higher ballot exists; in phase 1, a value that some host accepted must be proposed.
    case clear(accepted: View?)
    /// A higher ballot of this instance was entered.
    case overtaken(BallotNumber)
    /// The instance, or a later one, is decided.
    case decidedElsewhere
}

/// One host's side of Disk Paxos with one disk: instance e+1 decides view e+1.
struct Proposer: BitwiseCopyable {
    private(set) var stage = BallotStage.idle
    /// The epoch that is being decided; `.zero` while idle.
    private(set) var instance = Epoch.zero
    /// The ballot in use.
    private(set) var ballot = BallotNumber.none
    /// The value of phase 2, or the decided view while publishing.
    private(set) var value = View.zero
    /// The earliest time of the next attempt.
    private(set) var notBefore = MonotonicInstant.distantPast
    private var highestSeen = BallotNumber.none
    private var losses = 0

    /// Whether this host has decided a view and not adopted it yet ([VIEW-2a]).
    ///
    /// Meanwhile the host gives no grant and does not act as master. `giver(at:)` says when it also withholds
    /// its all-lost echoes.
    var isDecidedUnpublished: Bool { stage == .publishing }

    /// Whether the current stage writes a ballot record.
    var isWriting: Bool { stage != .idle && stage != .flagging }

    /// Enters `instance`: from now on the slot shows the flag.
    mutating func enter(_ instance: Epoch) {
        if self.instance != instance { (highestSeen, losses) = (.none, 0) }
        self.instance = instance
        stage = .flagging
    }

    /// Starts phase 1 with a ballot above all those seen, once the flag is acknowledged.
    mutating func startPhase1(own: HostIndex, above: BallotNumber) {
        precondition(stage == .flagging || stage == .phase1, "phase 1 follows the flag")
        ballot = max(above, highestSeen).next(for: own)
        highestSeen = ballot
        stage = .phase1
    }

    /// Starts phase 2 with `value` after phase 1 succeeded.
    mutating func startPhase2(_ value: View) {
        precondition(stage == .phase1, "phase 2 follows phase 1")
        self.value = value
        stage = .phase2
    }

    /// Starts publishing the value that phase 2 decided.
    mutating func startPublishing() {
        precondition(stage == .phase2, "a value is decided in phase 2")
        stage = .publishing
    }

    /// A higher ballot is ahead: pause, then try again above it.
    mutating func yield(to seen: BallotNumber, until: MonotonicInstant) {
        highestSeen = max(highestSeen, seen)
        losses += 1
        stage = .idle
        notBefore = until
    }

    /// Schedules a retry of the whole attempt after a failed write or read.
    mutating func retry(at instant: MonotonicInstant) {
        guard stage == .phase1 || stage == .phase2 else { return }
        stage = .idle
        notBefore = instant
    }

    /// Ends the instance, which is either adopted or abandoned.
    mutating func finish() {
        stage = .idle
        instance = .zero
        (highestSeen, losses) = (.none, 0)
        notBefore = .distantPast
    }

    /// How often a higher ballot won in this instance; more losses lengthen the pause.
    var lossCount: Int { losses }

    /// The record to write in the current stage, based on `newest`; nil if there is nothing to write.
    func record(over newest: BallotRecord, decided: View) -> BallotRecord? {
        var next = newest
        next.decided = decided
        switch stage {
        case .idle, .flagging:
            return nil
        case .phase1, .phase2:
            if next.instance != instance {
                next.instance = instance
                next.bal = .none
            }
            next.mbal = ballot
            if stage == .phase2 {
                next.bal = ballot
                next.proposal = value
            }
            return next
        case .publishing:
            next.decided = value
            return next
        }
    }

    /// Judges a read of all ballot blocks that was issued after this host's write was acknowledged.
    func judge(
        _ ballots: [BallotReading],
        own: HostIndex,
        members: HostSet = HostSet(),
        _ mutation: Mutation = Mutation()
    ) -> BallotOutcome {
        if mutation.ballotsUnread { return .clear(accepted: nil) }
        var accepted: View?
        var acceptedBallot = BallotNumber.none
        var highest = BallotNumber.none
        for row in ballots.indices {
            let record = ballots[row].newest
            if mutation.membersBallotsOnly, row != own.row, !members.contains(HostIndex(row)) { continue }
            if record.decided.epoch >= instance { return .decidedElsewhere }
            guard record.instance == instance else { continue }
            if row != own.row { highest = max(highest, record.mbal) }
            if record.bal > acceptedBallot {
                acceptedBallot = record.bal
                accepted = record.proposal
            }
        }
        if highest > ballot && !mutation.higherBallotIgnored { return .overtaken(highest) }
        return .clear(accepted: accepted)
    }
}

extension Proposer: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&stage)
        coder.code(&instance)
        coder.code(&ballot)
        coder.code(&value)
        coder.code(&notBefore)
        coder.code(&highestSeen)
        coder.code(&losses)
    }
}
