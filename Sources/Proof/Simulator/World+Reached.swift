package import LivesetEngine
import NodeRuntime

/// Clause coverage of this world.
extension World {
    /// Every clause that any host's engine, fence loop or manager has passed so far.
    package var reached: ClauseSet {
        var set = passed
        for host in hosts {
            if let status = host.run?.engineLoop.status() { set.formUnion(status.reached) }
        }
        return set
    }

    /// Keeps the clause coverage of a run that is ending.
    func keepReached(of run: DaemonRun) { passed.formUnion(run.engineLoop.status().reached) }
}
