import PoolModel

/// The portals of the storage, as one host reaches them; a set of portals is a bit mask.
struct PortalState {
    var dead: UInt8 = 0
    /// The writes that hang before a dead portal, by their place in the world's pool.
    var lateWrites: [(portal: Int, operation: Int)] = []
}

/// A model of an iSCSI statefile with several portals (docs/internals/protocol.md, section 10).
///
/// I/O fails over after half of its deadline. The write that was given up may land until its portal is back.
/// A late-write wait lasts until every portal was logged in to.
extension World {
    private var allPortals: UInt8 { (1 << UInt8(settings.storage.portals)) - 1 }

    /// Sets whether a host reaches a portal, counted from 0; a portal that the world lacks is ignored.
    package func setPortal(_ portal: Int, of row: Int, isCut: Bool) {
        guard portal < settings.storage.portals else { return }
        let (host, bit) = (hosts[row], UInt8(1) << UInt8(portal))
        host.portals.dead = isCut ? host.portals.dead | bit : host.portals.dead & ~bit
        setPath(host, host.cable)
        guard !isCut else { return }
        for late in host.portals.lateWrites where late.portal == portal {
            if random.oneIn(settings.storage.lateWriteLandsOneIn) {
                queue.schedule(.ioReachesDisk, at: time, host: host.place, item: late.operation)
            } else {
                operations.remove(late.operation)
            }
        }
        host.portals.lateWrites.removeAll { $0.portal == portal }
    }

    func reachesPortal(_ host: SimulatedHost) -> Bool { host.portals.dead != allPortals }

    /// Logs in at each portal that answers, and returns whether `done` now holds them all.
    func logIn(_ host: SimulatedHost, done: inout UInt8) -> Bool {
        if host.path == .healthy { done |= allPortals & ~host.portals.dead }
        return settings.storage.portals == 1 || done == allPortals
    }

    /// Moves the storage loop to a living portal if it needs one, and returns how long that delays this I/O.
    func failOver(_ index: Int, of host: SimulatedHost) -> TimeSpan {
        guard let run = host.run else { return .zero }
        let former = run.storage.portal
        if let former, host.portals.dead & (1 << UInt8(former)) == 0 { return .zero }
        run.storage.portal = (~host.portals.dead).trailingZeroBitCount
        guard let former else { return .zero }
        if operations[index].isWrite { host.portals.lateWrites.append((former, lateCopy(of: index))) }
        return host.timing.ioDeadline / 2
    }
}
