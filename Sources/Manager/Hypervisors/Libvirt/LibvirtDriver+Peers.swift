import LinuxPlatform
package import ManagerAPI
import PoolModel

/// Watching the guests of other hosts.
extension LibvirtDriver {
    package func watchPeers(_ addresses: Set<String>, polling: Set<String>) {
        for address in peers.keys where !addresses.contains(address) {
            peers.removeValue(forKey: address)?.close()
        }
        for address in addresses {
            if peers[address] == nil { peers[address] = try? PeerMonitor(uri: address) }
            peers[address]?.set(polls: polling.contains(address))
        }
        let now = clock.now()
        peerDomains = peerDomains.filter { now - $0.value.askedAt < .seconds(10) }
    }

    package func liveDefinition(of guest: PeerGuest, recorded: String) -> LiveDefinition? {
        guard let peer = peers[guest.address] else { return nil }
        var live = peer.seen(guest.uuid).flatMap { definition(of: guest, $0, recorded: recorded) }
        if peer.hasLeft(guest.uuid, after: guest.lastRunningAt) {
            live = live ?? LiveDefinition(text: recorded, needs: needs(of: recorded))
            live?.hasLeft = true
        }
        return live
    }

    private func definition(of guest: PeerGuest, _ seen: PeerMonitor.Seen, recorded: String)
        -> LiveDefinition?
    {
        guard seen.listedAt > guest.reportedAt else { return nil }
        let now = clock.now()
        let live = peerDomains[guest.uuid]?.live ?? LiveDomain()
        peerDomains[guest.uuid] = (live, now)
        _ = live.update(seen.texts)
        return live.definition(
            DefinitionQuery(uuid: guest.uuid, former: recorded, isHome: false, isDesiredOn: true),
            stored: nil
        )
    }
}
