import ManagerAPI
import PoolModel

/// The second host that watches each libvirt (decision 0103).
///
/// This model passes on departures only. Real cases show that changes of disks are passed on too.
extension SimulatedHypervisor {
    func watchPeers(_ addresses: Set<String>, polling: Set<String>) {
        guard addresses != Set(peers.keys) else { return }
        peers = Dictionary(uniqueKeysWithValues: addresses.map { ($0, peers[$0] ?? [:]) })
    }

    func liveDefinition(of guest: PeerGuest, recorded: String) -> LiveDefinition? {
        guard let leftAt = peers[guest.address]?[guest.uuid], leftAt > guest.lastRunningAt else { return nil }
        var live = LiveDefinition(text: recorded, needs: needs(of: recorded))
        live.hasLeft = true
        return live
    }

    /// Sends libvirt's event to each manager that watches this host and can reach it.
    func notifyWatchers(of name: String, hasLeft: Bool) {
        guard host.gate?.isClosed != true else { return }
        for other in world.hosts
        where other.gate?.isClosed != true && !world.fabric.isCut(0, from: host.index, to: other.index) {
            other.hypervisor?.peers["\(host.place)"]?[name] = hasLeft ? other.now : nil
        }
    }
}
