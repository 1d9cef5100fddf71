public import ByteFormat
public import PoolModel
public import StatefileLayout

/// Runs statefile rounds by executing each step of a `StatefileRound` on a blocking port.
///
/// The loop needs its own thread, because `perform` blocks as long as the port does. The loop does not
/// allocate.
public struct StatefileLoop<
    Clock: HostClock & ~Copyable,
    Port: StatefilePort & ~Copyable,
    Authenticator: MessageAuthenticator & ~Copyable
>: ~Copyable {
    private var round: StatefileRound<Clock, Authenticator>
    private var port: Port

    /// A loop over `port`.
    ///
    /// `ioDeadline` is `Timing.ioDeadline`.
    public init(
        codec: StatefileCodec,
        ioDeadline: TimeSpan,
        clock: consuming Clock,
        port: consuming Port,
        authenticator: consuming Authenticator
    ) {
        round = StatefileRound(
            codec: codec,
            ioDeadline: ioDeadline,
            clock: clock,
            authenticator: authenticator
        )
        self.port = port
    }

    /// The statistics of all rounds so far.
    public var statistics: StatefileStatistics { round.statistics }

    /// Puts the manager's beat into this host's slot, from the next round on.
    public mutating func carry(_ beat: ManagerBeat) { round.beat = beat }

    /// Runs one round and fills in every field of `result`, except the readings of failed steps.
    public mutating func perform(_ request: RoundRequest, into result: RoundResult) {
        let start = round.clock.now()
        if request.restartsLateWriteWait { port.restartLateWriteWait(now: start) }
        port.prepareRound(now: start)
        var step = round.begin(request, into: result, startedAt: start, unsettled: port.unsettledSubBlocks)
        while step != .end { step = carryOut(step, into: result) }
        round.conclude(
            into: result,
            unsettled: port.unsettledSubBlocks,
            formerIncarnationsSettled: port.formerIncarnationsSettled(now: result.completedAt)
        )
    }

    /// Carries out one step; returns the next.
    private mutating func carryOut(
        _ step: StatefileStep,
        into result: RoundResult
    ) -> StatefileStep {
        switch step {
        case .writeBallot(let subBlock):
            let outcome = round.withOwnRecord { record, byteCount in
                port.writeBallot(record, byteCount: byteCount, subBlock: subBlock)
            }
            return round.wrote(outcome, into: result)
        case .writeSlot:
            let outcome = round.withOwnRecord { record, byteCount in
                port.writeSlot(record, byteCount: byteCount)
            }
            return round.wrote(outcome, into: result)
        case .readOwnSlot:
            let succeeded = round.withReadArea { record, byteCount in
                port.readOwnSlot(into: &record, byteCount: byteCount)
            }
            return round.didRead(succeeded, into: result)
        case .readSlots:
            let succeeded = round.withReadArea { area, byteCount in
                port.readSlots(into: &area, byteCount: byteCount)
            }
            return round.didRead(succeeded, into: result)
        case .readBallots:
            let succeeded = round.withReadArea { area, byteCount in
                port.readBallots(into: &area, byteCount: byteCount)
            }
            return round.didRead(succeeded, into: result)
        case .end:
            return .end
        }
    }
}
