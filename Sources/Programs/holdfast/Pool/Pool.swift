import ArgumentParser

/// `holdfast pool`: what an operator does about the pool as a whole.
struct Pool: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "What the pool can take and promises; high availability on and off; master, key, backup.",
        subcommands: [
            PoolStatus.self, PoolSet.self, PoolComputeMax.self, PoolExport.self, PoolImport.self,
            PoolDisable.self, PoolEnable.self, PoolSetMaster.self, PoolForceForm.self, PoolKey.self,
        ]
    )
}
