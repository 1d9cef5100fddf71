package import DaemonAPI
package import LivesetEngine
package import PoolModel

/// Whether a guest may be started here now, on a master's order ([ACT-1]).
///
/// The rule is pure and uses a published status. Any status taken after the engine learned of the guest is
/// safe, however old. A lease is never revoked (decision 0005), and a host
/// with a guest does not leave. If the epoch has changed since, the result is the same as for an order
/// checked just before the change.
package enum PermitRule {
    /// The permit, or why there is none.
    ///
    /// `mayBypassGate` means that this host has a gate, and that not all of its VMs are known to pass it.
    package static func decide(
        _ command: PermitStartCommand,
        status: EngineStatus?,
        isFencing: Bool,
        mayBypassGate: Bool = false,
        now: MonotonicInstant
    ) throws(AdminFailure) -> StartPermit {
        guard let status else {
            throw AdminFailure(.notReady, "the daemon has no engine yet: the statefile's header was not read")
        }
        guard !isFencing else { throw refusal("this host is stopping itself") }
        guard status.phase == .member else {
            throw refusal("this host is not a member of the pool (\(PhaseWord(status.phase).rawValue))")
        }
        guard status.view.state == .active else {
            throw refusal("the pool is \(PoolStateWord(status.view.state).rawValue), not active")
        }
        let epoch = status.view.epoch.rawValue
        guard command.epoch == epoch else {
            throw refusal("the start was ordered in view \(command.epoch), but this host has view \(epoch)")
        }
        guard let master = status.view.master, status.view.entries[master].standing == .member else {
            throw refusal("view \(epoch) has no master")
        }
        let number = status.view.entries[master].number.rawValue
        guard command.masterIncarnation == number else {
            throw refusal(
                "the order is from a master with incarnation \(command.masterIncarnation), but the master of"
                    + " view \(epoch) has incarnation \(number)"
            )
        }
        guard status.leaseUntil > now else {
            throw refusal("this host's lease ran out \(now - status.leaseUntil) ago")
        }
        guard !mayBypassGate || !status.mayBeGated else {
            throw refusal("the pool still relies on this host's gate, and the VM is not known to pass it")
        }
        return StartPermit(leaseUntilNanoseconds: status.leaseUntil.nanoseconds)
    }

    private static func refusal(_ message: String) -> AdminFailure {
        AdminFailure(.notPermitted, "no guest may be started: \(message)")
    }
}
