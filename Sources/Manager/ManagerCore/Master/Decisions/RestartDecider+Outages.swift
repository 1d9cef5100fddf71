import DaemonAPI
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// Records the outages that the other changes of this transaction have begun or ended.
    mutating func noteOutages(_ transaction: inout RecordTransaction) {
        let input = transaction.input
        defer { decidedAt = input.wallSeconds }
        var stopped: Set<String> = []
        for change in transaction.changes {
            if case .answer(let request, let answer) = change, answer.isAccepted, request.kind is StopRequest
            {
                stopped.insert(request.vm)
            }
            guard case .release(let name, let orderID, let release, let kind, _) = change else { continue }
            if release.cause == .requested, transaction.record.vm(name)?.isWantedOn == false {
                stopped.insert(name)
            }
            guard let former = input.record.vm(name), former.isWantedOn, let vm = transaction.record.vm(name),
                let order = former.startOrders.first(where: { $0.orderID == orderID }),
                order.isRunning || order.arrival?.stage == .freed,
                !vm.startOrders.contains(where: { $0.isRunning && !vm.hasMovedOn(from: $0.host) })
            else { continue }
            transaction.beginOutage(of: vm, after: order, release, kind)
        }
        for vm in transaction.record.vms where vm.isWantedOn && transaction.isPausedByDisk(vm) {
            // A new master does not know since when it is paused.
            let earliest = decidedAt == nil ? vm.startOrders[0].wallSeconds : input.wallSeconds - 3
            transaction.beginOutage(
                of: vm,
                .diskError,
                on: vm.startOrders[0].host,
                TimeRange(earliest, input.wallSeconds)
            )
        }
        for var outage in transaction.record.ledger.outages where outage.ended == nil {
            let vm = transaction.record.vm(outage.vm)
            if let vm, let order = vm.startOrders.first(where: \.isRunning) {
                guard transaction.evidence.guest(of: vm)?.state == .running else { continue }
                // It has not run when this master last decided, give or take the way of a report.
                let notBefore = order.cause == .found ? outage.began.latest : order.wallSeconds
                // The clock's seconds are rounded down, so the present one has not ended.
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
    fileprivate func isPausedByDisk(_ vm: VMEntry) -> Bool {
        guard vm.startOrders.first?.isRunning == true, let guest = evidence.guest(of: vm) else {
            return false
        }
        return guest.state == .paused && guest.pause == .diskError
    }

    fileprivate mutating func beginOutage(
        of vm: VMEntry,
        after order: StartOrder,
        _ release: OrderRelease,
        _ kind: LedgerKind
    ) {
        if kind == .hostLost {
            return beginOutage(of: vm, .hostFailed, on: order.host, lastSign(ofHostOf: order))
        }
        let result = evidence.report(of: order.host)?.result(of: order.orderID)
        let isShutDown = result?.outcome == .shutDown
        guard kind == .ended && (vm.isWantedOn || !isShutDown) || kind == .stopped && release.cause == .moved
        else { return }
        let cause: VMOutage.Cause =
            kind == .stopped || isShuttingDown(order.host) ? .planned : isShutDown ? .shutDown : .crashed
        let latest = min(result?.wallSeconds ?? .max, input.wallSeconds)
        let earliest = result?.unwatchedSince ?? (result == nil ? order.wallSeconds : latest - 2)
        beginOutage(of: vm, cause, on: order.host, TimeRange(earliest, latest))
    }

    /// A VM has one outage at a time, with its first cause.
    fileprivate mutating func beginOutage(
        of vm: VMEntry,
        _ cause: VMOutage.Cause,
        on host: Int,
        _ began: TimeRange
    ) {
        let outages = record.ledger.outages
        guard !outages.contains(where: { $0.ended == nil && $0.vm == vm.name }) else { return }
        let number = (outages.last?.number ?? 0) + 1
        var outage = VMOutage(number: number, vm: vm.name, cause: cause, host: name(host), began: began)
        if cause == .hostFailed { outage.hostOffAt = loss(of: host).map { wall($0.certifiedAtNanoseconds) } }
        add(.outage(outage, limit: input.budget.outageLimit))
    }

    /// When the order's host stopped answering on both channels.
    private func lastSign(ofHostOf order: StartOrder) -> TimeRange {
        let (report, now) = (input.reports[order.host], input.wallSeconds)
        let beat =
            report?.number == order.number
            ? report?.beatWallSeconds
            : report?.formerLife.flatMap { $0.number == order.number ? $0.endedAt : nil }
        let seen = loss(of: order.host).flatMap { $0.number == order.number ? $0 : nil }
        // A host that was fenced or rebooted quickly was never silent.
        if let seen, seen.lastSignAtNanoseconds < seen.noticedAtNanoseconds,
            case let sign = wall(seen.lastSignAtNanoseconds), sign + 1 >= beat ?? 0
        {
            return TimeRange(sign - 1, min(sign + 2, now))
        }
        // A manager's beat reaches the statefile every few seconds.
        guard let beat else { return TimeRange(order.wallSeconds, now) }
        return TimeRange(beat, min(beat + 5, seen.map { wall($0.certifiedAtNanoseconds) + 1 } ?? now, now))
    }

    private func loss(of host: Int) -> LossReport? {
        input.liveset.losses.first { $0.index == host && $0.certifiedAtNanoseconds > 0 }
    }

    private func wall(_ nanoseconds: Int64) -> Int64 {
        input.wallSeconds - (input.now.nanoseconds - nanoseconds) / 1_000_000_000
    }
}
