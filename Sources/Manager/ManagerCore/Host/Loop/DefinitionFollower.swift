import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

/// Reports how guests and stored definitions differ from the pool record, and keeps the local copy.
///
/// This part of `ManagerLoop` runs on the loop's thread. In each turn it refreshes the `RecordDigest`, and
/// the drifts, edits and inspection of this host's `HypervisorReport`. It also reports for the guests of a
/// host whose own manager cannot.
///
/// The master applies those reports, so that a VM restarts with the disks that it had last. The `LocalCopy`
/// keeps them through a restart of the manager and a loss of the statefile.
final class DefinitionFollower: LoopPart {
    let shared: LoopState
    private let homes: HomeController
    private let copies: (any LocalCopyPort)?
    /// The start orders for whose guests this host has watched every change.
    private var watchedOrders: Set<StartOrderID> = []
    /// What the previous run has seen of the guests of hosts that could not report.
    private var inheritedPeerDrifts: [HypervisorReport.Drift] = []
    /// The `checkedFrom` that this host works on, and since when.
    private(set) var checking: (version: RecordVersion, since: MonotonicInstant)?
    /// The `newsCount` at which the driver was last told the processors of other hosts' guests.
    private var processorsNews: Int?
    /// The late hosts when this host last found that it need not report for any other; nil if it must.
    private var lateAtRest: Set<Int>?

    init(_ shared: LoopState, homes: HomeController, copies: (any LocalCopyPort)?) {
        self.shared = shared
        self.homes = homes
        self.copies = copies
    }

    /// How long a first start waits for this host's checks; a dead file server can hang them.
    private static let inspectionLimit = TimeSpan.seconds(10)
    /// Brings `digest` and `hypervisor` up to date.
    func refreshHypervisor(_ now: MonotonicInstant) {
        settle(.hypervisor, driver.error)
        hypervisor.isDown = errors[.hypervisor] != nil
        hypervisor.migrationURI = settings.migrationURI
        // Fall back on the local copy, because guests also change while the statefile is away.
        guard let record = view.claimed ?? newestKnownRecord,
            let own = core?.orders.host ?? view.copy?.own
        else { return }
        if digest.version != record.version { update(record, host: own) }
        hypervisor.hasRecalled = true
        var drifts = hypervisor.drifts.filter { $0.ownersBeat == nil }
        if !homes.isResting { (hypervisor.edits, drifts) = changes(from: record) }
        // Compare again next turn if the driver's list has become too old during this turn.
        if driver.revision == nil { homes.endRest() }
        hypervisor.drifts = drifts + withInherited(driftsOfPeers(), record)
        if checking == nil, hypervisor.checked < digest.checkedFrom { checking = (digest.checkedFrom, now) }
        if let (version, since) = checking, driver.hasListed(since: since),
            driver.hasInspectedAll || now - since > DefinitionFollower.inspectionLimit
        {
            hypervisor.checked = version
            checking = nil
        }
        hypervisor.inspection = driver.inspection
        if driver.hasInspectedAll { homes.recordAllInspected() }
        publishProcessors()
    }

    /// The statefile was formatted again.
    func forgetRecord() { checking = nil }

    /// How this host's VMs differ from `record`.
    private func changes(from record: PoolRecord) -> ([NewDefinition], [HypervisorReport.Drift]) {
        var edits = homes.edits(in: record)
        var drifts = (digest.own + digest.unreported).compactMap { drift(of: $0, $1, in: record) }
        if homes.followed == nil {
            // Keep the previous run's edits: the local copy can lack orders and arrivals that it knew.
            for former in hypervisor.edits {
                let fresh = edits.first { $0.needs?.uuid == former.needs?.uuid }
                if fresh?.basedOn != former.basedOn { edits = edits.filter { $0 != fresh } + [former] }
            }
            for former in hypervisor.drifts where former.ownersBeat == nil {
                let vm = (digest.own + digest.unreported).first { $0.order.orderID == former.orderID }?.vm
                if let vm, former.definition?.basedOn ?? vm.definitionHash == vm.definitionHash { continue }
                drifts = drifts.filter { $0.orderID != former.orderID } + [former]
            }
        }
        return (edits, drifts)
    }

    /// How the VM of one of this host's orders differs from its entry.
    private func drift(of vm: VMEntry, _ order: StartOrder, in record: PoolRecord) -> HypervisorReport.Drift?
    {
        let former = formerDrift(of: vm, order)
        guard let recorded = record.definitions[vm.definitionHash],
            var live = homes.presentDefinition(of: vm, recorded: recorded, former: former?.definition)
        else { return former }
        watchedOrders.insert(order.orderID)
        let known = vm.preconditions.holds.filter { $0.ends(with: .runReported) }
        // Keep a stopped VM's holds: its stored definition does not show the outcome of a block job.
        if driver.domains?[vm.uuid]?.isRunning != true {
            live.holds = former?.holds ?? known
            if !live.hasUnstoredDisks { live.holds.end(with: .storedDefinitionRead) }
        }
        if live.hasLeft { live.holds.add(.mayRunAnywhere(from: settings.host)) }
        let drift = HypervisorReport.Drift(live, of: vm, order, recorded: recorded, former: former)
        return drift.definition == nil && Set(drift.holds) == Set(known) ? nil : drift
    }

    private func update(_ record: PoolRecord, host: Int) {
        digest = RecordDigest(record, host: host)
        let orderIDs = Set(digest.own.map(\.order.orderID))
        if let kept = view.copy?.record, kept.recoveries != record.recoveries { reportNewerTrails(in: kept) }
        reportLateDrifts(record)
        watchedOrders.formIntersection(orderIDs.union(digest.unreported.map(\.order.orderID)))
        var plan = SegmentPlan()
        plan.host = host
        plan.probed = digest.needs.segments.filter(record.settings.isProbed)
        plan.off = digest.needs.segments.subtracting(plan.probed)
        driver.track(segments: plan)
        driver.track(
            record.vms.compactMap { vm in
                guard var tracked = TrackedVM(vm, in: record, on: settings.host) else { return nil }
                tracked.isHome = vm.storage.homes?.host == host
                if let order = vm.startOrders.first, order.host == host, order.isRunning {
                    tracked.ownRun = DiskHomes(host: host, order: order.orderID.number)
                }
                return tracked
            },
            disks: PoolDisks(record, reports: (core?.payloads ?? [:]).values.lazy.map(\.report))
        )
    }

    // MARK: Guests behind a silent manager (decision 0103)

    /// Watches the hypervisors of the hosts from `wards`, and reports on their guests in place of their
    /// managers.
    private func driftsOfPeers() -> [HypervisorReport.Drift] {
        guard let core else { return [] }
        let late = core.lateHosts
        // While the record, the reports and the liveset stay the same, only a late host changes the answer.
        if homes.isResting, lateAtRest == late { return [] }
        lateAtRest = nil
        guard let record = core.orders.record, let liveset = view.liveset else { return [] }
        var addresses: [Int: String] = [:]
        for row in liveset.wards(among: digest.busyHosts, late: late) {
            addresses[row] = core.payloads[row]?.report.hypervisor?.migrationURI
        }
        let owing = addresses.filter { late.contains($0.key) || !liveset.canReport($0.key) }
        driver.watchPeers(Set(addresses.values), polling: Set(owing.values))
        guard !owing.isEmpty else {
            lateAtRest = late
            return []
        }
        return record.vms.compactMap { vm in
            guard let order = vm.startOrders.first, order.isRunning,
                let address = owing[order.host], let reportedAt = core.lastSign(of: order.host),
                let recorded = record.definitions[vm.definitionHash]
            else { return nil }
            let guest = PeerGuest(address: address, uuid: vm.uuid, reportedAt: reportedAt)
            return driver.liveDefinition(of: guest, recorded: recorded).map { live in
                var drift = HypervisorReport.Drift(live, of: vm, order, recorded: recorded)
                if live.hasLeft, vm.startOrders.count == 1, !settings.mutation.departureUnwatched {
                    drift.holds.add(.mayRunAnywhere(from: name(order.host)))
                }
                drift.ownersBeat = core.payloads[order.host]?.report.beat
                return drift
            }
        }
    }

    /// Tells the driver with which processors the guests of other hosts run.
    private func publishProcessors() {
        guard let core, processorsNews != core.newsCount else { return }
        processorsNews = core.newsCount
        var processors: [String: String] = [:]
        for (row, payload) in core.payloads.sorted(by: { $0.key < $1.key })
        where row != core.orders.host && view.liveset?.members[row] != nil {
            for (text, uuids) in payload.report.hypervisor?.inspection.processors ?? [:] {
                for uuid in uuids { processors[uuid] = text }
            }
        }
        driver.track(processors: processors)
    }

    // MARK: What this host keeps across its boots, and without the statefile ([REC-2])

    /// Continues from what the previous run has kept.
    func recall() {
        homes.recall(copies?.inherited)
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
        hypervisor.edits = copy.edits
        inheritedPeerDrifts = copy.drifts.filter { $0.ownersBeat != nil }
        watchedOrders = Set(
            copy.record.vms.flatMap { $0.startOrders + [$0.preconditions.unreportedOrder].compactMap(\.self) }
                .map(
                    \.orderID
                )
        )
    }

    /// Continues from the previous run's last report, which can be newer than its local copy.
    func recall(_ report: ManagerReport) {
        if view.copy == nil { hypervisor.drifts = report.hypervisor?.drifts ?? [] }
        // Merge the report's drifts: on a full disk, the copy and the stored definition miss the last
        // changes.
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
        homes.recall(report)
    }

    /// `fresh`, plus the previous run's findings about the guests of hosts that have not reported since.
    private func withInherited(_ fresh: [HypervisorReport.Drift], _ record: PoolRecord) -> [HypervisorReport
        .Drift]
    {
        inheritedPeerDrifts.removeAll { drift in
            guard !fresh.contains(where: { $0.orderID == drift.orderID }),
                let order = record.vms.lazy.compactMap(\.startOrders.first).first(where: {
                    $0.orderID == drift.orderID
                })
            else { return true }
            return core?.payloads[order.host].map { $0.report.beat > drift.ownersBeat ?? 0 } ?? false
        }
        return fresh + inheritedPeerDrifts
    }

    /// The report about a run that the driver does not know, because it has ended or is not listed yet.
    private func formerDrift(of vm: VMEntry, _ order: StartOrder) -> HypervisorReport.Drift? {
        if let kept = hypervisor.drifts.first(where: { $0.orderID == order.orderID && $0.ownersBeat == nil })
        {
            return kept
        }
        guard copies != nil, order.isRunning, order.number < view.liveset?.ownNumber ?? 0,
            !watchedOrders.contains(order.orderID)
        else { return nil }
        return unknownDrift(order.orderID, .stateLost)
    }

    private func unknownDrift(_ orderID: StartOrderID, _ cause: Hold.Cause) -> HypervisorReport.Drift {
        HypervisorReport.Drift(orderID: orderID, holds: [.definitionUnknown(cause: cause)])
    }

    /// Reports again each change of disks that `kept` has and the present record lacks.
    ///
    /// A recovery without this host continues from an older record. No stored definition shows which disks
    /// an emulator really wrote, so nothing else would bring that back.
    private func reportNewerTrails(in kept: PoolRecord) {
        func lostChange(of vm: VMEntry, reported: NewDefinition?) -> NewDefinition? {
            guard let former = kept.vm(uuid: vm.uuid), let text = kept.definitions[former.definitionHash],
                let trail = reported?.diskTrail?.newest(former.storage.trail) ?? former.storage.trail,
                trail.serial > vm.storage.trail?.serial ?? 0
            else { return nil }
            var change = reported ?? NewDefinition(text: text, basedOn: "", needs: former.needs)
            (change.basedOn, change.diskTrail) = (vm.definitionHash, trail)
            return change
        }
        for (vm, order) in digest.own + digest.unreported {
            let former = formerDrift(of: vm, order)
            guard let change = lostChange(of: vm, reported: former?.definition) else { continue }
            hypervisor.drifts.removeAll { $0 == former }
            hypervisor.drifts.append(
                HypervisorReport.Drift(orderID: order.orderID, definition: change, holds: former?.holds ?? [])
            )
        }
        for vm in digest.resting {
            let former = hypervisor.edits.first { $0.needs?.uuid == vm.uuid }
            guard let change = lostChange(of: vm, reported: former) else { continue }
            hypervisor.edits = hypervisor.edits.filter { $0 != former } + [change]
        }
    }

    /// Logs each change of disks that has come too late, because the VM was given up without it.
    private func reportLateDrifts(_ record: PoolRecord) {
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
        settle(.localCopy, copies.error)
        let edits = hypervisor.edits.filter { $0.diskTrail != nil }
        if view.copy != nil, copy.record.version == newestKnownVersion, copy.drifts == hypervisor.drifts,
            copy.hosts == view.hosts, copy.homes == homes.keptState, copy.boot == settings.boot,
            copy.edits == edits, copy.stalls == hypervisor.stalls, copy.unwatched.isEmpty
        {
            return
        }
        if let orders = core?.orders, let record = newestKnownRecord {
            copy.own = orders.host
            copy.record = record
        }
        copy.boot = settings.boot
        copy.hosts = view.hosts
        copy.unwatched = []
        copy.drifts = hypervisor.drifts
        copy.homes = homes.keptState
        copy.stalls = hypervisor.stalls
        copy.edits = edits
        view.copy = copy
        copies.save(copy)
    }

    private var firstCopy: LocalCopy? {
        guard let orders = core?.orders, let record = orders.record ?? homes.blankRecord else { return nil }
        return LocalCopy(boot: settings.boot, hosts: view.hosts, own: orders.host, record: record)
    }

    /// Notes that nobody watches this host's guests from now on; call it when the manager is stopped.
    func stopWatching() {
        guard var copy = view.copy else { return }
        let running = Set(driver.guests().compactMap(\.orderID))
        copy.unwatched = digest.own.filter { running.contains("\($0.order.orderID)") }
            .map(\.order.orderID)
        if !copy.unwatched.isEmpty { copies?.save(copy) }
    }
}

extension LivesetSnapshot {
    /// The hosts whose hypervisors this host watches.
    ///
    /// Each of `hosts` is watched by the next member in the order of rows whose manager is not `late`.
    func wards(among hosts: Set<Int>, late: Set<Int>) -> [Int] {
        // While no host can report, each watches its neighbour, and reports when the statefile is back.
        let isOutage = storageLive.isEmpty && isMember
        guard canReport(own) || isOutage else { return [] }
        let before = rows.filter { $0 < own }.reversed() + rows.filter { $0 > own }.reversed()
        let last =
            before.firstIndex { isOutage ? members[$0] != nil : canReport($0) && !late.contains($0) }
            ?? before.count
        // Watch at most four hosts, because an outage of the storage makes all managers late at once.
        return Array(before.prefix(last + 1).filter(hosts.contains).prefix(4))
    }
}

extension HypervisorReport.Drift {
    init(_ live: LiveDefinition, of vm: VMEntry, _ order: StartOrder, recorded: String, former: Self? = nil) {
        let definition = NewDefinition(live, of: vm, recorded: recorded, former: former?.definition)
        self.init(
            orderID: order.orderID,
            definition: definition,
            holds: live.holds.filter { !vm.isOwnJob($0) }
        )
    }
}
