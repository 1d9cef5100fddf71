import ManagerCore
import PoolModel
import StatefileLayout

extension World {
    /// Formats the statefile of a disabled pool again, and restarts every daemon; guests keep running.
    ///
    /// The generation stays the same, so the hosts are first cut off until nothing is in flight.
    package func formatAgain() {
        for row in hosts.indices { freeze(row, for: .seconds(70)) }
        run(for: .seconds(60))
        disk = SharedDisk(
            hostCount: settings.hostCount,
            blockBytes: settings.storage.blockBytes,
            generation: disk.codec.generation,
            key: World.keyAtStart,
            largestD: settings.timing.certainlyDead
        )
        disk.areas = hostNames.map { _ in .blank }
        oracle = OracleMemory(hostCount: settings.hostCount)
        for host in hosts { crash(host) }
    }
}
