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
            if peers[address] == nil { peers[address] = try? PeerWatch(uri: address) }
            peers[address]?.set(polls: polling.contains(address))
        }
        let now = clock.now()
        peerLives = peerLives.filter { now - $0.value.askedAt < .seconds(10) }
    }

    package func liveDefinition(of guest: PeerGuest, recorded: String) -> LiveDefinition? {
        guard let seen = peers[guest.address]?.seen(guest.uuid), seen.listedAt > guest.reportedAt else {
            return nil
        }
        let now = clock.now()
        let live = peerLives[guest.uuid]?.live ?? LiveDomain()
        peerLives[guest.uuid] = (live, now)
        _ = live.take(seen.texts)
        return live.definition(
            DefinitionQuery(uuid: guest.uuid, former: recorded, isHome: false, isWantedOn: true),
            stored: nil
        )
    }
}
