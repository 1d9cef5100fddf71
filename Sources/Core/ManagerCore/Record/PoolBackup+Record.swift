import AdminProtocol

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
            var wish = Registration(
                name: entry.name,
                memoryMiB: entry.memoryMiB,
                definition: record.definition(of: entry) ?? ""
            )
            (wish.priority, wish.order, wish.startDelaySeconds) = (
                entry.priority, entry.order, entry.startDelaySeconds
            )
            (wish.host, wish.isStarted) = (entry.homeHost, entry.isWantedOn)
            (wish.onGuestShutdown, wish.antiAffinityGroup, wish.migrationBlocker) = (
                entry.onGuestShutdown, entry.antiAffinityGroup, entry.migrationBlocker
            )
            (wish.affinity, wish.needs) = (entry.affinity, entry.needs)
            (wish.policy, wish.firmwareSerials, wish.doubt) = (
                entry.policy, entry.firmwareSerials, entry.doubt
            )
            return wish
        }
    }

}
