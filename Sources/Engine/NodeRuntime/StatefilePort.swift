public import ByteFormat
public import PoolModel

/// The storage loop's interface to a statefile on a device, a file, iSCSI or NFS.
///
/// Only the storage thread uses it, so a hanging call blocks nothing else. Every method returns its outcome
/// as a value. The port publishes its own error messages.
public protocol StatefilePort: ~Copyable {
    /// Called once before each round; reopens the path if an earlier round lost it.
    mutating func prepareRound(now: MonotonicInstant)
    /// Writes the first `byteCount` bytes of `record` as the host's own slot, forced to the medium.
    mutating func writeSlot(_ record: borrowing AlignedBuffer, byteCount: Int) -> WriteOutcome
    /// Writes the first `byteCount` bytes of `record` to a ballot sub-block of this host, forced to the
    /// medium.
    mutating func writeBallot(_ record: borrowing AlignedBuffer, byteCount: Int, subBlock: Int)
        -> WriteOutcome
    /// Reads this host's slot from the medium; false when that failed.
    mutating func readOwnSlot(into record: inout AlignedBuffer, byteCount: Int) -> Bool
    /// Reads the first slots from the medium, in one request where the transport can; false when that failed.
    mutating func readSlots(into area: inout AlignedBuffer, byteCount: Int) -> Bool
    /// Reads the ballot sub-blocks of the first rows from the medium; false when that failed.
    mutating func readBallots(into area: inout AlignedBuffer, byteCount: Int) -> Bool
    /// A bit mask of this host's sub-blocks with a write that may still land ([VIEW-3]).
    var unsettledSubBlocks: UInt8 { get }
    /// Whether no write of this host's former incarnations can land any more ([VIEW-3]).
    ///
    /// Once true, it stays true until `restartLateWriteWait`.
    mutating func formerIncarnationsSettled(now: MonotonicInstant) -> Bool
    /// Counts every write issued under this host's name until now as a former incarnation's write.
    mutating func restartLateWriteWait(now: MonotonicInstant)
}

/// The engine loop's interface for exchanging rounds with the storage loop.
///
/// Exactly one of the two holds the result at a time; no method blocks or allocates.
public protocol RoundPort: ~Copyable {
    /// Hands the request to the storage loop. The engine starts one round at a time, so the loop is idle.
    mutating func start(_ request: RoundRequest)
    /// The result of the round that has ended; nil while it runs. The caller may look at it until `release`.
    mutating func completed() -> RoundResult?
    /// Gives the result back; the storage loop is idle from then on.
    mutating func release()
}
