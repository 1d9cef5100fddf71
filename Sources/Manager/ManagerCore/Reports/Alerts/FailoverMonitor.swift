import DaemonAPI
import Health
import ManagerAPI
import PoolModel

/// Finds out when the pool would not restart the VMs of a host that fails, whatever the cause.
///
/// Unlike the other alerts it needs neither a view nor the pool record, because their lack is such a cause.
struct FailoverMonitor: Sendable {
    /// The condition, once it has lasted longer than it does in a healthy pool.
    private(set) var standing: Condition?
    private var since: MonotonicInstant?

    mutating func update(_ view: ManagerView, _ status: StatusReport?, now: MonotonicInstant) {
        let cause =
            if let status { FailoverMonitor.cause(view, status) } else { FailoverMonitor.noDaemon(view) }
        // Keep the alert while the daemon is down; a restart of the daemon repairs nothing.
        if status == nil, cause == nil, standing != nil, !FailoverMonitor.knowsWorkingHost(view) { return }
        guard let cause else {
            self = FailoverMonitor()
            return
        }
        let begun = since ?? now
        since = begun
        guard standing != nil || now - begun >= cause.after else { return }
        standing = Condition(.cannotFailOver, .pool, ["cause": cause.text])
    }

    /// Whether this host has to send the alert, because the pool has no acting master to do that.
    func speaks(_ status: StatusReport?) -> Bool {
        guard let status else { return standing != nil }
        let master = status.hosts.first { $0.name == status.master && $0.standing == .member }
        guard standing != nil, master?.isOwn != false || master?.isHeard == false else { return false }
        return master?.isOwn == true || !status.hosts.contains { $0.isHeard && $0.index < status.index }
    }

    /// What is wrong, and how long it may last in a healthy pool.
    private static func cause(_ view: ManagerView, _ status: StatusReport) -> (text: String, after: TimeSpan)?
    {
        let isOff = status.poolState == .disabled || status.joinObstacle?.obstacle == .poolDisabled
        guard !isOff || status.isRecovering == true else { return nil }
        // A certificate, and so a cold start, can take this long.
        let proof = Condition.Alert.timeout + .milliseconds(status.timing.certainlyDeadMilliseconds)
        guard status.phase == .member || status.phase == .leaving, status.poolState == .active else {
            let isWorking = status.hosts.contains {
                !$0.isOwn && $0.phase == .member && ($0.isHeard || $0.isStorageLive)
            }
            let isJoining = status.phase != .member
            guard status.phase != .left, !isJoining || !isWorking, !status.isPoolWorking else { return nil }
            return (whyNoPool(status), proof)
        }
        if let text = unproved(status) { return (text, proof) }
        return (ownFault(view, status) ?? noRefuge(view, status)).map { ($0, Condition.Alert.timeout) }
    }

    /// Protected VMs should run, this host's daemon is down, and no other host is known to be a member.
    private static func noDaemon(_ view: ManagerView) -> (text: String, after: TimeSpan)? {
        guard let record = view.record, view.liveset?.poolState != .disabled,
            record.hasProtectedVMs,
            view.copy.flatMap({ record.maintenance(of: $0.own) }) == nil
        else { return nil }
        guard !knowsWorkingHost(view) else { return nil }
        let text =
            "holdfastd does not answer on \(view.host), which knows of no host that is armed; see 'systemctl status"
            + " holdfastd' on each host"
        return (text, Condition.Alert.timeout * 2)
    }

    private static func knowsWorkingHost(_ view: ManagerView) -> Bool {
        guard let core = view.core else { return false }
        return core.payloads.contains { row, payload in
            row != core.orders.host && !core.silentHosts.contains(row)
                && payload.report.facts?.phase == .member
        }
    }

    private static func whyNoPool(_ status: StatusReport) -> String {
        if status.phase == .unguarded { return "\(status.host) runs unguarded; see 'holdfast status' there" }
        // A host that waits for an earlier incarnation only reads the statefile.
        let isWaiting = status.joinObstacle?.obstacle == .earlierIncarnation && status.statefile.error == nil
        guard status.generation.isEmpty || !status.statefile.isLive && !isWaiting else {
            let why = status.joinObstacle?.message ?? "it is still enabling; see 'holdfast status'"
            return "no host is armed: \(why)"
        }
        return
            "\(status.host) cannot use the statefile (\(status.statefile.error ?? "it does not answer")), and"
            + " knows of no host that can; if it is lost, run 'holdfast pool recover'"
    }

    /// A removed host whose VMs wait for a certificate that does not come by itself.
    private static func unproved(_ status: StatusReport) -> String? {
        let hosts = status.hosts.filter {
            $0.isInLiveset && $0.standing != .member && $0.majorityWaitMilliseconds == nil
        }
        guard let host = hosts.first, status.statefile.isLive else { return nil }
        return
            "nothing proves that \(host.name) is dead, so its VMs wait; switch it off, then run 'holdfast host"
            + " confirm-dead \(host.name)'"
    }

    /// What keeps this host from deciding, if it is the master.
    private static func ownFault(_ view: ManagerView, _ status: StatusReport) -> String? {
        guard status.master == status.host else { return nil }
        if !status.statefile.isLive {
            return "the master has no statefile; repair it, or run 'holdfast pool recover' if it is lost"
        }
        let error = [.recordOpening, .recordReading, .recordWriting].compactMap { view.errors[$0] }
            .first
        if let why = status.statefile.lateWriteWait ?? error {
            return "on \(status.host), the master: \(why)"
        }
        guard let row = view.core?.awaitedCopies.first else { return nil }
        return "the master waits for the pool record of \(view.hosts[row]); start holdfast-manager there"
    }

    /// Protected VMs run, and no second host could take over.
    private static func noRefuge(_ view: ManagerView, _ status: StatusReport) -> String? {
        guard let record = view.core?.newestRecord, status.statefile.isLive,
            record.hasProtectedVMs
        else { return nil }
        let silent = view.core?.silentHosts ?? []
        // Ignore hosts in maintenance; the operator has allowed them to stay away.
        let others = status.hosts.filter { !$0.isOwn && record.maintenance(of: $0.index) == nil }
        let fit = others.filter {
            $0.standing == .member && $0.isStorageLive && !silent.contains($0.index)
                && view.core?.payloads[$0.index]?.report.facts?.isInLateWriteWait != true
        }
        guard !others.isEmpty, fit.isEmpty else { return nil }
        return "no host but \(status.host) can restart VMs; 'holdfast host list' says why"
    }
}

extension StatusReport {
    /// Whether a daemon without a statefile has learnt that other hosts are armed and reach the statefile.
    fileprivate var isPoolWorking: Bool { generation.isEmpty && workingHosts?.isEmpty == false }
}

extension PoolRecord {
    /// Whether a protected VM should run.
    fileprivate var hasProtectedVMs: Bool { vms.contains { $0.desired.isOn && $0.spec.priority == .restart } }
}
