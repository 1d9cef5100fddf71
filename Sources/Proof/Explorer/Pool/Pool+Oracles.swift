import LivesetEngine
import PoolModel

// Checks the promises of docs/internals/protocol.md and their supporting invariants in each step.
extension Pool {
    // MARK: SAFE-1

    /// Checks the belief of host `witness` that every incarnation of `host` up to `number` is dead.
    func checkDead(_ host: HostIndex, upTo number: IncarnationNumber, says witness: HostIndex) {
        guard number != .none else { return }
        state.hosts[host.row].deadUpTo = max(state.hosts[host.row].deadUpTo, number)
        guard let alive = state.hosts[host.row].dangerous, alive <= number,
            now - (PoolTimes.timing.drainTime ?? .zero) < state.hosts[host.row].gateUntil
        else { return }
        broken("SAFE-1", "\(witness) considers \(host) number \(number) dead, but it may still run VMs")
    }

    /// Checks an adopted view, which implies for each row which incarnations are dead.
    func checkAdoption(_ view: View, by row: Int) {
        checkHistory(view, says: row)
        if view.epoch < state.hosts[row].adopted {
            broken("SAFE-3", "\(HostIndex(row)) went back to view \(view.epoch)")
        }
        state.hosts[row].adopted = view.epoch
        for other in state.hosts.indices where other != row {
            let entry = view.entries[HostIndex(other)]
            // An admitted number implies that all lower ones are dead. In an absent row, so is the number
            // itself.
            let isAbsent = entry.standing == .absent
            let dead = isAbsent ? entry.number : IncarnationNumber(max(entry.number.rawValue, 1) - 1)
            checkDead(HostIndex(other), upTo: dead, says: HostIndex(row))
        }
    }

    // MARK: SAFE-2

    /// Checks that at most one host would act as master now, including stalled hosts.
    func checkMasters() {
        var first: HostIndex?
        for host in state.hosts where host.isActing && host.firesAt == nil {
            guard now < host.lastGoodRound + PoolTimes.timing.grace else { continue }
            if let first { broken("SAFE-2", "\(first) and \(host.row) both act as master") }
            first = host.row
        }
    }

    /// [VIEW-6]: a host acts under a view only if that view is in its own ballot block.
    func checkActing(_ row: Int, _ epoch: Epoch) {
        guard state.ballots[row].newest.decided.epoch < epoch else { return }
        broken("VIEW-6", "\(HostIndex(row)) acts in view \(epoch), which is not in its own ballot block")
    }

    // MARK: SAFE-3

    /// Checks that each epoch has one view, which is on disk before any host adopts or sends it.
    private func checkHistory(_ view: View, says row: Int) {
        let epoch = Int(view.epoch.rawValue)
        // Views arrive in any order. An epoch not seen yet holds the initial view of *format*.
        while state.views.count <= epoch { state.views.append(.zero) }
        if state.views[epoch].epoch != view.epoch {
            checkConfiguration(view)
            state.views[epoch] = view
        } else if state.views[epoch] != view {
            broken("SAFE-3", "\(HostIndex(row)) disagrees with other hosts on view \(epoch)")
        }
        if view.epoch > state.published {
            broken("VIEW-2a", "\(HostIndex(row)) uses view \(epoch), which is not on disk")
        }
    }

    /// A ballot record has landed.
    func checkBallot(_ record: BallotRecord, of host: HostIndex) {
        state.published = max(state.published, record.decided.epoch)
        checkHistory(record.decided, says: host.row)
    }

    /// [VIEW-3]: no write where an older one may still land.
    func checkRound(_ row: Int, _ request: RoundRequest) {
        if let slot = request.slot, slot.phase.isTombstone { checkTombstone(row, slot.incarnation.number) }
        guard let ballot = request.ballot else { return }
        for write in state.lateWrites where write.host.row == row {
            guard write.order.request.ballot?.subBlock == ballot.subBlock else { continue }
            broken("VIEW-3", "\(HostIndex(row)) writes a sub-block in which an older write may land")
        }
    }

    // MARK: SAFE-4

    /// Checks that a lease has an armed watchdog, lasts at most the grace period G, and is not for a dead
    /// incarnation.
    func checkRenewal(_ row: Int, until end: MonotonicInstant) {
        let host = state.hosts[row]
        if host.resetsAt == nil {
            broken("SAFE-4", "\(host.row) renews its lease without an armed watchdog")
        }
        if end > now + PoolTimes.timing.grace { broken("TIME-2", "\(host.row) has a lease beyond now + G") }
        if end < host.lease, hasGates {
            broken("GATE-6", "the gate of \(host.row) stays open beyond its lease")
        }
        if host.number <= host.deadUpTo {
            broken("SAFE-1", "\(host.row) renews the lease of number \(host.number), already declared dead")
        }
    }

    /// [TIME-1]: the last feed reaches two watchdog timeouts beyond the lease at most.
    func checkFeed(_ row: Int) {
        let reach = now + state.hosts[row].watchdog - state.hosts[row].lease
        if reach > state.hosts[row].watchdog * 2 {
            broken("TIME-1", "\(HostIndex(row)) fed its watchdog \(reach) beyond its lease")
        }
    }

    /// [JOIN-1]: *held* is in the incarnation file before the watchdog is opened.
    func checkOpening(_ row: Int) {
        let host = state.hosts[row]
        if host.file?.boot != BootID(UInt128(host.boot)) || host.file?.number != host.number
            || host.file?.mark != .held
        {
            broken("JOIN-1", "\(host.row) opens its watchdog, and its file does not say that it is held")
        }
    }

    /// Checks that the reason for a disarm permit is true.
    func checkDisarm(_ row: Int, _ permit: DisarmPermit) {
        let host = state.hosts[row]
        let adopted = state.views.isEmpty ? View.zero : state.views[Int(host.adopted.rawValue)]
        let isTrue =
            switch permit.ground {
            case .left: !host.hasGuests
            case .withdrawn: !host.hasGuests && host.file?.mark == .spent
            case .poolDisabled: adopted.state == .disabled
            case .enablingExpired: adopted.state == .enabling
            case .neverAdopted: host.dangerous != host.number
            case .unguarded: host.row == askedToUnguard
            }
        if !isTrue { broken("SAFE-4", "\(host.row) disarms its watchdog on false ground \(permit.ground)") }
        if permit.ground != .unguarded { state.hosts[row].dangerous = nil }
    }

    // MARK: LIVE-2

    /// Checks that a single fault stops at most one host.
    func checkSingleFault() {
        guard state.stopped.count > 1 else { return }
        broken("LIVE-2", "a single fault stopped \(state.stopped.count) hosts: \(state.stopped)")
    }

    // MARK: what hosts say

    /// [LEASE-M]: grants go only to members; [VIEW-2a]: a view is sent only after it is on disk.
    func checkHeartbeat(_ row: Int, _ heartbeat: Heartbeat) {
        if heartbeat.phase.isTombstone { checkTombstone(row, heartbeat.incarnation.number) }
        if let view = heartbeat.view { checkHistory(view, says: row) }
        let adopted = Int(state.hosts[row].adopted.rawValue)
        for peer in state.hosts where heartbeat.echoes[peer.row].kind == .grant {
            let number = heartbeat.echoes[peer.row].number
            guard !state.views[adopted].includes(peer.row, number) else { continue }
            broken("LEASE-M", "\(HostIndex(row)) grants to \(peer.row), which is not in its view")
        }
    }

    /// [DEAD-2]: a tombstone requires that no VM runs and that the incarnation file says *spent*.
    private func checkTombstone(_ row: Int, _ number: IncarnationNumber) {
        let host = state.hosts[row]
        if host.hasGuests { broken("DEAD-2", "\(host.row) issues a tombstone while VMs run") }
        if host.file?.number == number, host.file?.mark != .spent {
            broken("INC-1", "\(host.row) issues a tombstone of \(number), which is not recorded as spent")
        }
        if host.dangerous == number { state.hosts[row].dangerous = nil }
    }
}
