package import DaemonAPI
package import PoolModel

/// The local daemon's picture of the pool, which is the only source for which hosts are alive.
///
/// It is safe to use when stale. A death certificate stays true forever, and the daemon of the starting host
/// checks the epoch of a start order again ([ACT-1]).
package struct LivesetSnapshot: Hashable, Sendable {
    /// The names of the hosts, by row; a vacant row has an empty name.
    package var hosts: [String]
    /// The row of this host.
    package var own: Int
    /// The kernel boot of this host.
    package var boot: String
    /// The incarnation number that this daemon run works under, admitted or not.
    package var ownNumber: UInt32
    /// This host adopted a view that includes it, and has not left since.
    package var isMember: Bool
    /// What this host is doing.
    package var phase: PhaseWord
    /// What the pool as a whole does.
    package var poolState: PoolStateWord
    /// The adopted view.
    package var epoch: UInt64
    /// The members of the adopted view: the admitted incarnation number, by row.
    package var members: [Int: UInt32]
    /// Members and removed hosts that are not certified dead ([SAFE-1]).
    package var liveset: Set<Int>
    /// The hosts that are outside the liveset and still send heartbeats.
    var heardOutside: [Int] = []
    /// Members whose slot changes: the only targets for restarts ([FAULT-4]).
    package var storageLive: Set<Int>
    /// The master of the adopted view.
    package var master: Int?
    /// The incarnation number of that master.
    package var masterNumber: UInt32
    /// This host acts as master ([VIEW-6]).
    package var isActingMaster: Bool
    /// The newest death certificate that this host issued for each host.
    package var certificates: [CertificateReport]
    /// This host is stopping itself: no guest may keep running.
    package var isFencing: Bool
    /// The statefile's generation UUID; empty if the daemon does not report it.
    package var generation = ""
    package var statefile = ""
    /// How often `pool recover` has given the pool a new statefile.
    package var recoveries = 0
    /// The last recovery was made without any host that was still in the pool.
    package var recoveryMayLackChanges = false
    /// A fence has ended this host's former boot.
    package var wasFenced = false
    /// As in `LivesetReport`.
    package var failedNumber: UInt32?
    package var cutOff: CutOff?
    /// No host waits for its certificate, and a new manager could open the statefile at once.
    package var mayRestart = true
    /// Peers that reach the statefile keep this host alive without it.
    package var isVouched = false
    /// When the daemon saw each step of the newest loss of each host; only the history uses it.
    package var losses: [LossReport] = []
    /// The incarnations that a view removed as failed, and that are not certified dead yet.
    package var failed: [FailedIncarnation] = []
    /// By row: the managers' beats from the slots; the loop removes them, so that they count as no change.
    package var beats: [ManagerBeat?] = []
    /// As in `LivesetReport`; the loop removes it like `beats`.
    var isApart = false

    /// The snapshot of a host that knows of nobody yet.
    package init(hosts: [String], own: Int, boot: String) {
        self.hosts = hosts
        self.own = own
        self.boot = boot
        ownNumber = 0
        isMember = false
        phase = .joining
        poolState = .enabling
        epoch = 0
        members = [:]
        liveset = []
        storageLive = []
        master = nil
        masterNumber = 0
        isActingMaster = false
        certificates = []
        isFencing = false
    }

    /// The name of a host; its row where the table has no such row.
    package func name(_ row: Int) -> String { hasHost(row) ? hosts[row] : "host #\(row)" }

    /// Whether a host of the pool has this row.
    package func hasHost(_ row: Int) -> Bool { hosts.indices.contains(row) && !hosts[row].isEmpty }

    /// The rows that hosts of the pool have.
    package var rows: [Int] { hosts.indices.filter(hasHost) }

    /// Whether a host is a member that has the statefile.
    ///
    /// Only then is silence its manager's fault.
    func canReport(_ row: Int) -> Bool { members[row] != nil && storageLive.contains(row) }

    /// The certificate for an incarnation of `host`, if this host issued one for it or a later one.
    func certificate(for host: Int, number: UInt32) -> CertificateReport? {
        certificates.first { $0.index == host && $0.number >= number }
    }
}

extension LivesetSnapshot {
    /// The snapshot that the daemon's reply describes.
    package init(_ report: LivesetReport) {
        self.init(hosts: report.hosts, own: report.own, boot: report.incarnation.boot)
        ownNumber = report.incarnation.number
        isMember =
            (report.phase == .member || report.phase == .leaving) && report.members.contains(report.own)
        phase = report.phase
        poolState = report.awaitsEnabling ? .disabled : report.poolState
        epoch = report.epoch
        members = report.memberNumbers
        liveset = Set(report.liveset)
        heardOutside = report.heardOutside ?? []
        storageLive = Set(report.storageLive)
        master = report.master
        masterNumber = report.masterIncarnation ?? 0
        isActingMaster = report.isActingMaster
        isFencing = report.isFencing
        isVouched = report.isVouched
        isApart = report.isApart == true
        mayRestart = !report.isPortalDown && report.liveset.count == report.members.count
        generation = report.generation
        statefile = report.statefilePath
        certificates = report.certificates
        losses = report.losses ?? []
        beats = report.beats ?? []
        failed = report.failed ?? []
        recoveries = report.recoveries ?? 0
        recoveryMayLackChanges = report.recoveryMayLackChanges == true
        wasFenced = report.wasFenced
        failedNumber = report.failedNumber
        cutOff = report.cutOff
    }
}
