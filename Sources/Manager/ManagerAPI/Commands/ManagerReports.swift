package import DaemonAPI

package struct VMReport: Codable, Sendable, Equatable {
    package enum State: String, Codable, CaseIterable, Sendable {
        case starting, running, paused, stopping, incoming, leaving, off
        /// The VM should run, and may be started.
        case waiting
        /// The VM's host may be running it, and does not report.
        case unknown

        package init(_ state: Guest.State) { self = State(rawValue: state.rawValue) ?? .unknown }

        package var runs: Bool { self == .running || self == .leaving }
    }

    package var name = ""
    package var state = State.off
    /// The host that runs the VM, or may be running it.
    package var host: String?
    /// `restart`, `best-effort` or the empty word.
    package var haRestartPriority = RestartPriority.unprotected
    /// The restart group.
    package var order = 0
    /// How long the next restart group waits after this VM runs, in seconds.
    package var startDelaySeconds = 0
    /// The memory the VM takes, in MiB.
    package var memoryMiB = 0

    package var isDesiredOn = false
    /// The order that the VM runs by: `e7-12`.
    package var orderID: String?
    /// What the hypervisor calls the VM: `pid 4711`.
    package var detail: String?
    /// Failed starts and early exits in a row.
    package var failures = 0
    /// Why the VM is where it is, or why it does not run.
    package var reason = VMStatus.off.reason
    /// What else there is to say about the VM; nil if there is nothing.
    package var remarks: [Reason]?
    /// The messages of `reason` and `remarks` in one line, for people.
    package var note = ""
    /// Whether another host would restart the VM; nil unless it runs and has a restart priority.
    package var protection: Protection?
    /// A disk that only the VM's host has, so that the VM cannot be protected.
    package var localDisk: String?
    /// How much of the VM's disks is copied, from 0 to 100; nil unless they are being moved.
    package var diskMovePercent: Int?
    /// An estimate of how long that copy still takes; nil until it has made some progress.
    package var diskMoveMinutesLeft: Int?
    /// Why one host's failure would keep the VM down in spite of its priority; nil if nothing is known.
    package var risk: String?
    package var uuid = ""
    /// The host whose libvirt has its definition.
    package var home: String?
    /// The VM's home may not have defined it yet.
    package var awaitsHome: Bool?
    package var policy: VMPolicy?
    /// The settings that differ from their defaults, as `vm set` takes them.
    package var settings: [String: String]?
    /// Why the VM is not started without `vm start --force`.
    package var blockedReason: String?
    /// The VM migrates, or is about to.
    package var isMoving: Bool?
    /// The VM runs, and its readiness check has not passed yet.
    package var awaitsReadiness: Bool?
    /// When each host last started a test VM for the VM, in seconds since 1970; the eight newest, in `vm
    /// list`.
    package var provedOn: [String: Int64]?

    package init() {}

    /// Sets `reason`, `remarks` and `note`.
    package mutating func describe(_ status: VMStatus, _ remarks: [VMRemark] = []) {
        reason = status.reason
        self.remarks = remarks.isEmpty ? nil : remarks.map(\.reason)
        note = ([reason] + (self.remarks ?? [])).map(\.message).joined(separator: "; ")
    }
}

/// Every VM of the pool.
package struct VMListReport: Codable, Sendable, Equatable {
    /// The VMs, by name.
    package var vms: [VMReport] = []
    /// The record that this was taken from.
    package var record = RecordVersion.zero
    /// The host that acts as master, as far as this host knows.
    package var master: String?
    /// Why the list may be stale or VMs cannot start; empty when all is well.
    package var warnings: [String] = []
    /// How long a guest that is asked to stop may take, in seconds; nil where the record is not known.
    package var stopGraceSeconds: Int?
    /// The hosts for which imported VMs may still wait; nil if there are none.
    package var awaitedHosts: [String]?
    /// The VMs that libvirt has on any host and that are not in the pool; nil until a host has reported.
    package var outside: [VMReport]?
    /// The hosts whose VMs outside the pool are not known.
    package var unlistedHosts: [String]?
    /// Nil if the pool has none.
    package var mirrors: [MirrorReport]?

    /// The conditions of the VMs, as `holdfast status` has them.
    package var conditions: [Condition] = []

    /// The VMs that one host's failure would keep down, sorted; every view takes them from here.
    package var unprotectedNames: [String] {
        let others = Dictionary((outside ?? []).map { ($0.uuid, $0.name) }) { first, _ in first }
        let own = vms.filter { $0.haRestartPriority == .unprotected || $0.risk != nil }
        return (own.map(\.name) + others.values)
            .sorted()
    }

    package var unprotectedCount: Int { unprotectedNames.count }

    /// The number of unprotected VMs as a sentence.
    package var unprotectedMessage: String {
        let (count, unlisted) = (unprotectedCount, unlistedHosts ?? [])
        let words =
            count == 0
            ? "no VM is left unprotected"
            : count == 1 ? "1 VM is not protected" : "\(count) VMs are not protected"
        return unlisted.isEmpty
            ? words : "\(words), and the VMs of \(unlisted.joined(separator: ", ")) are not known"
    }

    package init() {}
}

/// Why a VM is where it is, or why it does not run.
package struct VMWhyReport: Codable, Sendable, Equatable {
    package var vm = VMReport()
    /// The explanation, most important sentence first.
    package var messages: [String] = []
    /// The proofs behind the VM's last start, or behind the release of its last host.
    package var proofs: [CertificateReport] = []
    /// The checks of each host that does not have the VM.
    package var standbys: [StandbyRow] = []
    /// The VM's disks, by path or network address; nil if they are not known.
    package var disks: [String]?
    /// The VM's bridges and libvirt networks; nil if they are not known.
    package var networks: [String]?
    /// The history's lines about the VM, oldest first.
    package var history: [HistoryEntry] = []

    package init() {}
}

/// What happened to the VMs of a host.
package struct HostWhyReport: Codable, Sendable, Equatable {
    package var host = ""
    /// What the host runs or may be running, as the record says.
    package var vms: [VMReport] = []
    /// Oldest first.
    package var failures: [HostFailure] = []
    /// What the host's manager last said, as text.
    package var messages: [String] = []
    /// The history's lines about the host, oldest first.
    package var history: [HistoryEntry] = []

    package init() {}
}

/// Lines of the restart history.
package struct PoolHistoryReport: Codable, Sendable, Equatable {
    /// The lines, oldest first.
    package var entries: [HistoryEntry] = []
    /// Oldest first.
    package var outages: [VMOutage] = []
    /// Oldest first.
    package var failures: [HostFailure] = []
    /// By VM: since when all its outages are known, in seconds since 1970; nil unless asked for a time.
    package var recordedSince: [String: Int64]?
    /// The hosts' names by row.
    package var hosts: [String] = []
    /// How many lines were ever written.
    package var count: UInt64 = 0

    package init() {}
}

/// The state of this host's manager.
package struct ManagerStatusReport: Codable, Sendable, Equatable {
    /// What the manager does as master.
    package enum Role: String, Codable, CaseIterable, Sendable {
        case none, surveying, acting, suspended
        case takingOver = "taking-over"
    }

    package var host = ""
    package var role = Role.none
    /// The newest record that the manager knows.
    package var record = RecordVersion.zero
    /// The newest record that the manager acts on.
    package var seen = RecordVersion.zero
    /// The epoch that the manager has shown.
    package var epoch: UInt64 = 0
    package var running: [RunningGuest] = []
    /// A test failover is under way, whose test VM the daemon takes for a guest.
    package var hasTestVM = false
    /// Why orders wait here, by VM.
    package var waiting: [String: Reason] = [:]
    /// Memory for guests on this host, in MiB.
    package var totalMiB = 0
    /// The free memory, in MiB.
    package var freeMiB = 0
    /// Milliseconds since the daemon last answered; nil for never.
    package var daemonAgeMilliseconds: Int64?
    /// Milliseconds since the record areas were last read; nil for never.
    package var readAgeMilliseconds: Int64?
    /// Milliseconds since this host's area was last written; nil for never.
    package var writeAgeMilliseconds: Int64?
    /// Hosts whose manager is silent.
    package var silent: [String] = []

    /// What is wrong, as text; empty when all is well.
    package var warnings: [String] = []

    package init() {}
}
