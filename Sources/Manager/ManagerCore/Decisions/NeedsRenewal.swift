import ManagerAPI

/// Finds the VMs whose needs an earlier version has worked out, and that lack what this one knows.
struct NeedsRenewal: Sendable {
    /// The right needs of those VMs, by the hash of the definition.
    private(set) var renewed: [String: GuestNeeds] = [:]
    private var read: Set<String> = []
    private var finished: RecordVersion?

    /// Reads some more definitions, so that one turn stays short; returns whether any was out of date.
    mutating func advance(in record: PoolRecord, needs: (String) -> GuestNeeds) -> Bool {
        guard finished != record.version else { return false }
        let unread = record.vms.filter { $0.uuid != nil && !read.contains($0.definitionHash) }
        let count = renewed.count
        for vm in unread.prefix(50) {
            read.insert(vm.definitionHash)
            let found = record.definitions[vm.definitionHash].map(needs)
            if found?.uuid == vm.uuid, found != vm.needs { renewed[vm.definitionHash] = found }
        }
        if unread.isEmpty {
            finished = record.version
            read.formIntersection(record.vms.map(\.definitionHash))
        }
        return renewed.count > count
    }
}

extension RecordTransaction {
    mutating func renewNeeds() {
        guard !input.renewedNeeds.isEmpty else { return }
        for vm in record.vms {
            guard let needs = input.renewedNeeds[vm.definitionHash], needs != vm.needs else { continue }
            amend(vm.name) { $0.needs = needs }
        }
    }
}
