import PoolModel

/// Tracks this host's ballot block: its confirmed content, and where to write next ([VIEW-3]).
struct BallotBook: BitwiseCopyable {
    /// This host's newest record that is known to be on the medium.
    private(set) var record: BallotRecord
    /// The sub-block that holds `record`.
    private(set) var subBlock: UInt8 = 0
    /// Whether `record` is confirmed: read back, or acknowledged with no unknown write outcome since.
    private(set) var isCertain = false
    /// Whether this run has written a record, signed with its key; keys change only between runs.
    private(set) var isSigned = false
    /// Whether the medium may have lost `record`, which must then be rewritten ([COPY-2]).
    private(set) var isLost = false
    /// The highest sequence ever given to a write of this run.
    private var highestSequence: UInt64 = 0
    private var inFlight: BallotWrite?
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    init(owner: HostIndex) { record = BallotRecord(formattedFor: owner) }

    /// Processes this host's row of a ballot read.
    ///
    /// An older record never replaces one that was on the medium. If the read shows only an older record
    /// although this run wrote a newer one, both sequences are returned.
    @discardableResult
    mutating func read(
        _ reading: BallotReading,
        _ mutation: Mutation = Mutation()
    ) -> (found: UInt64, expected: UInt64)? {
        guard reading.validCount > 0, inFlight == nil else { return nil }
        highestSequence = max(highestSequence, reading.newest.sequence)
        if reading.newest.sequence < record.sequence && !mutation.lossUnrepaired {
            let wasWrittenHere = isSigned && !isLost
            subBlock = reading.newestSubBlock
            (isCertain, isLost) = (true, true)
            return wasWrittenHere ? (reading.newest.sequence, record.sequence) : nil
        }
        apply(reading)
        return nil
    }

    private mutating func apply(_ reading: BallotReading) {
        guard !isCertain || reading.newest.isNewer(than: record) else { return }
        if record.sequence > 0 && reading.newest.isNewer(than: record) { reached.insert(.view3OwnNewest) }
        record = reading.newest
        subBlock = reading.newestSubBlock
        isCertain = true
    }

    /// A write of a former run may have landed since the last read: read again before the next write.
    mutating func doubt() { isCertain = false }

    /// Asks for a rewrite of the newest record, which the medium may have lost.
    mutating func rewrite() { isLost = true }

    /// Prepares the write of `next`; nil when no sub-block may be used now.
    ///
    /// The write never uses the sub-block of the newest record, or one with a write that may still land.
    mutating func prepare(_ next: BallotRecord, unsettled: UInt8, _ mutation: Mutation = Mutation())
        -> BallotWrite?
    {
        guard isCertain, inFlight == nil else { return nil }
        for step in 1..<StatefileShape.ballotSubBlocks {
            var candidate = UInt8((Int(subBlock) + step) % StatefileShape.ballotSubBlocks)
            if mutation.oneSubBlock { candidate = 0 }
            guard unsettled & (1 << candidate) == 0 else {
                reached.insert(.view3Skipped)
                continue
            }
            var record = next
            highestSequence += 1
            record.sequence = highestSequence
            let write = BallotWrite(subBlock: candidate, record: record)
            inFlight = write
            return write
        }
        reached.insert(.view3AllUnsettled)
        return nil
    }

    /// Records the outcome of the write and returns whether it is on the medium.
    mutating func finish(_ outcome: WriteOutcome) -> Bool {
        guard let write = inFlight else { return false }
        inFlight = nil
        switch outcome {
        case .succeeded:
            record = write.record
            subBlock = write.subBlock
            (isSigned, isLost) = (true, false)
            return true
        case .failed, .unknown:
            // The write may have landed fully, partly or not at all. Read before the next write.
            isCertain = false
            reached.insert(.view3Uncertain)
            return false
        case .notAsked:
            return false
        }
    }
}

extension BallotBook: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&record)
        coder.code(&subBlock)
        coder.code(&isCertain)
        coder.code(&isSigned)
        coder.code(&isLost)
        coder.code(&highestSequence, .ballots)
        let blank = BallotRecord(formattedFor: HostIndex(0))
        coder.code(&inFlight, blank: BallotWrite(subBlock: 0, record: blank))
    }
}
