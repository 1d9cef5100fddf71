import ManagerAPI
import PoolModel

/// Finds the disks, and the statefile, that this host gets from one host of the pool.
final class ServerFinder: LoopPart {
    let shared: LoopState
    private var servedBy: [Int: [String]] = [:]
    private var awaitsServers = false
    private var last: (storages: Set<String>, at: MonotonicInstant) = ([], .distantPast)

    init(_ shared: LoopState) { self.shared = shared }

    /// Adds to `facts` which hosts serve the storage, without waiting for the disks that are `missing`.
    func describe(in facts: inout HostFacts, missing: Set<String>) {
        if awaitsServers || digest.needs.storages != last.storages || host.now() - last.at >= .seconds(3) {
            look(missing)
        }
        last.storages = digest.needs.storages
        facts.servedBy = servedBy.isEmpty ? nil : servedBy
        facts.awaitsServers = awaitsServers ? true : nil
    }

    private func look(_ missing: Set<String>) {
        guard let liveset = view.liveset else { return }
        let (storages, volumes) = (digest.needs.storages, driver.volumes)
        let servers = host.servers(statefile: liveset.statefile)
        let serving = ServingHosts(
            view.reports.filter { liveset.hasHost($0.key) },
            own: liveset.own,
            floating: core?.orders.record?.settings.floatingAddresses
        )
        (servedBy, last.at) = ([:], host.now())
        awaitsServers = storages.contains {
            servers.pending.contains(volumes[$0]?.target ?? $0) && !missing.contains($0)
        }
        guard Set(servers.found.values).contains(where: { serving.host(of: $0) != nil }) else { return }
        for place in storages.sorted() + [StorageServerName.statefile] {
            guard let row = servers.found[volumes[place]?.target ?? place].flatMap(serving.host) else {
                continue
            }
            servedBy[row, default: []].append(place)
        }
    }
}
