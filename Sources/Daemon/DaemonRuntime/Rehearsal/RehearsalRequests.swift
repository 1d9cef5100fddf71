import Config
package import DaemonAPI
import DaemonRules
import Health
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout
package import Synchronization

/// What the daemon's ordinary threads share about rehearsals.
package final class RehearsalRequests: Sendable {
    package struct State: Sendable {
        package var record: RehearsalRecord?
        /// Who has asked this host to begin one, and until when the request holds.
        var request: (by: String, until: MonotonicInstant)?
        var obstacle: String?
        /// The rehearsal that the next run takes part in, if this run exits disarmed.
        var next: RehearsalRecord?
        /// This run rehearses, or is about to.
        ///
        /// It never starts the real engine.
        var isRehearsing = false
        /// The rehearsal's engine.
        ///
        /// It is kept from `DaemonSharedState.parts`, so no command can reach it.
        var parts: RunningParts?
    }

    /// Holds the record, and the own file of the rehearsal's engine.
    package let folder: String
    package let state: Mutex<State>
    private let saving = Mutex(())

    init(stateDirectory: String) {
        folder = RehearsalRecord.folder(in: stateDirectory)
        state = Mutex(State(record: RehearsalRecord.read(in: folder)))
    }

    package var record: RehearsalRecord? { state.withLock { $0.record } }
    var parts: RunningParts? { state.withLock { $0.parts } }
    var isRehearsing: Bool { state.withLock { $0.isRehearsing } }

    /// Writes the record to its file.
    package func save() throws { try saving.withLock { _ in try record?.write(in: folder) } }

    /// Ends this host's rehearsal, or its request for one; false if none was on.
    @discardableResult
    package func end(_ reason: String) -> Bool {
        state.withLock { state in
            state.request = nil
            state.next = nil
            guard state.record?.isOn == true else { return false }
            state.record?.endReason = reason
            return true
        }
    }

    /// Makes the next run rehearse, if one is planned.
    ///
    /// Call it only when the daemon exits disarmed.
    func commit() throws {
        guard let next = state.withLock({ $0.next }) else { return }
        try? SmallFile.remove(IncarnationFile(directory: folder).path)
        state.withLock { $0.record = next }
        try save()
    }
}

// While a host rehearses, its reports say what is true of the pool: it is disabled and nobody is dead.
extension RehearsalRequests {
    package static let warning = WarningReport(
        .rehearsal,
        message: "the pool rehearses: no host is armed and no VM is restarted; see 'holdfast pool rehearsal'"
    )

    /// The refusal of a command that needs the real engine.
    static let refusal = AdminFailure(
        .wrongPhase,
        "the pool rehearses, so high availability is off and nothing was changed; 'holdfast pool ha-enable' goes"
            + " live, and 'holdfast pool rehearsal --end' only ends the rehearsal"
    )

    /// The report for the manager; nil unless the rehearsal's engine runs.
    ///
    /// Nothing in it comes from that engine. A manager would kill its guests for a higher incarnation number.
    func liveset(now: MonotonicInstant) -> LivesetReport? {
        guard let parts, let report = record?.liveset else { return nil }
        let status = Glance(parts)
        return report.whileRehearsing(
            isStorageLive: status.isStorageLive,
            hasNumber: status.hasNumber,
            now: now
        )
    }

    /// `status` with only what a rehearsal's engine hears and reads, and none of what it decides.
    func masked(_ status: StatusReport) -> StatusReport {
        guard let real = liveset(now: BootClock().now()) else { return status }
        var report = status
        let tallies = record?.tallies ?? [:]
        report.fencing = FencingReport()
        report.fencing.path = status.fencing.path
        report.phase = real.phase
        report.poolState = real.poolState
        report.epoch = real.epoch
        report.incarnation = real.incarnation
        report.lease = LeaseReport()
        report.joinObstacle = nil
        report.master = real.master.map { real.hosts[$0] }
        report.isActingMaster = false
        report.hold = false
        report.members = real.members.map { real.hosts[$0] }
        report.liveset = real.liveset.map { real.hosts[$0] }
        report.hosts = report.hosts.map { seen in
            var host = HostReport()
            host.name = seen.name
            host.index = seen.index
            host.isOwn = seen.isOwn
            host.standing = real.members.contains(seen.index) ? .member : .absent
            host.isInLiveset = real.liveset.contains(seen.index)
            host.phase = .disabled
            host.epoch = real.epoch
            host.heartbeatAgeMilliseconds = seen.heartbeatAgeMilliseconds
            host.isHeard = seen.isHeard
            host.slotAgeMilliseconds = seen.slotAgeMilliseconds
            host.isStorageLive = seen.isStorageLive
            host.netOK = seen.netOK
            host.hears = seen.hears
            host.slotVerdict = seen.slotVerdict
            host.incarnation.number = real.memberNumbers[seen.index] ?? 0
            host.hasGuests = tallies[seen.name]?.hasGuests ?? false
            return host
        }
        return report
    }

    /// `generation` is that of the pool's statefile; nil before its header was read.
    func report(_ timing: TimingSettings, generation: String?) -> RehearsalReport {
        var report = RehearsalReport()
        report.obstacle = state.withLock { $0.obstacle }
        report.timing = TimingReport(timing.derived, choice: timing.words, largestD: nil)
        guard let record, generation ?? record.generation == record.generation else { return report }
        report.state = record.isOn ? .beginning : .ended
        if record.isOn, let parts, let members = Glance(parts).members {
            report.state = .running
            report.members = members.map { record.liveset.hosts[$0.row] }
        }
        report.beganWallSeconds = record.beganWallSeconds
        report.endReason = record.endReason
        report.hosts = record.liveset.hosts.filter { !$0.isEmpty }
        report.tallies = record.tallies
        report.decisions = record.decisions
        return report
    }
}

/// The little that reports need of an engine's status, which is too large to keep on the socket's stack.
private struct Glance {
    var isStorageLive = false
    var hasNumber = false
    /// Nil unless this host is a member of an active view.
    var members: HostSet?

    init(_ parts: RunningParts) {
        guard let status = parts.engine.status.read() else { return }
        isStorageLive = status.isStorageLive
        hasNumber = status.incarnation.number != .none
        if status.phase == .member, status.view.state == .active { members = status.view.members }
    }
}
