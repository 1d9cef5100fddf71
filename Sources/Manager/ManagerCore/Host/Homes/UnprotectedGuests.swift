import ManagerAPI
import PoolModel

/// Remembers the guests that no failover would restart, so that they start again after a fence of their host.
struct UnprotectedGuests {
    /// By UUID: when each guest was first seen stopped; `distantFuture` while it runs.
    private var stoppedAt: [String: MonotonicInstant] = [:]
    /// The guests that the fence has killed, and that are not started yet.
    private var killed: Set<String> = []
    private var givesUpAt = MonotonicInstant.distantPast

    /// How long a stopped guest is remembered, because a fence kills the guests just before the reset.
    private static let memory = TimeSpan.seconds(5)
    /// How long after its return the host waits to learn whether it may start the killed guests.
    private static let timeout = TimeSpan.seconds(300)

    /// Nothing here waits for time to pass.
    var isIdle: Bool { killed.isEmpty && stoppedAt.values.allSatisfy { $0 == .distantFuture } }

    mutating func fenceKilled(_ uuids: Set<String>, now: MonotonicInstant) {
        (killed, givesUpAt) = (uuids, now + Self.timeout)
    }

    /// The UUIDs that this host must keep on its disk; nil for none.
    mutating func update(_ domains: [String: KnownDomain], vms: [String: VMEntry], now: MonotonicInstant)
        -> Set<String>?
    {
        stoppedAt = stoppedAt.mapValues { min($0, now) }.filter { now - $1 < Self.memory }
        for domain in domains.values where domain.isRunning && domain.isDefined {
            let isUnprotected = vms[domain.uuid].map { $0.spec.priority == .unprotected } ?? true
            stoppedAt[domain.uuid] = isUnprotected ? .distantFuture : nil
        }
        return stoppedAt.isEmpty ? nil : Set(stoppedAt.keys)
    }

    /// Calls `start` for each killed guest that may start now, until `start` returns true.
    ///
    /// `elsewhere` are the guests of the other hosts; nil while a member has not listed them.
    mutating func restart(
        _ domains: [String: KnownDomain],
        vms: [String: VMEntry],
        own: Int,
        elsewhere: () -> Set<String>?,
        now: MonotonicInstant,
        start: (String) -> Bool
    ) {
        killed = killed.filter { now < givesUpAt && domains[$0]?.isRunning == false }
        guard !killed.isEmpty, let elsewhere = elsewhere() else { return }
        killed = killed.subtracting(elsewhere).filter { uuid in
            guard let vm = vms[uuid] else { return !start(uuid) }
            // Wait until the master has ended the VM's former run.
            guard vm.startOrders.isEmpty, !vm.desired.isOn else { return true }
            return vm.ownership.home?.host == own && vm.release?.cause == .hostLost && !start(uuid)
        }
    }
}
