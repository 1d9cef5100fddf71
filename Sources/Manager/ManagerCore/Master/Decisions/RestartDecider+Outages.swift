import DaemonAPI
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// Records the outages that the other changes of this transaction have begun or ended.
    mutating func recordOutages(_ transaction: inout RecordTransaction) {
        let input = transaction.input
        defer { decidedAt = input.wallSeconds }
        transaction.recordFailures()
        transaction.recordStalls()
        transaction.beginOutagesOfColdMoves()
        var stopped: Set<String> = []
        for change in transaction.changes {
            if case .answer(let request, let answer) = change, answer.isAccepted, request.kind is StopRequest
            {
                stopped.insert(request.vm)
            }
            guard case .release(let name, let orderID, let release, let kind, _) = change else { continue }
            if release.cause == .requested, transaction.record.vm(name)?.desired.isOn == false {
                stopped.insert(name)
            }
            guard let former = input.record.vm(name), former.desired.isOn,
                let vm = transaction.record.vm(name),
                let order = former.startOrders.first(where: { $0.orderID == orderID }),
                order.isRunning || order.arrival?.stage == .freed,
                !vm.startOrders.contains(where: { $0.isRunning && !vm.hasMovedOn(from: $0.host) })
            else { continue }
            transaction.beginOutage(of: vm, after: order, release, kind)
        }
        for name in stopped.sorted() { transaction.recordOutage(endedByStopOf: name) }
        for var outage in transaction.record.history.outages where outage.ended == nil {
            let vm = transaction.record.vm(outage.vm)
            if let vm, let order = vm.startOrders.first(where: \.isRunning) {
                guard let guest = transaction.evidence.guest(of: vm), guest.state == .running,
                    guest.stall == nil
                else { continue }
                // The VM was still down at this master's last decision, give or take a report's delay.
                let notBefore =
                    order.cause == .found || !outage.hasStopped ? outage.began.latest : order.wallSeconds
                // Add a second, because the clock's seconds are rounded down.
                outage.ended = TimeRange(max(notBefore, (decidedAt ?? 0) - 2), input.wallSeconds + 1)
                outage.nextHost = transaction.name(order.host)
            } else if vm == nil || stopped.contains(outage.vm) {
                outage.ended = TimeRange(input.wallSeconds, input.wallSeconds)
            } else {
                continue
            }
            transaction.add(.outage(outage, limit: input.budget.outageLimit))
        }
    }
}

extension RecordTransaction {
    /// Takes the times in which guests could not work; the last report of a dead host counts too.
    fileprivate mutating func recordStalls() {
        for row in input.liveset.rows {
            let taken = record.history.takenStalls?[row] ?? 0
            let stalls = input.reports[row]?.hypervisor?.stalls?.filter { $0.number > taken } ?? []
            for stall in stalls { recordStall(stall, on: row) }
            if let last = stalls.last { add(.stallsTaken(host: row, last.number)) }
        }
    }

    private mutating func recordStall(_ stall: GuestStall, on host: Int) {
        guard let vm = record.vm(uuid: stall.uuid), let former = input.record.vm(uuid: stall.uuid),
            stall.ended != nil
                || former.desired.isOn && former.startOrders.contains(where: { $0.orderID == stall.orderID })
        else { return }
        // While the host still reports the crash, the release of its order begins the outage.
        let isReported = evidence.report(of: host)?.result(of: stall.orderID) != nil
        if stall.isAfterEnd == true, stall.ended == nil, isReported { return }
        recordHostFailure(before: stall, of: former)
        var outage = newOutage(of: vm, stall.cause, on: host, stall.began)
        outage.hasStopped = false
        let known = record.history.outages.filter { $0.vm == vm.name }
        if let open = known.last(where: { $0.ended == nil }) {
            // An open outage covers every stall after its beginning. Once the guest has stopped, the end of
            // its own stall no longer ends the outage.
            if open.began == stall.began, !open.hasStopped {
                outage.number = open.number
            } else if stall.ended?.earliest ?? .max >= open.began.earliest {
                return
            }
        }
        // Skip a stall that is already recorded: a new manager reports its daemon's last isolation again.
        if let end = stall.ended,
            known.contains(where: {
                $0.began.earliest <= stall.began.latest && $0.ended?.latest ?? .min >= end.earliest
            })
        {
            return
        }
        outage.ended = stall.ended
        outage.nextHost = stall.ended.map { _ in name(host) }
        add(.outage(outage, limit: input.budget.outageLimit))
    }

    /// Records the outage that a start by hand has ended before any master acted, or `stall` would hide it.
    private mutating func recordHostFailure(before stall: GuestStall, of vm: VMEntry) {
        guard stall.isAfterHostFailure == true, stall.ended == nil,
            !record.history.outages.contains(where: { $0.vm == vm.name && $0.ended == nil }),
            let order = vm.startOrders.first(where: { $0.orderID == stall.orderID && $0.isRunning })
        else { return }
        var outage = outage(of: vm, lost: order)
        let end = max(outage.began.earliest, stall.began.latest)
        outage.began.latest = min(outage.began.latest, end)
        (outage.ended, outage.nextHost) = (TimeRange(outage.began.earliest, end), name(order.host))
        outage.failure = recordFailure(of: order.host, incarnation: order.number)
        add(.outage(outage, limit: input.budget.outageLimit))
    }

    /// Records the outage of a VM that is stopped after its host has left the view, but before its release.
    fileprivate mutating func recordOutage(endedByStopOf name: String) {
        guard isActive, let vm = record.vm(name), input.record.vm(name)?.desired.isOn == true,
            vm.startOrders.count == 1, let order = vm.startOrders.first, order.isRunning,
            input.liveset.members[order.host] != order.number
        else { return }
        beginOutage(of: vm, outage(of: vm, lost: order), lost: order)
        guard var outage = record.history.outages.last(where: { $0.vm == name && $0.ended == nil }) else {
            return
        }
        outage.ended = TimeRange(input.wallSeconds, input.wallSeconds)
        add(.outage(outage, limit: input.budget.outageLimit))
    }

    /// Begins the outages of the VMs that another host has taken from a dead one before any master acted.
    ///
    /// Their orders are released as if they had migrated, which is no outage.
    fileprivate mutating func beginOutagesOfColdMoves() {
        for row in input.liveset.rows {
            for change in input.reports[row]?.homes?.changes ?? [] {
                guard case .arrival(_, _, let sources) = change.kind, sources.isCold == true,
                    !input.record.hasTaken(change, of: row), let vm = record.vm(uuid: change.uuid),
                    let former = input.record.vm(uuid: change.uuid), former.desired.isOn,
                    former.desired.since == vm.desired.since,
                    let order = former.startOrders.first(where: \.isRunning),
                    evidence.deathProof(of: order, on: former) != nil
                else { continue }
                beginOutage(of: vm, outage(of: vm, lost: order), lost: order)
            }
        }
    }

    /// Begins an outage unless the VM has an open one, which keeps its first cause.
    fileprivate mutating func beginOutage(
        of vm: VMEntry,
        after order: StartOrder,
        _ release: OrderRelease,
        _ kind: HistoryEntryKind
    ) {
        guard
            let new = kind == .hostLost
                ? outage(of: vm, lost: order) : outage(of: vm, after: order, release, kind)
        else { return }
        // Skip a crash that the host has reported as a stall, because the VM was started by hand meanwhile.
        let isRecorded = record.history.outages.contains {
            $0.vm == vm.name && !$0.hasStopped && $0.cause == new.cause && $0.ended != nil
                && $0.began.latest >= new.began.earliest
        }
        guard !isRecorded else { return }
        beginOutage(of: vm, new, lost: kind == .hostLost ? order : nil)
    }

    private mutating func beginOutage(of vm: VMEntry, _ new: VMOutage, lost order: StartOrder?) {
        var outage = record.history.outages.last { $0.ended == nil && $0.vm == vm.name } ?? new
        outage.hasStopped = true
        if let order, outage.failure == nil {
            outage.failure = recordFailure(of: order.host, incarnation: order.number)
            // A stop that was taken back has not ended the outage.
            if let last = record.history.outages.last(where: { $0.vm == vm.name }), last.ended != nil,
                last.nextHost == nil,
                last.failure != nil, last.failure == outage.failure
            {
                outage = last
                outage.ended = nil
            }
            outage.hostOffAt = loss(of: order.host, incarnation: order.number).map {
                wall($0.certifiedAtNanoseconds)
            }
        }
        add(.outage(outage, limit: input.budget.outageLimit))
    }

    private func outage(of vm: VMEntry, lost order: StartOrder) -> VMOutage {
        var began =
            end(of: order.host, incarnation: order.number, since: order.wallSeconds)
            ?? TimeRange(order.wallSeconds, input.wallSeconds)
        // Prefer the end that the host has reported: the manager of a withdrawn host keeps running.
        if let result = input.reports[order.host]?.result(of: order.orderID), let end = result.wallSeconds,
            end < began.earliest, input.reports[order.host]?.guest(of: vm) == nil
        {
            began = TimeRange(min(result.lastSeenAt ?? order.wallSeconds, end - 2), end)
        }
        // The outage may date from the manager's last beat, as nobody has seen the VM run since.
        if let beat = lastBeat(of: order.host, incarnation: order.number), beat < began.earliest - 5 {
            began.earliest = beat
        }
        return newOutage(of: vm, .hostFailed, on: order.host, began)
    }

    private func outage(
        of vm: VMEntry,
        after order: StartOrder,
        _ release: OrderRelease,
        _ kind: HistoryEntryKind
    )
        -> VMOutage?
    {
        let result = evidence.report(of: order.host)?.result(of: order.orderID)
        let isShutDown = result?.outcome == .shutDown
        guard
            kind == .ended && (vm.desired.isOn || !isShutDown) || kind == .failed
                || kind == .stopped && release.cause == .moved
        else { return nil }
        let cause: VMOutage.Cause =
            kind == .stopped || isShuttingDown(order.host)
            ? .planned
            : isShutDown
                ? .shutDown
                : result?.cause.usesRestartBudget == true ? .hung : .crashed
        let silence = cause == .hung ? Int64(vm.spec.policy?.heartbeatSeconds ?? 0) : 0
        let latest = min(result?.wallSeconds ?? .max, input.wallSeconds) - silence
        let seen = result?.unwatchedSince ?? result?.lastSeenAt ?? order.wallSeconds
        return newOutage(of: vm, cause, on: order.host, TimeRange(min(seen, latest - 2), latest))
    }

    private func newOutage(of vm: VMEntry, _ cause: VMOutage.Cause, on host: Int, _ began: TimeRange)
        -> VMOutage
    {
        let number = (record.history.outages.last?.number ?? 0) + 1
        return VMOutage(number: number, vm: vm.name, cause: cause, host: name(host), began: began)
    }
}
