import DaemonAPI
import PoolModel

/// Derives alerts about hosts from the status of a member's daemon.
struct HostAlerts: Sendable {
    /// One host as it was last seen.
    private struct Sight {
        var number: UInt32
        var selfFences: Int
        var isFenceReported = false
    }
    /// The hosts that cannot reach the statefile.
    private enum Loss: Equatable {
        case hosts(Set<String>)
        case everybody
    }
    private var master: String?
    private var sights: [String: Sight] = [:]
    private var loss = Debounced(Loss.hosts([]))

    var isStatefileLost: Bool { loss.value == .everybody }

    /// One alert for each host that is without the statefile while others have it.
    var storageLosses: [PoolAlert] {
        guard case .hosts(let names) = loss.value else { return [] }
        return names.sorted().map {
            PoolAlert(.hostStorageLost, $0, "\($0) has lost access to the statefile and gets no VMs")
        }
    }

    /// What is new in `status`.
    mutating func look(_ status: StatusReport, now: MonotonicInstant) -> [PoolAlert] {
        masterChange(status) + status.hosts.filter { !$0.isOwn }.compactMap { fence(of: $0) }
            + storage(status, now)
    }

    private mutating func masterChange(_ status: StatusReport) -> [PoolAlert] {
        guard let present = status.master, present != master else { return [] }
        defer { master = present }
        let before = master.map { "after \($0)" } ?? "before there was none"
        return [PoolAlert(.masterChanged, present, "\(present) is the pool's master now, \(before)")]
    }

    /// A host records a self-fence in its slot, or in its next life if it had no time.
    private mutating func fence(of host: HostReport) -> PoolAlert? {
        var sight = Sight(number: host.incarnation.number, selfFences: host.selfFences)
        let former = sights[host.name]
        let isSameLife = former?.number == sight.number
        sight.isFenceReported = isSameLife && former?.isFenceReported == true
        let hasFencedBefore = former.map {
            !isSameLife && !$0.isFenceReported && sight.selfFences > $0.selfFences
        }
        defer { sights[host.name] = sight }
        guard host.phase == .fenced || hasFencedBefore == true, !sight.isFenceReported else { return nil }
        sight.isFenceReported = host.phase == .fenced
        let reason = host.lastFence.map { " (\($0.rawValue))" } ?? ""
        let words = host.lastWords.isEmpty ? "" : ": \(host.lastWords)"
        return PoolAlert(.hostFenced, host.name, "\(host.name) has stopped itself\(reason)\(words)")
    }

    private mutating func storage(_ status: StatusReport, _ now: MonotonicInstant) -> [PoolAlert] {
        let present = present(status)
        guard let former = loss.take(present, after: PoolAlerts.settling, now: now) else { return [] }
        switch (former, present) {
        case (.hosts(let before), .hosts(let after)):
            let lost = storageLosses.filter { !before.contains($0.subject) }
            let back = before.subtracting(after).sorted().map { name in
                PoolAlert(.hostStorageBack, name, "\(name) reaches the statefile again")
            }
            return lost + back
        case (_, .everybody):
            let error = status.statefile.error.map { ": \($0)" } ?? ""
            return [
                PoolAlert(
                    .statefileLost,
                    "",
                    "no host reaches the statefile \(status.statefile.path)\(error); nobody is fenced for it, and"
                        + " nothing is restarted until it is back"
                )
            ]
        case (.everybody, .hosts):
            return [PoolAlert(.statefileBack, "", "the statefile \(status.statefile.path) is back")]
        }
    }

    private func present(_ status: StatusReport) -> Loss {
        guard status.statefile.isLive else {
            if status.lease.ground == .allLost { return .everybody }
            // Without the statefile nothing new is seen of the others' slots.
            let lost = Set([status.host] + (status.lease.partners ?? []))
            guard case .hosts(let before) = loss.value else { return .hosts(lost) }
            return .hosts(before.union(lost))
        }
        let members = status.hosts.filter { !$0.isOwn && $0.standing == .member }
        // A host that is also not heard is failing, which is a different alert.
        return .hosts(Set(members.filter { $0.isHeard && !$0.isStorageLive }.map(\.name)))
    }
}
