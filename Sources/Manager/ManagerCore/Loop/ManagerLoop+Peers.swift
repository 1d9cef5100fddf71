import ManagerAPI
import PoolModel

/// Another host reports what runs behind a silent manager (docs/decisions/0103).
extension ManagerLoop {
    /// Watches the hypervisors of this host's wards, and returns the reports that their managers owe.
    func standIn(_ tracker: any GuestTracker) -> [HypervisorReport.Drift] {
        guard let core, let record = core.agent.record, let liveset = view.liveset else { return [] }
        let late = core.lateHosts
        var addresses: [Int: String] = [:]
        for row in liveset.wards(among: digest.busyHosts, late: late) {
            addresses[row] = core.payloads[row]?.report.facts?.migrationURI
        }
        let owing = addresses.filter { late.contains($0.key) || !liveset.canReport($0.key) }
        tracker.watchPeers(Set(addresses.values), polling: Set(owing.values))
        guard !owing.isEmpty else { return [] }
        return record.vms.compactMap { vm in
            guard let uuid = vm.uuid, let order = vm.startOrders.first, order.isRunning,
                let address = owing[order.host], let reportedAt = core.lastSign(of: order.host),
                let recorded = record.definitions[vm.definitionHash]
            else { return nil }
            let guest = PeerGuest(address: address, uuid: uuid, reportedAt: reportedAt)
            return tracker.liveDefinition(of: guest, recorded: recorded).map { live in
                var drift = HypervisorReport.Drift(live, of: vm, order, recorded: recorded)
                if live.hasLeft, vm.startOrders.count == 1 {
                    drift.holds.add(.mayRunAnywhere(from: name(order.host)))
                }
                drift.ownersBeat = core.payloads[order.host]?.report.beat
                return drift
            }
        }
    }

    /// Tells the driver with which processors the guests of other hosts run.
    func followProcessors(_ tracker: any GuestTracker) {
        guard let core, processorsNews != core.newsCount else { return }
        processorsNews = core.newsCount
        var processors: [String: String] = [:]
        for (row, payload) in core.payloads.sorted(by: { $0.key < $1.key })
        where row != core.agent.host && view.liveset?.members[row] != nil {
            for (text, uuids) in payload.report.hypervisor?.inspection.processors ?? [:] {
                for uuid in uuids { processors[uuid] = text }
            }
        }
        tracker.track(processors: processors)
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
        // An outage of the storage makes all managers late, and must not connect each host with all others.
        return Array(before.prefix(last + 1).filter(hosts.contains).prefix(4))
    }
}

extension HypervisorReport.Drift {
    init(_ live: LiveDefinition, of vm: VMEntry, _ order: StartOrder, recorded: String, former: Self? = nil) {
        let definition = NewDefinition(live, of: vm, recorded: recorded, former: former?.definition)
        self.init(orderID: order.orderID, definition: definition, holds: live.holds)
    }
}
