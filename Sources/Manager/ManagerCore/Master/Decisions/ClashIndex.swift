import ManagerAPI

/// Finds the few VMs with which another can clash, so that a large pool need not compare all pairs.
struct ClashIndex {
    private var users: [String: [String]] = [:]

    init(_ vms: [VMEntry]) { for vm in vms { add(vm) } }

    mutating func add(_ vm: VMEntry) {
        for key in Self.keys(vm.needs) { users[key, default: []].append(vm.name) }
    }

    /// The names of the VMs that have the UUID, a disk or a firmware file of `needs`.
    func sharers(of needs: GuestNeeds?) -> [String] {
        Set(Self.keys(needs).flatMap { users[$0] ?? [] }).sorted()
    }

    private static func keys(_ needs: GuestNeeds?) -> [String] {
        guard let needs else { return [] }
        return [needs.uuid].compactMap(\.self) + (needs.disks ?? [:]).keys + (needs.firmware ?? [])
    }
}
