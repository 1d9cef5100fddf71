import ManagerAPI

extension PoolBackup {
    /// The backup of `record`, in a pool whose hosts have these names.
    package init(_ record: PoolRecord, hosts: [String]? = nil) {
        self.init(settings: record.settings, vms: [], hosts: hosts)
        mirrors = record.mirrors?.filter { $0.stage != .creating && $0.stage != .removing }
        vms = record.vms.map { entry in
            let definition = record.definition(of: entry) ?? ""
            var request = Registration(name: entry.name, spec: entry.spec, definition: definition)
            request.host = entry.agileObstacle == nil ? entry.home?.host ?? entry.homeHost : entry.boundHost
            request.isStarted = entry.isWantedOn
            request.needs = entry.needs
            request.firmwareSerials = entry.firmwareSerials
            request.holds = entry.holds
            request.diskTrail = entry.diskTrail
            return request
        }
    }

}
