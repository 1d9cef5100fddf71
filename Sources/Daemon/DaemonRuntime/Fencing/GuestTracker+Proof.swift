import DaemonRules
import LinuxPlatform
import PoolModel

extension GuestTracker {
    /// Whether a stop of the guests' cgroup stopped every guest of this host.
    ///
    /// An empty cgroup proves nothing if guests are reported to run. They are in another cgroup, because
    /// `guest-cgroup` is wrong or has changed since they started.
    func isProvenStopped(by proof: GuestCgroup.Proof, wasPopulated: Bool, at now: MonotonicInstant) -> Bool {
        let isTheirs = wasPopulated || !(managerSays ?? mayHaveInherited)
        return proof.isProven && isTheirs && !mayStillStart(at: now)
    }

}
