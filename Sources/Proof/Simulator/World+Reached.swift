package import LivesetEngine
import NodeRuntime

/// Which clauses the runs of this world passed.
extension World {
    /// Every clause that any host's engine, fence loop or manager has passed so far.
    package var reached: ClauseSet {
        var set = passed
        for host in hosts {
            if let status = host.run?.engineLoop.status() { set.formUnion(status.reached) }
        }
        return set
    }

    /// A run ends: what it passed stays known.
    func keepReached(of run: DaemonRun) { passed.formUnion(run.engineLoop.status().reached) }
}
