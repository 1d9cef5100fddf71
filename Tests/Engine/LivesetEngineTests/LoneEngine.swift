import LivesetEngine
import PoolModel

/// One engine over a statefile of its own that never fails.
struct LoneEngine: ~Copyable {
    let own = HostIndex(0)
    let medium = RoundResult(hostCount: 3)
    var engine: Engine
    var orders = Orders(own: HostIndex(0))
    var now: MonotonicInstant
    /// What it wrote last.
    var slot: Slot?

    init(_ start: EngineStart, at now: MonotonicInstant, guestsRun: Bool = false) {
        let settings = EngineSettings(own: own, hostCount: 3, timing: Timing(.fast), largestD: .seconds(12))
        engine = Engine(settings: settings, start: start, now: now)
        self.now = now
        for row in 0..<3 { medium.slots[row].verdict = .valid }
        engine.guestsObserved(running: guestsRun, now: now, into: &orders)
        engine.begin(now: now, into: &orders)
    }

    /// Lets time pass; `between` changes the medium before each round.
    mutating func run(for span: TimeSpan, between: (RoundResult) -> Void = { _ in }) {
        let end = now + span
        while now < end {
            carryOut(between)
            now = now + engine.tickInterval
            engine.tick(now: now, into: &orders)
        }
    }

    private mutating func carryOut(_ between: (RoundResult) -> Void) {
        while !orders.list.isEmpty {
            let (list, request) = (orders.list, orders.round)
            orders.removeAll()
            for order in list {
                switch order {
                case .persist(let record):
                    engine.incarnationPersisted(record, succeeded: true, now: now, into: &orders)
                case .startRound:
                    between(medium)
                    complete(request)
                    engine.roundCompleted(medium, now: now, into: &orders)
                default: break
                }
            }
        }
    }

    private mutating func complete(_ request: RoundRequest) {
        medium.id = request.id
        (medium.issuedAt, medium.readIssuedAt, medium.completedAt) = (now, now, now)
        medium.slotWrite = request.slot == nil ? .notAsked : .succeeded
        if let slot = request.slot {
            medium.ownSlotBefore = SlotMark(medium.slots[0].slot)
            (medium.slots[0].slot, medium.slots[0].verdict) = (slot, .valid)
            medium.slots[0].fingerprint = slot.sequence
            self.slot = slot
        }
        (medium.slotsRead, medium.ballotsRead, medium.formerIncarnationsSettled) = (
            true, request.readsBallots, true
        )
    }

    var number: IncarnationNumber { engine.status(now: now).incarnation.number }
}
