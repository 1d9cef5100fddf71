import DaemonAPI
package import ManagerAPI

/// One change of the pool record, decided by the acting master.
///
/// `RestartDecider` adds changes to a `RecordTransaction`, which applies each at once. `PoolRecord.apply`
/// carries a change out, and writes its line of the history. The manager also logs each change.
///
/// Changes are never stored or sent: hosts read the resulting record. Applying one reads no clock and no
/// report, so the same record and the same change always give the same result.
package indirect enum RecordChange: Hashable, Sendable {
    /// A host must start a VM.
    case order(vm: String, StartOrder)
    /// A host reported the VM running: the restart is done.
    case running(vm: String, StartOrderID, detail: String)
    /// A start order is over, for this reason; the VM may be started again if it is wanted.
    case release(vm: String, StartOrderID, OrderRelease, HistoryEntryKind, failures: Int)
    /// The record follows the fact that a host runs a VM.
    case found(vm: String, StartOrder)
    /// Somebody started the VM manually: it is on from now on.
    case turnOn(vm: String, text: String)
    /// The VM is not protected, or was stopped: it stays off from now on.
    case leaveOff(vm: String, text: String)
    /// A step of the VM's migration to another host.
    case move(vm: String, MoveChange)
    /// A host whose maintenance was over is back.
    case returned(host: Int)
    /// A host has booted, and stays in maintenance.
    case booted(host: Int)
    /// The entry of a host in maintenance is this one from now on.
    case maintenance(Maintenance)
    /// Every host has said what it runs since VMs came from a backup.
    case restored
    /// Why the VM has got no order; nil if it needs none.
    case wait(vm: String, WaitReason?)
    /// An operator's request was carried out or refused.
    case answer(HostRequest, HostAnswer)
    /// Answers that nobody waits for any more.
    case forgetAnswers([String])
    /// The definition follows what runs.
    case redefine(vm: String, NewDefinition)
    /// The name follows the definition.
    case rename(vm: String, to: String)
    /// A host's change about one of its VMs is carried out or dropped.
    case homeChange(host: Int, HomeChange, isAccepted: Bool)
    /// An outage has begun or ended; the history keeps at most `limit`.
    case outage(VMOutage, limit: Int)
    /// A host has failed, or more is known about its failure.
    case failure(HostFailure, limit: Int)
    /// The history has the stalls of a host up to this number.
    case stallsTaken(host: Int, Int64)
    /// The sequence of requests has advanced.
    case sequence(RunningSequence)
    /// A mirror is added or changed, or with nil forgotten.
    case mirror(path: String, DiskMirror?)
    /// Other fields of a VM's entry change; `text` explains that in the history.
    case amend(VMEntry, text: String?)
}

extension PoolRecord {
    /// Carries out `change`; `version` must already be that of the record being made.
    mutating func apply(_ change: RecordChange, wallSeconds: Int64, name: (Int) -> String) {
        let version = self.version
        switch change {
        case .order(let vm, let startOrder):
            give(startOrder, to: vm, wallSeconds, name)
        case .running(let vm, let orderID, let detail):
            markRunning(vm, orderID, detail, wallSeconds, name)
        case .release(let vm, let orderID, let release, let kind, let failures):
            update(vm) { $0.health.failures = failures }
            end(orderID, of: vm, release, kind, wallSeconds)
        case .found(let vm, let startOrder):
            markFound(vm, startOrder, wallSeconds, name)
        case .turnOn(let vm, let text):
            update(vm) {
                $0.desired.isOn = true
                $0.desired.since = version
                $0.desired.isStopForced = false
            }
            history.add(.found, vm: vm, host: nil, text: text, wallSeconds: wallSeconds)
        case .leaveOff(let vm, let text):
            update(vm) {
                $0.desired.isOn = false
                $0.desired.since = version
                $0.migration.request = nil
            }
            history.add(.leftOff, vm: vm, host: nil, text: text, wallSeconds: wallSeconds)
        case .move(let vm, let step):
            apply(step, on: vm, wallSeconds: wallSeconds, name: name)
        case .returned(let host):
            maintenance?.removeAll { $0.host == host }
            if maintenance?.isEmpty == true { maintenance = nil }
        case .booted(let host): restartMaintenance(of: host)
        case .maintenance(let entry):
            maintenance = (maintenance ?? []).filter { $0.host != entry.host } + [entry]
        case .restored:
            restoredIn = nil
            awaitedHosts = nil
        case .mirror(let path, let mirror): setMirror(path, mirror)
        case .sequence(let next): advance(to: next, wallSeconds)
        case .outage(let outage, let limit):
            for old in history.add(outage, limit: limit, wallSeconds: wallSeconds) {
                update(old.vm) { $0.recordedSince = old.ended?.latest }
            }
        case .failure(let failure, let limit): history.add(failure, limit: limit)
        case .stallsTaken(let host, let number):
            history.takenStalls = (history.takenStalls ?? [:]).merging([host: number]) { $1 }
        case .wait(let vm, let reason): update(vm) { $0.wait = reason }
        case .answer(let request, let answer):
            if answer.isAccepted { carryOut(request, wallSeconds) }
            answers.append(answer)
        case .forgetAnswers(let ids):
            answers.removeAll { ids.contains($0.id) }
        case .redefine(let vm, let definition): redefine(vm, definition)
        case .rename(let vm, let newName): rename(vm, to: newName)
        case .homeChange(let host, let change, let isAccepted):
            carryOut(change, of: host, named: name(host), isAccepted: isAccepted, wallSeconds: wallSeconds)
        case .amend(let entry, let text): amend(entry, text, wallSeconds)
        }
    }

    private mutating func end(
        _ orderID: StartOrderID,
        of vm: String,
        _ release: OrderRelease,
        _ kind: HistoryEntryKind,
        _ wallSeconds: Int64
    ) {
        update(vm) { entry in
            entry.startOrders.removeAll { $0.orderID == orderID }
            entry.release = release
            if kind == .ended || kind == .stopped { entry.health.suspicion = nil }
            if release.cause == .moved {
                entry.migration.movedFrom = entry.migration.movedFrom ?? release.host
            }
            if release.cause == .hostLost, let host = release.host { entry.recordLoss(on: host) }
        }
        history.add(
            kind,
            vm: vm,
            host: release.host,
            orderID: orderID,
            proofs: release.proofs,
            text: release.end.description,
            wallSeconds: wallSeconds
        )
    }

    private mutating func advance(to next: RunningSequence, _ wallSeconds: Int64) {
        if next.failure != nil, let host = rebootingHost {
            updateMaintenance(of: host) { $0.rebootsFrom = nil }
        }
        sequence = next
        guard let outcome = next.outcome else { return }
        let text =
            "'\(next.request.title)' has \(outcome.state == .done ? "ended" : "failed: \(outcome.message)")"
        history.add(.request, vm: "(pool)", host: nil, text: text, wallSeconds: wallSeconds)
    }

    private mutating func markFound(
        _ vm: String,
        _ order: StartOrder,
        _ wallSeconds: Int64,
        _ name: (Int) -> String
    ) {
        update(vm) {
            $0.startOrders.append(order)
            $0.preconditions.search = nil
            $0.sortOrders()
            $0.recordRun(on: order.host)
        }
        history.add(
            .found,
            vm: vm,
            host: order.host,
            orderID: order.orderID,
            text: "\(name(order.host)) reports that it runs; the pool record is updated",
            wallSeconds: wallSeconds
        )
    }

    private mutating func amend(_ entry: VMEntry, _ text: String?, _ wallSeconds: Int64) {
        let lacksMedium =
            entry.storage.missingMedia != nil
            && entry.storage.missingMedia != vm(entry.name)?.storage.missingMedia
        update(entry.name) { $0 = entry }
        guard let text else { return }
        let event: EventKind? = lacksMedium ? .mediumMissing : nil
        history.add(.found, vm: entry.name, host: nil, text: text, event: event, wallSeconds: wallSeconds)
    }

    private mutating func restartMaintenance(of host: Int) {
        maintenance = maintenance?.map {
            $0.host == host ? Maintenance(host: host, by: $0.by, wallSeconds: $0.wallSeconds) : $0
        }
    }

    /// The maximum number of stored answers.
    ///
    /// At this limit no further request is answered, so that none is carried out twice.
    static let answerLimit = 64

    private mutating func give(
        _ startOrder: StartOrder,
        to vm: String,
        _ wallSeconds: Int64,
        _ name: (Int) -> String
    ) {
        precondition(
            self.vm(vm)?.startOrders.isEmpty == true,
            "a VM that may be writing is not ordered again"
        )
        update(vm) {
            $0.startOrders = [startOrder]
            $0.preconditions.search = nil
            $0.migration.failed = nil
        }
        update(vm) { $0.ownership.handovers?.beats[startOrder.host] = nil }
        history.add(
            .ordered,
            vm: vm,
            host: startOrder.host,
            orderID: startOrder.orderID,
            proofs: startOrder.proofs,
            text: "\(name(startOrder.host)) is to start it: \(orderReason(vm, startOrder))",
            wallSeconds: wallSeconds
        )
    }

    private func orderReason(_ vm: String, _ startOrder: StartOrder) -> String {
        switch startOrder.cause {
        case .requested: "the operator wants it on"
        case .hostLost, .crashed, .failedStart, .orderVoid, .found, .moved:
            self.vm(vm)?.release?.end.description ?? startOrder.cause.rawValue
        }
    }

    private mutating func markRunning(
        _ vm: String,
        _ orderID: StartOrderID,
        _ detail: String,
        _ wallSeconds: Int64,
        _ name: (Int) -> String
    ) {
        var host: Int?
        update(vm) { entry in
            guard let index = entry.startOrders.firstIndex(where: { $0.orderID == orderID }) else { return }
            entry.startOrders[index].isRunning = true
            entry.startOrders[index].arrival = nil
            entry.preconditions.overrides = nil
            entry.storage.history?.unwatched = nil
            entry.recordRunning(since: entry.startOrders[index].wallSeconds)
            host = entry.startOrders[index].host
            entry.recordRun(on: entry.startOrders[index].host)
            if entry.migration.request?.host == host { entry.migration.request = nil }
        }
        guard let host else { return }
        history.add(
            .running,
            vm: vm,
            host: host,
            orderID: orderID,
            text: "runs on \(name(host)) (\(detail))",
            wallSeconds: wallSeconds
        )
    }
}
