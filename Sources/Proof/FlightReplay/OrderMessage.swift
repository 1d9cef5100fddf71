import Control
import DaemonAPI
import FlightFormat
import LivesetEngine
import PoolModel

/// The description of one order.
struct OrderMessage {
    let text: String
    /// Whether the order is a decision rather than routine work.
    let decides: Bool
}

extension StepMessage {
    /// Describes the engine's orders.
    ///
    /// `status` is its state after the step. `formerGround` is the basis of the lease before the step.
    func of(
        _ orders: Orders,
        _ status: EngineStatus,
        formerGround: LeaseGround,
        now: MonotonicInstant
    ) -> [OrderMessage] {
        orders.list.map { order in
            switch order {
            case .permitIsolation(let end):
                return OrderMessage(
                    text: "may wait behind its closed gate until \(at(end)) [GATE-2]",
                    decides: false
                )
            case .keepGateOpen(let end):
                return OrderMessage(
                    text: "is empty, and may wait with an open gate until \(at(end)) [GATE-6]",
                    decides: false
                )
            case .renewLease(let end):
                let clause = StepMessage.clause(status.leaseGround)
                let proof =
                    status.leaseGround == .storage
                    ? ", newest good round \(at(status.lastGoodRound ?? .distantPast))" : ""
                return OrderMessage(
                    text: "lease until \(at(end)) \(clause)\(proof)",
                    decides: status.leaseGround != formerGround
                )
            case .broadcastHeartbeat:
                return OrderMessage(text: of(orders.heartbeat, sentBy: own), decides: false)
            case .startRound: return OrderMessage(text: of(orders.round), decides: false)
            case .persist(let record):
                return OrderMessage(
                    text: "write the own file: incarnation \(record.number) \(record.mark) [INC-1]",
                    decides: true
                )
            case .openWatchdog(let timeout):
                return OrderMessage(text: "open and arm the watchdog, W = \(timeout)", decides: true)
            case .disarm(let permit):
                return OrderMessage(text: "disarm the watchdog: \(permit.ground)", decides: true)
            case .selfFence: return OrderMessage(text: "stop feeding, stop every guest", decides: true)
            case .fire: return OrderMessage(text: "reset this host now", decides: true)
            case .announce(let announcement):
                let record = EventRecord(announcement, in: context(status, now: now))
                return OrderMessage(text: record.message, decides: true)
            }
        }
    }

    /// What a heartbeat of this host promises.
    private func of(_ heartbeat: Heartbeat, sentBy own: HostIndex) -> String {
        var granted = HostSet()
        var allLost = HostSet()
        for row in 0..<HostIndex.limit {
            switch heartbeat.echoes[HostIndex(row)].kind {
            case .grant: granted.insert(HostIndex(row))
            case .allLost: allLost.insert(HostIndex(row))
            case .none, .plain: break
            }
        }
        var text = "send heartbeat \(heartbeat.sequence)"
        if !granted.isEmpty { text += ", grants \(names(granted)) [LEASE-M]" }
        if !allLost.isEmpty { text += ", all-lost to \(names(allLost)) [LEASE-A]" }
        return text
    }

    private func of(_ round: RoundRequest) -> String {
        var text = "start round \(round.id)"
        if let slot = round.slot {
            var vouched = HostSet()
            for row in 0..<HostIndex.limit where slot.vouches[HostIndex(row)] != .none {
                vouched.insert(HostIndex(row))
            }
            text += ": slot \(slot.sequence), view \(slot.epoch)"
            if !vouched.isEmpty { text += ", vouches for \(names(vouched))" }
            if slot.ballotInstance != .zero { text += ", ballot flag for view \(slot.ballotInstance)" }
        } else {
            text += ": reads only"
        }
        if let ballot = round.ballot {
            text += "; ballot record: instance \(ballot.record.instance), mbal \(ballot.record.mbal),"
            text += " bal \(ballot.record.bal), decided \(ballot.record.decided.epoch)"
        }
        if round.readsBallots { text += "; reads all ballot blocks" }
        return text
    }
}
