import PoolModel

// The protocol's feature level in a pool of mixed versions ([VIEW-7], decision 0040).
extension Engine {
    /// Whether this program supports the feature level that `view` requires.
    func speaks(_ view: View) -> Bool { view.featureLevel <= settings.featureLevel }

    /// The highest level supported by every host of the pool.
    ///
    /// Hosts that are off count too, because they return with the same version. A host counts as level 1
    /// until it has written a slot, which it has not if it was just added or has missed a recovery.
    var commonLevel: UInt16 {
        var level = settings.featureLevel
        for host in others {
            let entry = known.entries[host]
            if entry.isLeftOut { return 1 }
            if !entry.isVacant { level = min(level, peers[host.row].featureLevel ?? 1) }
        }
        return level
    }

    /// Raises the next view's level when all members are present and every host supports the higher level.
    ///
    /// The level is lowered only when the pool forms again.
    func raiseLevel(_ view: inout View, now: MonotonicInstant) -> Bool {
        let level = commonLevel
        guard level > view.featureLevel else { return false }
        for host in members where host != own {
            let slot = peers[host.row].slot
            guard isStorageLive(host, at: now), slot.epoch == adopted.epoch else { return false }
        }
        view.featureLevel = level
        return true
    }
}
