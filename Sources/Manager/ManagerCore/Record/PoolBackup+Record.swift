import ManagerAPI

extension PoolBackup {
    /// The backup of `record`, in a pool whose hosts have these names.
    package init(_ record: PoolRecord, hosts: [String]? = nil) {
        self.init(settings: record.settings, vms: [], hosts: hosts)
        mirrors = record.mirrors?.filter { $0.stage != .creating && $0.stage != .removing }
        vms = record.vms.map { entry in
            let definition = record.definition(of: entry) ?? ""
            var request = Registration(name: entry.name, spec: entry.spec, definition: definition)
            request.host =
                entry.agileObstacle == nil
                ? entry.ownership.home?.host ?? entry.desired.homeHost : entry.boundHost
            request.isStarted = entry.desired.isOn
            request.needs = entry.needs
            request.firmwareSerials = entry.storage.firmwareSerials
            request.holds = entry.preconditions.holds
            request.diskTrail = entry.storage.trail
            return request
        }
    }

}
