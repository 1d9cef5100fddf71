import ArgumentParser

/// `holdfast pool`: commands that act on the whole pool.
struct PoolCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pool",
        abstract: "Manage the pool: hosts, settings, high availability, key and backup.",
        subcommands: [
            PoolCreate.self, PoolJoin.self, PoolRemove.self, PoolTokens.self, PoolGet.self, PoolSet.self,
            PoolHistory.self,
            PoolAddress.self,
            PoolNetwork.self, PoolVersions.self,
            PoolStatus.self, PoolCheck.self, PoolComputeMax.self, PoolRebalance.self, PoolShutDown.self,
            PoolExport.self,
            PoolImport.self, PoolRecover.self, PoolRehearsal.self,
            PoolDisable.self, PoolEnable.self, PoolSetMaster.self, PoolForceForm.self, PoolKeyCommands.self,
        ]
    )
}
