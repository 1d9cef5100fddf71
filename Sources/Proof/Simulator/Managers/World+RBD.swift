import ManagerAPI
import PoolModel

/// The Ceph clients of emulators, and their blocklisting by the master and by each start.
///
/// Only the watchers of dead emulators refuse a start. A living emulator's watcher could hide a VM that runs
/// twice.
extension World {
    private static let watchTimeout = TimeSpan.seconds(30)

    func connectToCeph(_ domain: inout SimulatedHypervisor.Domain, on host: SimulatedHost) {
        guard settings.hosts.hasRBDDisks else { return }
        fencing.cephClientCount += 1
        let client = "10.0.0.\(host.place):0/\(fencing.cephClientCount)"
        domain.cephClient = client
        domain.guest.cephClients = [CephClients(account: CephAccount(), addresses: [client])]
    }

    func leaveWatcher(of domain: SimulatedHypervisor.Domain) {
        guard let client = domain.cephClient else { return }
        fencing.staleWatchers.append((domain.vm, client, time + World.watchTimeout.nanoseconds))
    }

    /// What the libvirt driver does before it asks for a permit.
    func checkWatchers(for order: GuestSpec, on host: SimulatedHost) throws(HypervisorError) {
        // One time in five, Ceph's monitors are away and nothing is blocklisted.
        if !order.formerClients.ended.isEmpty, !managerRandom.oneIn(5) {
            blocklist(order.formerClients.ended, by: host)
        }
        let watchers = fencing.staleWatchers.filter { vmNames[$0.vm] == order.name && $0.until > time }
        guard let stranger = order.formerClients.strangers(among: watchers.map(\.client)).first else {
            return
        }
        throw .preparing(name: order.name, reason: "\(stranger) has its image open")
    }

    func blocklist(_ clients: [String], by host: SimulatedHost) {
        for machine in hosts + clones where !oracle.claimedDead[machine.index.row] {
            for domain in machine.hypervisor?.running ?? []
            where domain.cephClient.map(clients.contains) == true && !isHeldBack(machine) {
                broken(
                    "LOCKS",
                    "\(host.index) blocklists \(domain.guest.name), which runs on \(machine.index)"
                )
            }
        }
        if fencing.staleWatchers.contains(where: { clients.contains($0.client) }) { mark(.lockRelease) }
        fencing.staleWatchers.removeAll { clients.contains($0.client) || $0.until <= time }
    }
}
