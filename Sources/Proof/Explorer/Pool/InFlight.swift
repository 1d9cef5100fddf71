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
        coder.encode(letter.heartbeat)
        coder.encode(to)
        coder.encode(arrivesAt)
    }
}

extension RoundUnderWay: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.encode(order.request)
        coder.encode(order.issuedAt)
        coder.code(&written)
        guard let sight else { return }
        coder.encode(sight.readIssuedAt)
        coder.encode(sight.succeeded ? 1 : 0)
        for slot in sight.slots { coder.encode(slot) }
        for ballot in sight.ballots { coder.encode(ballot) }
        coder.encode(sight.endsAt)
    }
}

extension LateWrite: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.encode(order.request)
        coder.encode(host)
        coder.encode(run)
        coder.encode(landsAt)
    }
}
