import ManagerAPI
import PoolModel

/// What this host keeps across its boots, and without the statefile ([REC-2]).
extension ManagerLoop {
    /// Continues from what the previous run has kept.
    func recall() {
        homes.decider.hasLostBook = copies?.inherited == nil
        guard var copy = copies?.inherited, !settings.mutation.localCopyIgnored else { return }
        if copy.boot != settings.boot {
            for orderID in copy.unwatched {
                copy.drifts.removeAll { $0.orderID == orderID }
                copy.drifts.append(unknownDrift(orderID, .managerStopped))
            }
        }
        view.copy = copy
        view.hosts = copy.hosts
        hypervisor.drifts = copy.drifts
        hypervisor.edits = copy.edits ?? []
        homes.decider.book = copy.homes ?? HomeStore()
        inheritedStandIns = copy.drifts.filter { $0.ownersBeat != nil }
        watchedOrders = Set(
            copy.record.vms.flatMap { $0.startOrders + [$0.unreportedOrder].compactMap(\.self) }.map(
                \.orderID
            )
        )
    }

    /// Continues from the previous run's last report, which can be newer than its local copy.
    func recall(_ report: AgentReport) {
        if view.copy == nil { hypervisor.drifts = report.hypervisor?.drifts ?? [] }
        // On a full disk, the copy lacks the guest's last changes, and so does the stored definition.
        for drift in report.hypervisor?.drifts ?? [] where drift.ownersBeat == nil {
            guard let index = hypervisor.drifts.firstIndex(where: { $0.orderID == drift.orderID }) else {
                hypervisor.drifts.append(drift)
                continue
            }
            for hold in drift.holds where !hold.candidates.isEmpty {
                hypervisor.drifts[index].holds.add(hold)
            }
            if drift.definition?.hasNewerDisks(than: hypervisor.drifts[index].definition) == true {
                hypervisor.drifts[index].definition = drift.definition
            }
        }
        for edit in report.hypervisor?.edits ?? [] {
            let kept = hypervisor.edits.first { $0.needs?.uuid == edit.needs?.uuid }
            guard kept?.hasNewerDisks(than: edit) != true else { continue }
            hypervisor.edits = hypervisor.edits.filter { $0 != kept } + [edit]
        }
        let newest = homes.decider.book.changes.last?.number ?? 0
        homes.decider.book.changes += (report.homes?.changes ?? []).filter { $0.number > newest }
        recallClaims(report)
    }

    /// The adopted record, or this host's copy if that is newer, as it is on a restored statefile.
    var newestKnownRecord: PoolRecord? {
        [core?.agent.record, view.copy?.record].compactMap(\.self).max { $0.version < $1.version }
    }

    /// `fresh`, and what the previous run saw of other hosts' guests and those hosts have not reported since.
    func withInherited(_ fresh: [HypervisorReport.Drift], _ record: PoolRecord) -> [HypervisorReport.Drift] {
        inheritedStandIns.removeAll { drift in
            guard !fresh.contains(where: { $0.orderID == drift.orderID }),
                let order = record.vms.lazy.compactMap(\.startOrders.first).first(where: {
                    $0.orderID == drift.orderID
                })
            else { return true }
            return core?.payloads[order.host].map { $0.report.beat > drift.ownersBeat ?? 0 } ?? false
        }
        return fresh + inheritedStandIns
    }

    /// The report about a run that the driver does not know, because it has ended or is not listed yet.
    func formerDrift(of vm: VMEntry, _ order: StartOrder) -> HypervisorReport.Drift? {
        if let kept = hypervisor.drifts.first(where: { $0.orderID == order.orderID && $0.ownersBeat == nil })
        {
            return kept
        }
        guard copies != nil, vm.uuid != nil, order.isRunning, order.number < view.liveset?.ownNumber ?? 0,
            !watchedOrders.contains(order.orderID)
        else { return nil }
        return unknownDrift(order.orderID, .stateLost)
    }

    private func unknownDrift(_ orderID: StartOrderID, _ cause: Hold.Cause) -> HypervisorReport.Drift {
        HypervisorReport.Drift(orderID: orderID, holds: [.definitionUnknown(cause: cause)])
    }

    /// Logs each change of disks that has come too late, because the VM was given up without it.
    func reportLateDrifts(_ record: PoolRecord) {
        let open = Set((digest.own + digest.unreported).map(\.order.orderID))
        for drift in hypervisor.drifts where drift.ownersBeat == nil && !open.contains(drift.orderID) {
            guard let live = drift.definition, let vm = live.needs?.uuid.flatMap(record.vm(uuid:)),
                live.basedOn == vm.definitionHash, live.needs?.storages != vm.needs?.storages
            else { continue }
            let disks = (live.needs?.storages ?? []).joined(separator: ", ")
            log.error(
                "'\(vm.name)' last ran here with the disks \(disks), and the pool has other ones on record;"
                    + " stop it, and correct them with 'virsh edit' on its home",
                metadata: ["vm": vm.name]
            )
        }
    }

    /// Saves the adopted record and this host's changes, if either is new.
    func keepCopy() {
        guard let copies, var copy = view.copy ?? firstCopy else { return }
        settle("local-copy", copies.error)
        if let agent = core?.agent, let record = newestKnownRecord {
            copy.own = agent.host
            copy.record = record
        }
        copy.boot = settings.boot
        copy.hosts = view.hosts
        copy.unwatched = []
        copy.drifts = hypervisor.drifts
        copy.homes = definitions == nil ? nil : homes.decider.book
        copy.edits = hypervisor.edits.filter { $0.diskTrail != nil }
        if let former = view.copy, former.record.version == copy.record.version, former.drifts == copy.drifts,
            former.hosts == copy.hosts, former.homes == copy.homes, former.boot == copy.boot,
            former.edits == copy.edits, former.unwatched.isEmpty
        {
            return
        }
        view.copy = copy
        copies.save(copy)
    }

    /// The record of a pool that was never enabled; nil while the areas may hold another.
    var blankRecord: PoolRecord? {
        guard let core, definitions != nil, view.readAt != nil, !core.payloads.isEmpty, core.damaged.isEmpty,
            !core.isRecovering
        else { return nil }
        return PoolRecord(version: .zero, master: core.agent.host, masterNumber: 0)
    }

    private var firstCopy: LocalCopy? {
        guard let agent = core?.agent, let record = agent.record ?? blankRecord else { return nil }
        return LocalCopy(boot: settings.boot, hosts: view.hosts, own: agent.host, record: record)
    }

    /// Notes that nobody watches this host's guests from now on; call it when the manager is stopped.
    package func stopWatching() {
        guard var copy = view.copy else { return }
        let running = Set(driver.guests().compactMap(\.orderID))
        copy.unwatched = digest.own.filter { $0.vm.uuid != nil && running.contains("\($0.order.orderID)") }
            .map(\.order.orderID)
        if !copy.unwatched.isEmpty { copies?.save(copy) }
    }
}
