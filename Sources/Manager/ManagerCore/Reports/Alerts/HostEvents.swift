import DaemonAPI
import ManagerAPI

/// Finds new masters and self-fences in the status of a member's daemon.
struct HostEvents: Sendable {
    /// One host as it was last seen.
    private struct HostIncarnation {
        var number: UInt32
        var selfFences: Int
        var isFenceReported = false
    }
    private var master: String?
    private var incarnations: [String: HostIncarnation] = [:]

    /// What is new in `status`.
    mutating func update(_ status: StatusReport) -> [PoolAlert] {
        masterChange(status) + status.hosts.filter { !$0.isOwn }.compactMap { fence(of: $0) }
    }

    private mutating func masterChange(_ status: StatusReport) -> [PoolAlert] {
        guard let present = status.master, present != master else { return [] }
        defer { master = present }
        let before = master.map { "after \($0)" } ?? "before there was none"
        return [PoolAlert(.masterChanged, present, "\(present) is the pool's master now, \(before)")]
    }

    /// Finds a new self-fence, which a host records in its slot, or in its next incarnation if it had no
    /// time.
    private mutating func fence(of host: HostReport) -> PoolAlert? {
        var incarnation = HostIncarnation(number: host.incarnation.number, selfFences: host.selfFences)
        let former = incarnations[host.name]
        let isSameIncarnation = former?.number == incarnation.number
        incarnation.isFenceReported = isSameIncarnation && former?.isFenceReported == true
        let hasFencedBefore = former.map {
            !isSameIncarnation && !$0.isFenceReported && incarnation.selfFences > $0.selfFences
        }
        defer { incarnations[host.name] = incarnation }
        guard host.phase == .fenced || hasFencedBefore == true, !incarnation.isFenceReported else {
            return nil
        }
        incarnation.isFenceReported = host.phase == .fenced
        let cause = HostFailure.Cause(
            fence: host.phase == .fenced && host.isStorageLive ? host.lastFence : nil,
            removal: host.standing == .member ? nil : host.removedFor
        )
        return PoolAlert(
            .hostFenced,
            host.name,
            "\(host.name) " + (cause == .silent ? "has fenced itself" : cause.words)
        )
    }
}
