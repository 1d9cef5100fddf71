/// One VM, for lists.
package struct VMReport: Codable, Sendable, Equatable {
    /// Its name.
    package var name = ""
    /// `running`, `starting`, `stopping`, `off`, `waiting` (ought to run and may be started), `unknown` (its
    /// host may be running it and cannot be asked).
    package var state = "off"
    /// The host that runs it, or may be running it.
    package var host: String?
    /// `restart`, `best-effort` or the empty word.
    package var haRestartPriority = ""
    /// Groups of the restart.
    package var order = 0
    /// How long the next order waits after it runs, in seconds.
    package var startDelaySeconds = 0
    /// The memory it takes, in MiB.
    package var memoryMiB = 0
    /// The host that it is put on wherever there is a choice; nil for none.
    package var affinity: String?
    /// It ought to run.
    package var isWantedOn = false
    /// The order that it runs by: `e7-12`.
    package var orderID: String?
    /// What the hypervisor calls it: `pid 4711`.
    package var detail: String?
    /// Failed starts and quick ends in a row.
    package var failures = 0
    /// Why it is where it is, or why it does not run.
    package var note = ""

    /// Nothing known.
    package init() {}
}

/// Every VM of the pool.
package struct VMListReport: Codable, Sendable, Equatable {
    /// The VMs, by name.
    package var vms: [VMReport] = []
    /// The record that this was taken from.
    package var record = RecordVersion.zero
    /// The host that acts as master, as far as this host knows.
    package var master: String?
    /// What keeps the list from being fresh, or VMs from being started; empty when all is well.
    package var warnings: [String] = []
    /// How long a guest that is asked to stop may take, in seconds; nil where the record is not known.
    package var stopGraceSeconds: Int?

    /// Nothing known.
    package init() {}
}

/// Why a VM is where it is, or why it does not run.
package struct VMWhyReport: Codable, Sendable, Equatable {
    /// The VM.
    package var vm = VMReport()
    /// The story in sentences, most important first.
    package var sentences: [String] = []
    /// The proofs behind its last start, or behind the release of its last host.
    package var proofs: [CertificateReport] = []
    /// Each host with why it has or has not the VM.
    package var hosts: [String: String] = [:]
    /// The ledger's lines about it, oldest first.
    package var ledger: [LedgerEntry] = []

    /// Nothing known.
    package init() {}
}

/// The VMs' part of a host's story.
package struct HostWhyReport: Codable, Sendable, Equatable {
    /// The host.
    package var host = ""
    /// What it runs or may be running, as the record says.
    package var vms: [VMReport] = []
    /// What its manager said last, in sentences.
    package var sentences: [String] = []
    /// The ledger's lines about it, oldest first.
    package var ledger: [LedgerEntry] = []

    /// Nothing known.
    package init() {}
}

/// Lines of the restart ledger.
package struct LedgerReport: Codable, Sendable, Equatable {
    /// The lines, oldest first.
    package var entries: [LedgerEntry] = []
    /// The hosts' names by row.
    package var hosts: [String] = []
    /// How many lines were ever written.
    package var count: UInt64 = 0

    /// Nothing known.
    package init() {}
}

/// How this host's manager is.
package struct ManagerStatusReport: Codable, Sendable, Equatable {
    /// This host.
    package var host = ""
    /// What it does as master: `none`, `surveying`, `taking-over`, `acting`.
    package var role = "none"
    /// The newest record that it knows.
    package var record = RecordVersion.zero
    /// The newest record that it acts on.
    package var seen = RecordVersion.zero
    /// The epoch that it has shown.
    package var epoch: UInt64 = 0
    /// What runs here.
    package var running: [RunningGuest] = []
    /// Why orders wait here, by VM.
    package var waiting: [String: String] = [:]
    /// Memory for guests on this host, and what is left, in MiB.
    package var totalMiB = 0
    /// What no guest takes, in MiB.
    package var freeMiB = 0
    /// Milliseconds since the daemon answered last; nil for never.
    package var daemonAgeMilliseconds: Int64?
    /// Milliseconds since the record areas were read last; nil for never.
    package var readAgeMilliseconds: Int64?
    /// Milliseconds since the own area was written last; nil for never.
    package var writeAgeMilliseconds: Int64?
    /// Hosts whose manager is silent.
    package var silent: [String] = []
    /// What is wrong, in sentences; empty when all is well.
    package var warnings: [String] = []

    /// Nothing known.
    package init() {}
}
