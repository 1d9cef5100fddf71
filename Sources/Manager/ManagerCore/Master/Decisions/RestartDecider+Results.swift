import DaemonAPI
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// Checks whether each start order is pending, running or finished.
    mutating func settleStartOrders(_ transaction: inout RecordTransaction) {
        for vm in transaction.record.vms {
            for startOrder in vm.startOrders {
                if startOrder.arrival != nil {
                    settleArrival(vm.name, startOrder.orderID, &transaction)
                } else if transaction.evidence.hasMigratedOut(startOrder),
                    vm.startOrders.contains(where: { $0.arrival?.of == startOrder.orderID })
                {
                    transaction.add(.move(vm: vm.name, .freed(startOrder.orderID)))
                } else if transaction.hasLeft(vm, startOrder) {
                    let end = RunEnd.left(host: transaction.name(startOrder.host))
                    let release = OrderRelease(cause: .requested, host: startOrder.host, end: end)
                    transaction.add(.release(vm: vm.name, startOrder.orderID, release, .saved, failures: 0))
                } else {
                    settle(
                        vm,
                        startOrder,
                        transaction.evidence.standing(of: startOrder, on: vm),
                        &transaction
                    )
                }
            }
        }
    }

    /// Updates a start order that is not part of a migration.
    mutating func settle(
        _ vm: VMEntry,
        _ startOrder: StartOrder,
        _ standing: StartOrderStatus,
        _ transaction: inout RecordTransaction
    ) {
        switch standing {
        case .hostDead(let proof):
            // Outside *active* nothing is restarted, so nothing needs to be known dead ([JOIN-3], [LEAVE-2]).
            guard transaction.isActive else { return }
            if transaction.awaitsKeptChanges(of: startOrder, proof),
                pacing.mayWaitForReport(on: startOrder.orderID, now: transaction.input.now)
            {
                return
            }
            hostLost(vm, startOrder, proof, &transaction)
        case .running(let guest):
            guard !startOrder.isRunning, guest.isExecuting, guest.state != .stopping else { return }
            transaction.add(.running(vm: vm.name, startOrder.orderID, detail: guest.detail))
            let times = failover(of: vm, by: startOrder, transaction.input)
            transaction.record.history.countStart(startOrder.cause, failover: times)
            let delay = TimeSpan.milliseconds(vm.spec.startDelaySeconds * 1000)
            pacing.running(vm.name, delay: delay, now: transaction.input.now)
            pacing.startedAt[startOrder.host] = transaction.input.now
        case .done(let result): done(vm, startOrder, result, &transaction)
        case .lapsed: lapsed(vm, startOrder, &transaction)
        case .withdrawn:
            let end = RunEnd.cancelled(host: transaction.name(startOrder.host))
            let release = OrderRelease(cause: .requested, host: startOrder.host, end: end)
            transaction.add(.release(vm: vm.name, startOrder.orderID, release, .stopped, failures: 0))
        case .pending, .unknown: break
        }
    }

    private mutating func hostLost(
        _ vm: VMEntry,
        _ startOrder: StartOrder,
        _ proof: CertificateReport,
        _ transaction: inout RecordTransaction
    ) {
        let cause = HostFailure.Cause(transaction.loss(of: startOrder.host, incarnation: startOrder.number))
        let release = OrderRelease(
            cause: .hostLost,
            host: startOrder.host,
            proofs: [proof],
            end: .hostLost(host: proof.host, cause: cause)
        )
        transaction.add(.release(vm: vm.name, startOrder.orderID, release, .hostLost, failures: 0))
        transaction.recordUnwatched(vm, lost: startOrder)
        transaction.suspect(vm, lost: startOrder)
        if let hold = transaction.hold(forLost: startOrder) {
            transaction.amend(vm.name, "it is not restarted without the operator: \(hold)") {
                $0.preconditions.holds.add(hold)
                $0.preconditions.unreportedOrder = startOrder
            }
        }
        guard vm.spec.priority == .unprotected || transaction.input.mutation.protectedLeftOff,
            startOrder.isRunning || startOrder.arrival != nil
        else { return }
        let text =
            "its host \(transaction.name(startOrder.host)) is lost and it is not protected:"
            + " it stays off until it is started, or its host is back from a fence"
        leaveOff(vm, text, &transaction)
    }

    /// Marks the VM as off, unless another host already runs it.
    private func leaveOff(_ vm: VMEntry, _ text: String, _ transaction: inout RecordTransaction) {
        guard vm.desired.isOn, transaction.evidence.hosts(running: vm).isEmpty else { return }
        transaction.add(.leaveOff(vm: vm.name, text: text))
    }

    private mutating func done(
        _ vm: VMEntry,
        _ startOrder: StartOrder,
        _ result: StartOrderResult,
        _ transaction: inout RecordTransaction
    ) {
        let longest = transaction.record.settings.longestWaitSeconds
        let host = transaction.name(startOrder.host)
        let stop = RunEnd.stopped(host: host, report: result.cause)
        transaction.recordUnwatched(vm, since: result.unwatchedSince)
        // Honour a start that the operator asked for in the few seconds that the report of a stop takes.
        let isAskedAgain = startOrder.askedAgainAt.map { transaction.input.wallSeconds - $0 < 10 } == true
        switch result.outcome {
        case .failed:
            if case .held(let hold) = result.cause {
                transaction.amend(vm.name) { $0.preconditions.holds.add(hold) }
            }
            let failures = vm.health.failures + 1
            // The certificate that allowed this start allows the next one, and is kept with it.
            let release = OrderRelease(
                cause: .failedStart,
                host: startOrder.host,
                proofs: startOrder.proofs,
                end: .startFailed(host: host, report: result.cause)
            )
            transaction.add(.release(vm: vm.name, startOrder.orderID, release, .failed, failures: failures))
            pacing.startFailed(
                vm.name,
                on: startOrder.host,
                failures: failures,
                longestSeconds: longest,
                now: transaction.input.now
            )
        case .stopped:
            var release = OrderRelease(cause: .requested, host: startOrder.host, end: stop)
            if startOrder.mustStop == true, startOrder.restart == nil {
                // Forget failed migrations: a host that could not receive the VM may well start it.
                pacing.forgive(vm.name)
                release.cause = .moved
                release.end = .evacuated(host: host, isShutdown: transaction.isShuttingDown(startOrder.host))
            }
            transaction.add(.release(vm: vm.name, startOrder.orderID, release, .stopped, failures: 0))
        case .saved:
            // A boot would make the saved memory stale, so only an operator may start it again.
            let release = OrderRelease(cause: .requested, host: startOrder.host, end: stop)
            transaction.add(.release(vm: vm.name, startOrder.orderID, release, .saved, failures: 0))
            let stays =
                "it \(result.cause): it stays off until a host of the pool runs it again; if it runs nowhere,"
                + " 'holdfast vm start \(vm.name)' boots it from its disks"
            leaveOff(vm, stays, &transaction)
        case .ended where result.isByHand && !transaction.isShuttingDown(startOrder.host):
            let release = OrderRelease(cause: .requested, host: startOrder.host, end: stop)
            transaction.add(.release(vm: vm.name, startOrder.orderID, release, .stopped, failures: 0))
            guard !isAskedAgain else { return }
            leaveOff(vm, "it \(result.cause): it stays off until it is started", &transaction)
        case .shutDown, .ended, .migratedOut, .notMigrated: ended(vm, startOrder, result, &transaction)
        }
    }

    /// Handles a guest that ended by itself: a protected VM restarts, with a backoff after early exits.
    private mutating func ended(
        _ vm: VMEntry,
        _ startOrder: StartOrder,
        _ result: StartOrderResult,
        _ transaction: inout RecordTransaction
    ) {
        let isQuick = result.ranSeconds < Int64(transaction.record.settings.stableRunSeconds)
        let failures = isQuick ? vm.health.failures + 1 : 0
        let isShutDown = result.outcome == .shutDown && !transaction.isShuttingDown(startOrder.host)
        let host = transaction.name(startOrder.host)
        let release = OrderRelease(
            cause: .crashed,
            host: startOrder.host,
            end: isShutDown
                ? .shutDown(host: host, report: result.cause, restarts: vm.spec.onGuestShutdown != .stayOff)
                : .crashed(host: host, report: result.cause)
        )
        transaction.add(.release(vm: vm.name, startOrder.orderID, release, .ended, failures: failures))
        let longest = transaction.record.settings.longestWaitSeconds
        pacing.ended(vm.name, failures: failures, longestSeconds: longest, now: transaction.input.now)
        let wallSeconds = transaction.input.wallSeconds
        if result.cause.usesRestartBudget {
            transaction.amend(vm.name) {
                $0.health.heartbeatRestarts = $0.heartbeatRestarts(before: wallSeconds) + [wallSeconds]
            }
        }
        if vm.spec.priority == .unprotected {
            let stays = "it ended by itself and is not protected: it stays off until it is started"
            leaveOff(vm, stays, &transaction)
        } else if isShutDown, vm.spec.onGuestShutdown == .stayOff {
            let stays = "its guest shut itself down, and on-guest-shutdown is stay-off: it stays off"
            leaveOff(vm, stays, &transaction)
        }
    }

    /// Marks a VM as on if the record has it as off but somebody started it manually.
    ///
    /// Stopping it to match the record would lose its restored or migrated memory.
    func turnOnIfStartedByHand(
        _ vm: VMEntry,
        _ guest: RunningGuest,
        on host: Int,
        _ transaction: inout RecordTransaction
    ) {
        // A guest with an order was stopped by an operator and stays off, unless the record is a backup's.
        guard !vm.desired.isOn, guest.isExecuting, guest.state != .stopping,
            guest.orderID == nil || transaction.record.restoredIn != nil
        else { return }
        let text = "it runs on \(transaction.name(host)), as somebody started it there: it is on from now on"
        transaction.add(.turnOn(vm: vm.name, text: text))
    }

    private func lapsed(_ vm: VMEntry, _ startOrder: StartOrder, _ transaction: inout RecordTransaction) {
        let host = transaction.name(startOrder.host)
        let release = OrderRelease(
            cause: startOrder.isRunning ? .crashed : .orderVoid,
            host: startOrder.host,
            proofs: startOrder.isRunning ? [] : startOrder.proofs,
            end: startOrder.isRunning
                ? .vanished(host: host) : .void(host: host, order: "\(startOrder.orderID)")
        )
        transaction.add(
            .release(
                vm: vm.name,
                startOrder.orderID,
                release,
                startOrder.isRunning ? .ended : .lapsed,
                failures: vm.health.failures
            )
        )
    }
}

extension RecordTransaction {
    /// Whether an order is over because its guest has moved on; that is no crash, stop or loss of the VM.
    fileprivate func hasLeft(_ vm: VMEntry, _ order: StartOrder) -> Bool {
        guard vm.hasLeft || vm.hasMovedOn(from: order.host) else { return false }
        switch evidence.standing(of: order, on: vm) {
        case .done, .lapsed, .withdrawn: return true
        case .hostDead: return isActive
        case .pending, .unknown: return false
        case .running:
            // Trust the arrival if the old host cannot report, so a host without the statefile can be
            // emptied.
            return input.reports[order.host].map(vm.outdates) == true
                && (!input.liveset.canReport(order.host) || input.silent.contains(order.host))
        }
    }
}
