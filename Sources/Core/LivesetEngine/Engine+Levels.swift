import PoolModel

// The protocol's feature level in a pool of mixed versions ([VIEW-7], docs/decisions/0040).
extension Engine {
    /// Whether this program can do what `view` asks of its members.
    func speaks(_ view: View) -> Bool { view.featureLevel <= settings.featureLevel }

    /// The newest level that every host speaks which ever wrote a slot: one that is off comes back as it is.
    var commonLevel: UInt16 {
        var level = settings.featureLevel
        for host in others { level = min(level, peers[host.row].featureLevel ?? level) }
        return level
    }

    /// Raises the level of the next view when all members are there and no host is left that speaks less.
    ///
    /// It is lowered only when a pool is formed anew.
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
