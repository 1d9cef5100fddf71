public import ByteFormat
public import PoolModel
public import StatefileLayout

/// Figures of the storage loop, for status and metrics.
public struct StatefileStatistics: BitwiseCopyable, Sendable {
    /// Rounds carried out.
    public var roundCount: UInt64 = 0
    /// Rounds with a write that failed or whose outcome is unknown.
    public var failedWriteCount: UInt64 = 0
    /// Rounds with a read that failed.
    public var failedReadCount: UInt64 = 0
    /// Rounds that skipped later steps because the I/O deadline had passed.
    public var overdueCount: UInt64 = 0
    /// How long the last round took.
    public var lastDuration = TimeSpan.zero
    /// How long the longest round took.
    public var longestDuration = TimeSpan.zero
    /// How long all rounds took.
    public var durations = LatencyHistogram()
    /// Counts of the slots read, by outcome.
    public var slots = RecordCounters()
    /// Counts of the ballot sub-blocks read, by outcome; unchanged ones are not counted again.
    public var ballots = RecordCounters()
    /// The managers' beats, as the slots last showed them.
    public var beats = PerHost<ManagerBeat?>(repeating: nil)

    /// Creates statistics at zero.
    public init() {}
}

/// What comes next in a round.
public enum StatefileStep: BitwiseCopyable, Hashable, Sendable {
    /// Read this host's slot into the record buffer, then call `didRead`.
    case readOwnSlot
    /// Write the record buffer to one of this host's ballot sub-blocks, then call `wrote`.
    case writeBallot(subBlock: Int)
    /// Write the record buffer to this host's slot, then call `wrote`.
    case writeSlot
    /// Read all slots into the slot area, then call `didRead`.
    case readSlots
    /// Read all ballot sub-blocks into the ballot area, then call `didRead`.
    case readBallots
    /// All steps are done or skipped; call `conclude`.
    case end
}

/// The state machine of a round, which decides what to write and read, and in which order.
///
/// The caller performs the I/O. `StatefileLoop` uses a blocking port; a simulator may delay each answer.
/// Every I/O is timestamped *before* it is issued ([TIME-2]). A failed step does not end the round. After the
/// I/O deadline, the remaining steps are skipped. They count as failed, because a write that was never issued
/// cannot land. The engine, not this type, checks that the slot reads back as written.
///
/// This type owns the I/O buffers. It never blocks or allocates.
public struct StatefileRound<
    Clock: HostClock & ~Copyable,
    Authenticator: MessageAuthenticator & ~Copyable
>: ~Copyable {
    /// The format.
    public let codec: StatefileCodec
    /// The clock for all timestamps.
    public let clock: Clock
    private let ioDeadline: TimeSpan
    private var authenticator: Authenticator
    private var ownRecord: AlignedBuffer
    private var slotArea: AlignedBuffer
    private var ballotArea: AlignedBuffer
    /// The request of the round in flight, stored because it is too large to pass to every step.
    private var request = RoundRequest(id: 0)
    private var step = StatefileStep.end
    /// This host's sub-blocks that must not be written in this round.
    private var unsettled: UInt8 = 0
    private var startedAt = MonotonicInstant.distantPast
    private var deadline = MonotonicInstant.distantPast

    /// The statistics of all rounds so far.
    public private(set) var statistics = StatefileStatistics()
    /// The beat for this host's slot; while it is nil, the slot keeps its last beat.
    public var beat: ManagerBeat?

    private var rowCount: Int { min(Int(request.rowLimit), codec.geometry.hostCount) }
    private var slotsByteCount: Int { rowCount * codec.geometry.slotBytes }
    private var ballotsByteCount: Int { rowCount * codec.geometry.ballotRowBytes }

    /// Rounds of the statefile that `codec` describes.
    ///
    /// `ioDeadline` is `Timing.ioDeadline`.
    public init(
        codec: StatefileCodec,
        ioDeadline: TimeSpan,
        clock: consuming Clock,
        authenticator: consuming Authenticator
    ) {
        self.codec = codec
        self.ioDeadline = ioDeadline
        self.clock = clock
        self.authenticator = authenticator
        let geometry = codec.geometry
        ownRecord = AlignedBuffer(minimumByteCount: max(geometry.slotBytes, geometry.ballotBytes))
        slotArea = AlignedBuffer(minimumByteCount: geometry.slotArea.count)
        ballotArea = AlignedBuffer(minimumByteCount: geometry.ballotArea.count)
    }

    /// Replaces the keys, for a simulator; a daemon's authenticator follows a rotation by itself.
    public mutating func use(_ authenticator: consuming Authenticator) { self.authenticator = authenticator }

    // MARK: steps

    /// Starts a round and returns its first step.
    ///
    /// `startedAt` is when the driver began to prepare it. `unsettled` marks this host's sub-blocks with a
    /// write that may still land.
    public mutating func begin(
        _ request: RoundRequest,
        into result: RoundResult,
        startedAt: MonotonicInstant,
        unsettled: UInt8
    ) -> StatefileStep {
        self.startedAt = startedAt
        self.request = request
        result.id = request.id
        deadline = clock.now() + ioDeadline
        (result.slotsRead, result.ballotsRead) = (false, false)
        result.ownSlotBefore = nil
        self.unsettled = unsettled
        step = request.slot == nil ? ballotWrite(result) : .readOwnSlot
        return step
    }

    /// Records the outcome of the current write and returns the next step.
    public mutating func wrote(
        _ outcome: WriteOutcome,
        into result: RoundResult
    ) -> StatefileStep {
        switch step {
        case .writeBallot:
            result.ballotWrite = outcome
            step = slotWrite(result)
        case .writeSlot:
            result.slotWrite = outcome
            step = slotsRead(result)
        case .readOwnSlot, .readSlots, .readBallots, .end:
            preconditionFailure("wrote() is called only in a write step")
        }
        return step
    }

    /// Records the outcome of the current read and returns the next step.
    public mutating func didRead(
        _ succeeded: Bool,
        into result: RoundResult
    ) -> StatefileStep {
        switch step {
        case .readOwnSlot:
            if succeeded { result.ownSlotBefore = ownSlot() }
            step = yields(to: result.ownSlotBefore) ? withoutWrites(result) : ballotWrite(result)
        case .readSlots:
            result.slotsRead = succeeded
            step = ballotsRead(result)
        case .readBallots:
            result.ballotsRead = succeeded
            step = end(result)
        case .writeBallot, .writeSlot, .end:
            preconditionFailure("didRead() is called only in a read step")
        }
        return step
    }

    /// Ends the round: decodes what was read and updates the statistics.
    public mutating func conclude(
        into result: RoundResult,
        unsettled: UInt8,
        formerIncarnationsSettled: Bool
    ) {
        precondition(step == .end, "a round is concluded after its last step")
        if result.slotsRead { decodeSlots(into: result) }
        if result.ballotsRead { result.ballotsRead = decodeBallots(into: result) }
        result.unsettledSubBlocks = unsettled
        result.formerIncarnationsSettled = formerIncarnationsSettled
        count(result)
    }

    // MARK: buffers

    /// Lends the record that the current step writes, and how many bytes of it.
    public borrowing func withOwnRecord<Result>(_ body: (borrowing AlignedBuffer, Int) -> Result) -> Result {
        let geometry = codec.geometry
        return body(ownRecord, step == .writeSlot ? geometry.slotBytes : geometry.ballotBytes)
    }

    /// Lends the buffer that the current step reads into, and how many bytes are read.
    public mutating func withReadArea<Result>(_ body: (inout AlignedBuffer, Int) -> Result) -> Result {
        switch step {
        case .readOwnSlot: body(&ownRecord, codec.geometry.slotBytes)
        case .readSlots: body(&slotArea, slotsByteCount)
        case .writeBallot, .writeSlot, .readBallots, .end:
            body(&ballotArea, ballotsByteCount)
        }
    }

    // MARK: order of the steps

    /// Whether the slot belongs to another incarnation, so this host must not overwrite it ([INC-2]).
    private func yields(to found: SlotMark?) -> Bool {
        guard request.yields, let found, let slot = request.slot else { return false }
        return found.incarnation.boot != slot.incarnation.boot && found != request.replaced
    }

    private mutating func withoutWrites(_ result: RoundResult) -> StatefileStep {
        result.issuedAt = clock.now()
        result.ballotWrite = request.ballot == nil ? .notAsked : .failed
        result.slotWrite = .failed
        return slotsRead(result)
    }

    private mutating func ballotWrite(_ result: RoundResult) -> StatefileStep {
        result.issuedAt = clock.now()
        guard let write = request.ballot else {
            result.ballotWrite = .notAsked
            return slotWrite(result)
        }
        let subBlock = Int(write.subBlock)
        precondition(
            subBlock < StatefileShape.ballotSubBlocks,
            "a ballot goes to one of the host's own sub-blocks"
        )
        // The engine chooses only settled sub-blocks. This check enforces the rule a second time ([VIEW-3]).
        guard unsettled & 1 << write.subBlock == 0, result.issuedAt < deadline else {
            result.ballotWrite = .failed
            return slotWrite(result)
        }
        ownRecord.withMutableBytes(in: 0..<codec.geometry.ballotBytes) { bytes in
            codec.encode(write.record, subBlock: subBlock, into: &bytes, authenticator: &authenticator)
        }
        return .writeBallot(subBlock: subBlock)
    }

    private mutating func slotWrite(_ result: RoundResult) -> StatefileStep {
        guard let slot = request.slot else {
            result.slotWrite = .notAsked
            return slotsRead(result)
        }
        guard clock.now() < deadline else {
            result.slotWrite = .failed
            return slotsRead(result)
        }
        let beat = beat ?? statistics.beats[slot.owner]
        ownRecord.withMutableBytes(in: 0..<codec.geometry.slotBytes) { bytes in
            codec.encode(slot, beat: beat, into: &bytes, authenticator: &authenticator)
        }
        return .writeSlot
    }

    private func slotsRead(_ result: RoundResult) -> StatefileStep {
        result.readIssuedAt = clock.now()
        return result.readIssuedAt < deadline ? .readSlots : ballotsRead(result)
    }

    private func ballotsRead(_ result: RoundResult) -> StatefileStep {
        request.readsBallots && clock.now() < deadline ? .readBallots : end(result)
    }

    private func end(_ result: RoundResult) -> StatefileStep {
        result.completedAt = clock.now()
        return .end
    }

    // MARK: what was read

    /// This host's slot as read from the medium; nil if it is invalid.
    private mutating func ownSlot() -> SlotMark? {
        guard var slot = request.slot else { return nil }
        let owner = slot.owner
        let rejection = ownRecord.withBytes(in: 0..<codec.geometry.slotBytes) { bytes in
            codec.decodeSlot(bytes, of: owner, into: &slot, authenticator: &authenticator)
        }
        return rejection == nil ? SlotMark(slot) : nil
    }

    private mutating func decodeSlots(into result: RoundResult) {
        slotArea.withBytes(in: 0..<slotsByteCount) { bytes in
            codec.decodeSlots(bytes, into: result, counters: &statistics.slots, authenticator: &authenticator)
            let size = codec.geometry.slotBytes
            for row in 0..<bytes.count / size where result.slots[row].verdict == .valid {
                statistics.beats[HostIndex(row)] = codec.beat(
                    in: bytes.extracting(row * size..<(row + 1) * size)
                )
            }
        }
    }

    private mutating func decodeBallots(into result: RoundResult) -> Bool {
        ballotArea.withBytes(in: 0..<ballotsByteCount) { bytes in
            codec.decodeBallots(
                bytes,
                into: result,
                counters: &statistics.ballots,
                authenticator: &authenticator
            )
        }
    }

    private mutating func count(_ result: RoundResult) {
        statistics.roundCount &+= 1
        if isFailure(result.slotWrite) || isFailure(result.ballotWrite) { statistics.failedWriteCount &+= 1 }
        if !result.slotsRead || request.readsBallots && !result.ballotsRead {
            statistics.failedReadCount &+= 1
        }
        if result.completedAt >= deadline { statistics.overdueCount &+= 1 }
        statistics.lastDuration = result.completedAt - startedAt
        statistics.durations.add(statistics.lastDuration)
        statistics.longestDuration = max(statistics.longestDuration, statistics.lastDuration)
    }

    private func isFailure(_ outcome: WriteOutcome) -> Bool {
        switch outcome {
        case .notAsked, .succeeded: false
        case .failed, .unknown: true
        }
    }
}
