import ManagerAPI

extension PoolBackup {
    /// The backup of `record`, in a pool whose hosts have these names.
    package init(_ record: PoolRecord, hosts: [String]? = nil) {
        self.init(settings: PoolSettingsChange(), vms: [], hosts: hosts)
        settings.failuresToTolerate = record.settings.failuresToTolerate
        settings.allowsOvercommit = record.settings.allowsOvercommit
        settings.parallelMoves = record.settings.parallelMoves
        settings.stopGraceSeconds = record.settings.stopGraceSeconds
        settings.guestStateDirectory = record.settings.guestStateDirectory
        settings.storageLossSeconds = record.settings.storageLossSeconds
        settings.migrationLimitSeconds = record.settings.migrationLimitSeconds
        vms = record.vms.map { entry in
            var request = Registration(
                name: entry.name,
                memoryMiB: entry.memoryMiB,
                definition: record.definition(of: entry) ?? ""
            )
            (request.priority, request.order, request.startDelaySeconds) = (
                entry.priority, entry.order, entry.startDelaySeconds
            )
            (request.host, request.isStarted) = (entry.homeHost, entry.isWantedOn)
            (request.onGuestShutdown, request.antiAffinityGroup, request.migrationBlocker) = (
                entry.onGuestShutdown, entry.antiAffinityGroup, entry.migrationBlocker
            )
            (request.affinity, request.needs) = (entry.affinity, entry.needs)
            (request.policy, request.firmwareSerials, request.doubt) = (
                entry.policy, entry.firmwareSerials, entry.doubt
            )
            return request
        }
    }

}
