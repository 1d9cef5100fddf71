package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// What the manager's loop knows at one moment, as a value for other threads.
///
/// The loop fills it in during a turn, and publishes a copy at the end. The control socket's thread, the
/// planner and `ServiceLoop` read the newest copy, so none of them waits for the loop. `ReportBuilder` turns
/// it into answers.
///
/// A copy is consistent, but can be old: `turnedAt`, `readAt` and `daemonAnsweredAt` say how old. No start is
/// decided from a published copy.
package struct ManagerView: Sendable {
    package var host: String
    /// Everything that was decided and read; nil before the record areas are open.
    @Boxed package var core: ManagerState?
    /// What this host keeps on its own disk; nil before it has adopted a record.
    @Boxed package var copy: LocalCopy?
    /// The record with the hosts' changes that no master has taken yet; nil if there are none.
    @Boxed package var claimed: PoolRecord?
    /// The names of the hosts, by row.
    package var hosts: [String] = []
    /// The newest liveset; nil before the daemon's first answer.
    @Boxed package var liveset: LivesetSnapshot?
    package var guests: [RunningGuest] = []
    /// By the id of a request of the hook: why its start is not admitted yet.
    package var interimRefusals: [String: String] = [:]
    /// A test failover is under way.
    package var hasTestVM = false
    package var totalMiB = 0
    /// As in `HostCapabilities`.
    package var cpuModels: Set<String>?
    /// When the daemon last answered.
    package var daemonAnsweredAt: MonotonicInstant?
    /// When the areas were last read.
    package var readAt: MonotonicInstant?
    /// When this host's area was last written.
    package var writtenAt: MonotonicInstant?
    package var errors: [ManagerPart: String] = [:]
    /// Nothing has changed lately, and nothing is due.
    package var isIdle = false
    /// Grows with each turn that finds something new; waiting is no change.
    package var changeCount = 0
    /// When the loop last finished a turn.
    package var turnedAt: MonotonicInstant?

    /// The view of a host that knows nothing yet.
    package init(host: String) { self.host = host }
}

extension ManagerView {
    /// Whether the record areas were read since they were opened.
    var hasReadAreas: Bool { core != nil && readAt != nil }

    /// The newest record that this host knows, from the statefile or from its own disk.
    package var record: PoolRecord? {
        claimed ?? [core?.newestRecord, copy?.record].compactMap { $0 }.max { $0.version < $1.version }
    }

    /// The daemon's liveset, or one without members until the daemon has answered.
    var knownLiveset: LivesetSnapshot {
        var known = liveset ?? LivesetSnapshot(hosts: hosts, own: core?.orders.host ?? 0, boot: "")
        if known.hosts.isEmpty { known.hosts = hosts }
        return known
    }

    /// The last report of each host, by row.
    package var reports: [Int: ManagerReport] { core?.payloads.mapValues(\.report) ?? [:] }

    /// Lets this host ask the master's rules about `record`.
    func transaction(_ record: PoolRecord, budget: RecordBudget?) -> RecordTransaction {
        RecordTransaction(
            asking: record,
            liveset: knownLiveset,
            reports: reports,
            silent: core?.silentHosts,
            budget: budget
        )
    }

    /// Why this host cannot say which VMs the pool has; nil if it can.
    package var whyRecordIsUnknown: String? {
        guard record == nil else { return nil }
        // No record is no error here: a pool that was never enabled has none.
        if hasReadAreas, core?.damaged.isEmpty == true, liveset?.recoveries == 0 { return nil }
        let error = [.recordOpening, .recordReading, .recordDamage].compactMap { errors[$0] }.first
        return error ?? "the manager has not read it yet"
    }

    /// By row: the boot of each host that is a member, or whose manager works.
    package var runningBoots: [Int: String] {
        let silent = core?.silentHosts ?? []
        return (core?.payloads ?? [:]).filter { liveset?.members[$0.key] != nil || !silent.contains($0.key) }
            .mapValues(\.report.boot)
    }

    /// The versions that each host has reported last, by name.
    var hypervisorVersions: [String: HypervisorVersions] {
        hosts.enumerated().reduce(into: [:]) { all, host in
            let versions = core?.payloads[host.offset]?.report.hypervisor?.inspection.versions
            if !host.element.isEmpty, versions?.qemu.isEmpty == false { all[host.element] = versions }
        }
    }

}

/// What can fail in the manager's loop; each has one error at a time.
package enum ManagerPart: String, CaseIterable, Sendable {
    case daemon
    case guestStorage = "guest-storage"
    case hostTable = "host-table"
    case hypervisor
    case localCopy = "local-copy"
    case powerOff = "power-off"
    case recordDamage = "record-damage"
    case recordOpening = "record-opening"
    case recordPlace = "record-place"
    case recordReading = "record-reading"
    case recordWriting = "record-writing"
}
