package import LivesetEngine
package import PoolModel

/// Who takes part in a change, as one host's engine sees it.
///
/// In an active pool the members do. In a disabled pool every host does whose daemon runs ([CONF-5]).
package struct ChangeStanding: Sendable {
    /// The hosts that must agree, this one included.
    package let voters: HostSet
    /// The voters that do not have the configuration fully in force yet.
    package let waiting: HostSet
    /// The host that proposes joins and later steps.
    package let leader: HostIndex?
    /// The view that a change would follow.
    let epoch: Epoch
    /// Whether a failed host waits for its certificate, or the newest view names another configuration.
    let isOccupied: Bool
    /// The hosts of a disabled pool that do not run; its times and its key cannot change without them.
    let missing: HostSet

    /// Returns nil if this host takes no part: it is joining or has left, or the pool is being enabled.
    package init?(_ status: EngineStatus, _ configuration: PoolConfiguration) {
        epoch = status.newestEpoch
        let isBehind = status.newestConfiguration != configuration.id
        if status.isMember {
            (voters, leader, missing) = (status.view.members, status.view.master, HostSet())
            waiting = voters.subtracting(status.peers.hosts { $0.hasSettled && !isBehind })
            isOccupied = isBehind || status.liveset != voters
            return
        }
        func isDisarmed(_ peer: PeerStatus) -> Bool {
            peer.isStorageLive && (peer.phase == .joining || peer.phase == .disabled)
        }
        guard status.newestState == .disabled, isDisarmed(status.peers[status.own]) else { return nil }
        let hosts = HostSet(first: configuration.hostCapacity).subtracting(configuration.vacant)
        voters = hosts.intersection(status.peers.hosts(where: isDisarmed))
        waiting = voters.subtracting(status.peers.hosts { $0.configuration == configuration.id })
        (leader, missing, isOccupied) = (voters.first, hosts.subtracting(voters), isBehind)
    }
}
