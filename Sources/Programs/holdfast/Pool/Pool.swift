import ArgumentParser

/// `holdfast pool`: commands that act on the whole pool.
struct Pool: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Manage the pool: high availability, failures to tolerate, master, key and backup.",
        subcommands: [
            PoolStatus.self, PoolCheck.self, PoolSet.self, PoolComputeMax.self, PoolExport.self,
            PoolImport.self, PoolRehearsal.self,
            PoolDisable.self, PoolEnable.self, PoolSetMaster.self, PoolForceForm.self, PoolKey.self,
        ]
    )
}
