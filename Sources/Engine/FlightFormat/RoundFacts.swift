import PoolModel

/// A round's result without the rows that were read.
struct RoundFacts: BitwiseCopyable, StateCodable {
    var id: UInt64 = 0
    var issuedAt = MonotonicInstant.distantPast
    var readIssuedAt = MonotonicInstant.distantPast
    var completedAt = MonotonicInstant.distantPast
    var ownSlotBefore: SlotMark?
    var slotWrite = WriteOutcome.notAsked
    var ballotWrite = WriteOutcome.notAsked
    var slotsRead = false
    var ballotsRead = false
    var unsettledSubBlocks: UInt8 = 0
    var formerIncarnationsSettled = false

    init() {}

    init(_ result: RoundResult) {
        id = result.id
        (issuedAt, readIssuedAt) = (result.issuedAt, result.readIssuedAt)
        completedAt = result.completedAt
        ownSlotBefore = result.ownSlotBefore
        (slotWrite, ballotWrite) = (result.slotWrite, result.ballotWrite)
        (slotsRead, ballotsRead) = (result.slotsRead, result.ballotsRead)
        unsettledSubBlocks = result.unsettledSubBlocks
        formerIncarnationsSettled = result.formerIncarnationsSettled
    }

    func put(into result: RoundResult) {
        result.id = id
        (result.issuedAt, result.readIssuedAt) = (issuedAt, readIssuedAt)
        result.completedAt = completedAt
        result.ownSlotBefore = ownSlotBefore
        (result.slotWrite, result.ballotWrite) = (slotWrite, ballotWrite)
        (result.slotsRead, result.ballotsRead) = (slotsRead, ballotsRead)
        result.unsettledSubBlocks = unsettledSubBlocks
        result.formerIncarnationsSettled = formerIncarnationsSettled
    }

    mutating func code(in coder: inout StateCoder) {
        coder.code(&id)
        coder.code(&issuedAt)
        coder.code(&readIssuedAt)
        coder.code(&completedAt)
        coder.code(&ownSlotBefore, blank: SlotMark(Slot(emptyFor: HostIndex(0))))
        coder.code(&slotWrite)
        coder.code(&ballotWrite)
        coder.code(&slotsRead)
        coder.code(&ballotsRead)
        coder.code(&unsettledSubBlocks)
        coder.code(&formerIncarnationsSettled)
    }
}
