import LivesetEngine
package import PoolModel

/// Machines that were given the name of a host: a cloned disk, a copied configuration, a restored image.
extension World {
    /// Starts a machine under the name of `host`, which may still be running.
    ///
    /// With a cloned disk, it has the host's incarnation file. Without a network, it reaches only the
    /// statefile. With a network, it shares the host's address, and each datagram reaches one of the two.
    package func startClone(of host: Int, withFile: Bool = true, reachesOnlyStorage: Bool = false) {
        guard hosts.count + clones.count < Int(UInt8.max) else { return }
        let original = hosts[host]
        let clone = SimulatedHost(
            index: original.index,
            place: hosts.count + clones.count,
            settings: original.settings,
            time: course
        )
        clone.file = withFile ? original.file : nil
        clone.isFileOwn = false
        clone.reachesOnlyStorage = reachesOnlyStorage
        clone.provesGuestStop = original.provesGuestStop
        (clone.key, clone.previousKey) = (original.key, original.previousKey)
        if let pool, let files = original.changes {
            clone.changes = SimulatedChangePort(of: clone, files.inUse, pool, in: self)
        }
        clones.append(clone)
        addToTrace(.cloned(reachesOnlyStorage: reachesOnlyStorage), on: original)
        givePower(clone)
    }

    /// Powers off the clones of these hosts permanently.
    package func removeClones(of hosts: HostSet = HostSet(bits: .max)) {
        for clone in clones where clone.hasPower && hosts.contains(clone.index) {
            losePower(clone)
            addToTrace(.cloneRemoved, on: self.hosts[clone.index.row])
        }
    }

    /// The operator tells each clone of `host` that no other incarnation of its name runs.
    package func confirmOriginalDead(_ host: Int) {
        for clone in clones where clone.index.row == host {
            _ = request(.confirmDead(clone.index), of: clone)
        }
    }

    /// Whether another machine under the name of this host has power.
    package func hasClone(_ host: Int) -> Bool {
        clones.contains { $0.index.row == host && $0.hasPower }
    }

    /// The host or clone with this index.
    func machine(_ place: UInt8) -> SimulatedHost {
        Int(place) < hosts.count ? hosts[Int(place)] : clones[Int(place) - hosts.count]
    }

    /// A number up to `number` under which a machine of this name may run guests.
    func livingNumber(of host: HostIndex, upTo number: IncarnationNumber) -> IncarnationNumber? {
        if let alive = hosts[host.row].dangerous, alive <= number, !isHeldBack(hosts[host.row]) {
            return alive
        }
        for clone in clones where clone.index == host {
            if let alive = clone.dangerous, alive <= number, !isHeldBack(clone) { return alive }
        }
        return nil
    }

    /// The machine that receives a datagram for this host; the choice is random if two share the address.
    func owner(ofAddressOf host: SimulatedHost) -> SimulatedHost {
        for clone in clones where clone.index == host.index && clone.isUp && !clone.reachesOnlyStorage {
            if !host.isUp || random.oneIn(2) { return clone }
        }
        return host
    }

    package var hasCloneWithNumber: Bool { clones.contains(where: \.hasHadNumber) }
}
