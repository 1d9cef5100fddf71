import DaemonAPI
package import ManagerAPI
package import PoolModel

/// Everything that one decision is made from.
package struct DecisionInput: Sendable {
    package var liveset: LivesetSnapshot
    /// The record in force: written by this master and acknowledged ([ACT-2]).
    package var record: PoolRecord
    /// The newest report of each host, all read after this host became acting master.
    package var reports: [Int: ManagerReport]
    /// Hosts whose manager has shown no sign of life for long.
    package var silent: Set<Int> = []
    /// The first trustworthy record version after a takeover that found a damaged area.
    ///
    /// That area may have held a newer record.
    package var unverifiedBefore: RecordVersion?
    /// The space that definitions and entries may use in a record area.
    package var budget = RecordBudget(bytes: 256 << 10)
    /// This host's clock.
    package var now: MonotonicInstant
    /// Seconds since 1970, for display.
    package var wallSeconds: Int64
    var mutation = Mutation()
    /// The decision is only shown, so it makes no start that the checks expect to fail.
    var isForecast = false
    /// The forecast is for the death of one host, which would count against its VMs.
    var suspectsVMs = false

    package init(
        liveset: LivesetSnapshot,
        record: PoolRecord,
        reports: [Int: ManagerReport],
        now: MonotonicInstant,
        wallSeconds: Int64
    ) {
        self.liveset = liveset
        self.record = record
        self.reports = reports
        self.now = now
        self.wallSeconds = wallSeconds
    }
}

/// The master's restart engine, which derives changes to the pool record from the current state.
///
/// It is level-triggered and keeps only its pacing, so any master can call it at any time and continue
/// another's work. A VM gets a start order only if it has none;
/// `StartOrderStatus` says when one ends. A decision takes effect when its write is acknowledged.
package struct RestartDecider: Sendable {
    var pacing = StartPacing()
    var reservedCapacity = ReservedCapacity()
    /// When this master first saw the shutdown of each host.
    var shutdownSince: [Int: MonotonicInstant] = [:]
    private(set) var copies = CopyMonitor()
    var failback = FailbackSchedule()
    /// When this master first decided in its view.
    private(set) var begunAt: MonotonicInstant?
    /// A request waits for the members' first reports in this view.
    private(set) var defersRequests = false

    /// When the decider last decided, in seconds since 1970.
    var decidedAt: Int64?

    package init() {}

    /// The decider of the same master in its next view; start delays and the waits after failures go on.
    var inNextView: RestartDecider {
        var next = RestartDecider()
        next.pacing = pacing
        next.pacing.keep(orderIDs: [])
        return next
    }

    /// Returns the changes to make, and a copy of the record with them applied.
    ///
    /// Nothing is decided unless this host acts as master in the epoch of the record.
    package mutating func decide(_ input: DecisionInput) -> (changes: [RecordChange], record: PoolRecord) {
        let liveset = input.liveset
        guard liveset.isActingMaster, input.record.version.epoch == liveset.epoch else {
            return ([], input.record)
        }
        begunAt = begunAt ?? input.now
        var transaction = RecordTransaction(input)
        // A guest can have an order from before a format. Its number must not be given again.
        let highest = input.reports.values.lazy.flatMap(\.running).compactMap(\.orderID?.number).max() ?? 0
        transaction.record.nextOrderID = max(transaction.record.nextOrderID, highest + 1)

        // Every host counts these changes already, so each later step must see them.
        transaction.applyHomeChanges()

        // What operators want comes before any order, so that a VM is not started and stopped at once.
        // A sequence that is cancelled, interrupted or unsafe ends before it could begin another step.
        answerRequests(&transaction)
        transaction.endInterruptedSequence()
        transaction.guardReboots()
        advanceSequence(&transaction)

        // Reports about a run are found by its order, so they are taken before that order can end.
        // Definitions come first, because they name the disks that the other steps follow.
        copies.update(&transaction)
        transaction.syncDefinitions()
        transaction.releaseFormerHomes()
        for case .redefine(let name, _) in transaction.changes
        where transaction.record.vm(name)?.startOrders.isEmpty == true { pacing.forgive(name) }
        transaction.recordFirmware()
        transaction.recordMissingMedia()
        transaction.dateLeftDisks()
        transaction.recordDiskHomes()
        transaction.recordDiskClients()

        // Orders that are over end, and each guest without one gets one. Homes follow the orders.
        // From here on, a VM without an order is one that no report shows.
        settleStartOrders(&transaction)
        adoptRunningGuests(&transaction)
        transaction.reconcileHomes()

        // These steps settle which VMs may start, and which hosts may take them.
        if transaction.record.restoredIn != nil, transaction.recordObstacle() == nil,
            transaction.importObstacle() == nil
        {
            transaction.add(.restored)
        }
        comeBack(&transaction)
        transaction.extendPoolShutdown()
        transaction.holdStrandedVMs()
        transaction.clearSuspects()
        transaction.advanceDiskMoves()
        transaction.advanceMirrors()

        // VMs that are down get free memory before VMs that only move. A failback asks for a move,
        // and a shutdown stops the VMs that could not move.
        var ordering = orders(&transaction)
        failBack(&transaction)
        moves(&transaction, &ordering)
        shutdowns(&transaction, ordering)

        // Reasons and outages describe the outcome, so they come last.
        recordWaits(&transaction, ordering)
        recordOutages(&transaction)
        let orderIDs = transaction.record.vms.flatMap(\.startOrders).map(\.orderID)
        pacing.keep(vms: Set(transaction.record.vms.map(\.name)))
        pacing.keep(orderIDs: Set(orderIDs))
        return transaction.changes.isEmpty ? ([], input.record) : (transaction.changes, transaction.record)
    }

    /// Whether the view is so new that its members may not have reported in it yet.
    func isViewNew(at now: MonotonicInstant) -> Bool { now - (begunAt ?? now) < .seconds(3) }

    // MARK: Requests

    private mutating func answerRequests(_ transaction: inout RecordTransaction) {
        let reports = transaction.input.reports.sorted { $0.key < $1.key }
        let asked = Set(reports.flatMap { $0.value.requests.map(\.id) })
        // Drop seen answers first, to make room for new ones.
        let seen = transaction.record.answers.map(\.id).filter { !asked.contains($0) }
        if !seen.isEmpty { transaction.add(.forgetAnswers(seen)) }
        let answered = Set(transaction.record.answers.map(\.id))
        let isEarly = isViewNew(at: transaction.input.now) && !transaction.hasHeardAllMembers
        defersRequests = false
        for (host, report) in reports {
            let isMember = transaction.evidence.report(of: host) != nil
            for request in report.requests where !answered.contains(request.id) {
                guard isMember || request.endsMaintenance(of: host) else { continue }
                guard transaction.record.answers.count < PoolRecord.answerLimit else { return }
                // Defer an early refusal: after a new view, every host is ruled out for a moment.
                if isEarly, !RequestRules.answer(request, transaction).isAccepted {
                    defersRequests = true
                    break
                }
                _ = answer(request, &transaction)
            }
        }
    }

    /// Carries a request out, or returns why it is refused.
    mutating func answer(_ request: HostRequest, _ transaction: inout RecordTransaction) -> String? {
        let answer = RequestRules.answer(request, transaction)
        transaction.add(.answer(request, answer))
        guard answer.isAccepted else { return answer.text }
        switch request.kind {
        case is StartRequest, is MigrateRequest: pacing.forgive(request.vm)
        case let change as MaintenanceRequest:
            for vm in transaction.record.vms(toLeave: change.host) { pacing.forgetFailedMoves(vm.name) }
        default: break
        }
        return nil
    }

    /// A guest that runs without a start order gets one before anything else is decided about it.
    private func adoptRunningGuests(_ transaction: inout RecordTransaction) {
        for (host, report) in transaction.input.reports.sorted(by: { $0.key < $1.key })
        where transaction.evidence.report(of: host) != nil {
            for guest in report.running {
                guard let vm = transaction.record.vm(of: guest) else { continue }
                guard !vm.startOrders.contains(where: { $0.host == host && $0.number == report.number })
                else { continue }
                // Skip old reports and arrivals; a host reports an arrival itself, with the definition.
                if vm.outdates(report) || report.homes?.entries(for: vm.uuid).contains(.arrival) == true {
                    continue
                }
                // Leave an emulator that may only serve disks alone, unless a forced stop is asked for now.
                let isForced = vm.desired.isStopForced && vm.desired.since == transaction.record.version
                if guest.mayOnlyServeDisks(of: vm), !isForced { continue }
                transaction.adoptDefinition(of: vm, guest, on: host)
                let orderID = guest.orderID ?? transaction.record.allocateOrderID()
                let startOrder = transaction.startOrder(
                    host: host,
                    number: report.number,
                    orderID: orderID,
                    cause: .found,
                    proofs: []
                )
                transaction.add(.found(vm: vm.name, startOrder))
                if guest.isExecuting, let seenAt = report.beatWallSeconds {
                    transaction.amend(vm.name) { $0.recordRunning(since: seenAt) }
                }
                if !isForced { turnOnIfStartedByHand(vm, guest, on: host, &transaction) }
            }
        }
    }

    /// Stores why each VM has got no order; every host derives the rest of a VM's status.
    private func recordWaits(_ transaction: inout RecordTransaction, _ ordering: Ordering) {
        for vm in transaction.record.vms {
            let reason = ordering.reasons[vm.name] ?? ordering.delays[vm.name]
            if reason != vm.wait { transaction.add(.wait(vm: vm.name, reason)) }
        }
    }
}

extension HostRequest {
    /// A host that left for maintenance may ask to return although it is not a member.
    func endsMaintenance(of host: Int) -> Bool {
        guard let request = kind as? MaintenanceRequest else { return false }
        return !request.isOn && request.host == host
    }
}
