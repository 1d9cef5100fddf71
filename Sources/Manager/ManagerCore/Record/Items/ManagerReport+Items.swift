import ManagerAPI

/// A report as items; each part that grows with the pool has its own item.
extension ManagerReport {
    /// What turns `old` into this report.
    package func changes(since old: ManagerReport?, _ coding: any ItemCoding) throws(RecordError) -> [String:
        String]
    {
        var changes = ItemChanges(coding: coding)
        let (new, former) = (hypervisor?.inspection, old?.hypervisor?.inspection)
        try changes.add("report", rest, was: old?.rest)
        try changes.add("requests", requests, was: old?.requests)
        try changes.add("hypervisor", restOfHypervisor, was: old?.restOfHypervisor)
        try changes.add("progress", progress, was: old?.progress)
        try changes.add("proofs", new?.proofs, was: former?.proofs)
        try changes.addEach("firmware/", new?.firmware, was: former?.firmware)
        try changes.addEach(
            "check/",
            hypervisor?.standby.exceptions,
            was: old?.hypervisor?.standby.exceptions
        )
        if running != old?.running { try changes.addEach("guest/", guestsByKey, was: old?.guestsByKey) }
        return changes.items
    }

    /// `old` after `changes`; its guests are in the order of their ids.
    package init(_ old: ManagerReport?, after changes: ItemChanges) throws(RecordError) {
        guard let rest = try changes.value("report", was: old) else { throw .malformed("it has no report") }
        self = rest
        let former = old?.hypervisor?.inspection
        requests = try changes.value("requests", was: old?.requests) ?? []
        progress = try changes.value("progress", was: old?.progress)
        hypervisor = try changes.value("hypervisor", was: old?.hypervisor)
        hypervisor?.inspection.proofs = try changes.value("proofs", was: former?.proofs)
        hypervisor?.inspection.firmware = try changes.values("firmware/", were: former?.firmware)
        hypervisor?.standby.exceptions = try changes.values(
            "check/",
            were: old?.hypervisor?.standby.exceptions
        )
        running = old?.running ?? []
        guard !changes.keys(after: "guest/").isEmpty else { return }
        let guests = try changes.values("guest/", were: old?.guestsByKey)
        running = guests.keys.sorted().compactMap { guests[$0] }
    }

    private var rest: ManagerReport {
        var rest = self
        rest.running = []
        rest.requests = []
        rest.hypervisor = nil
        rest.progress = nil
        return rest
    }

    private var restOfHypervisor: HypervisorReport? {
        guard var rest = hypervisor else { return nil }
        rest.inspection.proofs = nil
        rest.inspection.firmware = [:]
        rest.standby.exceptions = [:]
        return rest
    }

    private var guestsByKey: [String: RunningGuest] {
        running.reduce(into: [:]) { guests, guest in
            var key = guest.id
            while guests[key] != nil { key += "/" }
            guests[key] = guest
        }
    }
}
