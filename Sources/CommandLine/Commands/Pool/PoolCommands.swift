import ArgumentParser

/// `holdfast pool`: commands that act on the whole pool.
struct PoolCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pool",
        abstract: "Manage the pool: hosts, settings, high availability, key and backup.",
        groupedSubcommands: [
            CommandGroup(
                name: "Daily",
                subcommands: [
                    PoolCreate.self, PoolJoin.self, PoolCheck.self, PoolStatus.self, PoolGet.self,
                    PoolSet.self, PoolEnable.self, PoolDisable.self,
                ]
            ),
            CommandGroup(
                name: "Occasional",
                subcommands: [
                    PoolTokens.self, PoolRemove.self, PoolNetwork.self, PoolKeyCommands.self,
                    PoolRebalance.self, PoolReboot.self, PoolShutDown.self, PoolExport.self,
                    PoolVersions.self, PoolSetMaster.self,
                ]
            ),
            CommandGroup(
                name: "Emergency",
                subcommands: [PoolRecover.self, PoolImport.self, PoolForceForm.self]
            ),
        ]
    )
}
