import LivesetEngine
import PoolChange
package import PoolModel
import Simulator

/// The deadline for a death certificate.
extension ChangingPool {
    /// How long a host may count a dead one as alive; a change may add three seconds.
    package static func certificateLimit(_ times: Timing, grace: TimeSpan) -> TimeSpan {
        times.certainlyDead + grace + times.roundInterval * 3 + .seconds(3)
    }

    /// Runs until no host counts `row` as alive, which has just lost its power; returns how long that took.
    ///
    /// `slowest` are the slowest times that a member may have meanwhile.
    @discardableResult
    package func awaitCertificate(of row: Int, slowest: Timing) -> TimeSpan {
        // A daemon that has just started waits for the G of every host that is off ([DEAD-1] (c)). That is
        // the G in its last slot, also if the host was removed and the pool has had faster times since.
        let absent = hosts.filter { !world.isUp($0.row) }.compactMap { $0.running?.settings.times.grace }
        let limit = ChangingPool.certificateLimit(slowest, grace: absent.reduce(slowest.grace, max))
        let begun = world.now
        // A host that boots later has to watch the silence for itself. Its time counts from its boot, and
        // once more from its admission ([DEAD-1] (b)).
        var late = Set(world.all.map(\.row).filter { !world.isUp($0) })
        var since: [Int: TimeSpan] = [:]
        run(for: .seconds(3600)) { _ in
            for host in late where world.isUp(host) {
                let isAdmitted = world.phase(of: host) == .member
                if isAdmitted || since[host] == nil { since[host] = world.now }
                if isAdmitted { late.remove(host) }
            }
            let waiting = configured.map(\.row).filter {
                world.status(of: $0)?.liveset.contains(HostIndex(row)) == true
            }
            for host in waiting where world.now - (since[host] ?? begun) > limit {
                fail("LIVE-1", "row \(host) has not certified row \(row) dead within \(limit)")
            }
            return waiting.isEmpty
        }
        return world.now - begun
    }
}
