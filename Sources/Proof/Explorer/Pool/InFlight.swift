import PoolModel

/// A heartbeat in flight.
struct Mail: Sendable {
    /// A heartbeat that all its receivers share.
    final class Letter: Sendable {
        let heartbeat: Heartbeat
        init(_ heartbeat: Heartbeat) { self.heartbeat = heartbeat }
    }
    let letter: Letter
    let to: HostIndex
    let arrivesAt: MonotonicInstant
}

/// A round that an engine requested.
final class RoundOrder: Sendable {
    let request: RoundRequest
    let issuedAt: MonotonicInstant

    init(_ request: RoundRequest, issuedAt: MonotonicInstant) {
        self.request = request
        self.issuedAt = issuedAt
    }
}

/// The progress of a round.
struct RoundUnderWay: Sendable {
    /// What the round has read.
    struct Sight: Sendable {
        let readIssuedAt: MonotonicInstant
        let succeeded: Bool
        let slots: [SlotReading]
        let ballots: [BallotReading]
        /// When the engine gets the result.
        let endsAt: MonotonicInstant
    }
    let order: RoundOrder
    /// The outcome of its writes; nil until they end.
    var written: WriteOutcome?
    /// The result of its reads; nil until they end.
    var sight: Sight?
}

/// A write that was given up and will land.
struct LateWrite: Sendable {
    let order: RoundOrder
    let host: HostIndex
    let run: UInt64
    let landsAt: MonotonicInstant
}

extension Mail: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.takeOut(letter.heartbeat)
        coder.takeOut(to)
        coder.takeOut(arrivesAt)
    }
}

extension RoundUnderWay: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.takeOut(order.request)
        coder.takeOut(order.issuedAt)
        coder.code(&written)
        guard let sight else { return }
        coder.takeOut(sight.readIssuedAt)
        coder.takeOut(sight.succeeded ? 1 : 0)
        for slot in sight.slots { coder.takeOut(slot) }
        for ballot in sight.ballots { coder.takeOut(ballot) }
        coder.takeOut(sight.endsAt)
    }
}

extension LateWrite: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.takeOut(order.request)
        coder.takeOut(host)
        coder.takeOut(run)
        coder.takeOut(landsAt)
    }
}
