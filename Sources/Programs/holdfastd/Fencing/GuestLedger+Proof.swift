import DaemonRules
import LinuxPlatform
import PoolModel

extension GuestLedger {
    /// Whether a stop of the guests' cgroup stopped every guest of this host.
    ///
    /// One in which no process was says nothing of guests that are said to run: they are elsewhere, for
    /// `guest-cgroup` names another one, or did when they were started.
    func isProvenStopped(by proof: GuestCgroup.Proof, wasPopulated: Bool, at now: MonotonicInstant) -> Bool {
        let isTheirs = wasPopulated || !(managerSays ?? mayHaveInherited)
        return proof.isProven && isTheirs && !mayStillStart(at: now)
    }

}
