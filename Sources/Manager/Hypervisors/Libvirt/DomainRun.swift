import LinuxPlatform
import ManagerAPI
import PoolModel
import Synchronization

/// One domain of this host, from the order to start it until nothing of it is left.
final class DomainRun {
    enum Step: Equatable {
        /// libvirt was asked to create the domain paused.
        case creating
        /// The domain exists, is paused, and was never resumed.
        case parked
        /// libvirt was asked to resume the domain and has not confirmed that.
        case released
        /// The domain runs, or did when libvirt last answered.
        case running
        /// The domain is expected, arriving or has arrived from another host, and is paused.
        case incoming
        /// The domain is being sent to another host and runs here until libvirt says that it is gone.
        case migratingOut
        /// The domain's start failed, and its remains are being removed.
        case failing(HypervisorError)
        /// The domain was never resumed, and is not wanted any more.
        case leaving
    }
    var record: DomainRecord
    var step: Step
    /// Domain lists requested before this instant are out of date for this domain.
    var changedAt: MonotonicInstant
    /// The newest list after which the domain's emulator was seen alive.
    var livedAtList: MonotonicInstant?
    var wasStopped = false
    var killAt: MonotonicInstant?
    /// When libvirt was last asked to shut the domain down or to end it.
    var pressedAt = MonotonicInstant.distantPast
    /// A libvirt call for the domain is in flight.
    var isAwaited = false
    /// libvirt has confirmed that it created the domain for this driver.
    var isMade = false
    /// The start has certainly failed, so a domain with this UUID is one that somebody else has started.
    var hasCreatedNothing = false
    /// The domain was found without a start order, and has no file.
    private(set) var isUnmanaged: Bool

    init(_ record: DomainRecord, _ step: Step, now: MonotonicInstant, isUnmanaged: Bool = false) {
        self.record = record
        self.step = step
        self.isUnmanaged = isUnmanaged
        changedAt = now
        progress = StartProgress(now: record.startedAt)
    }

    /// A domain that somebody else started.
    convenience init(unmanaged domain: LibvirtDomain, process: ProcessIdentity?, now: MonotonicInstant) {
        let record = DomainRecord(
            name: domain.name,
            uuid: domain.uuid,
            boot: "",
            orderID: "",
            incarnation: .none,
            memoryMiB: domain.memoryMiB,
            startedAt: now,
            phase: .running,
            process: process
        )
        self.init(record, .running, now: now, isUnmanaged: true)
        recordPause(of: domain)
    }

    /// Notes the pause; an unmanaged emulator may only be starting or ending, so it runs only if libvirt says
    /// so.
    func recordPause(of domain: LibvirtDomain?) {
        if let domain, domain.state != .paused || domain.pause != nil { wasSeenRunning = true }
        isPaused = isUnmanaged ? domain?.state != .running : domain?.state == .paused
        pause = domain?.pause
        migration = domain?.migration
    }

    /// The domain runs by `order` from now on, as if that had started it.
    func adopt(_ order: GuestSpec, boot: String) {
        record.orderID = order.orderID
        record.incarnation = order.incarnation
        record.boot = boot
        isUnmanaged = false
    }

    /// Since when nothing of the domain is left, and libvirt has not said how it ended.
    var goneSince: MonotonicInstant?
    /// Begins when the domain's last thread is gone.
    var proof: WriteProof?
    /// The domain has ended, and since then its writes are not proved to be over.
    var lateWrites: (risk: LateWriteRisk, since: MonotonicInstant)?
    /// The wait for late writes has lasted long enough to be reported.
    var showsLateWrites = false
    /// When the domain's emulator was last checked for threads that outlive it.
    var lookedAt = MonotonicInstant.distantPast
    var isPaused = false
    var pause: Guest.Pause?
    private var migration: Guest.Migration?
    var migrationByHand: Guest.Migration? {
        step == .running && !isStranded && record.sentAt == nil ? migration : nil
    }
    /// When a disk error last had the domain paused.
    var diskErrorAt = MonotonicInstant.distantPast
    var hadDiskErrors = false
    var hasFailedIO = false
    /// This run of the manager made the domain and has never asked libvirt to resume it.
    var isNeverResumed = false
    /// A list has shown the guest running, or paused by something that it ran before.
    var wasSeenRunning = false
    let race = CreationRace()
    var progress: StartProgress
    /// Since when the domain's start is being broken off by force, and the libvirtd that has it.
    var stuck: (since: MonotonicInstant, daemon: ProcessIdentity?)?
    /// No process is left that could continue the domain's start.
    var isCutOff = false
    /// Until when the domain's disks are known not to have changed; nil before the first list that has it.
    var watchedAt: MonotonicInstant?
    /// The first list without the domain came long after `watchedAt`.
    var hasEndedUnwatched: Bool?
    var guestAgent = GuestAgentState()
    /// All of the domain was sent to another host.
    var hasMigratedOut = false
    /// Why the domain's migration failed; kept until a list shows whether it is still here.
    var migrationFailure: String?
    /// An interrupted migration left the domain paused.
    var isStranded = false
    /// The address of the libvirtd to which the domain migrates; nil if this run of the manager does not know
    /// it.
    var destination: String?
    /// Since when the domain's migration should have ended, and when its sockets were last closed for that.
    var abortedAt: MonotonicInstant?
    var cutAt = MonotonicInstant.distantPast
    /// Where another host has to send the domain.
    var address: String?
    /// Why no other host can take the domain over.
    var migrationBlocker: MigrationObstacle?
    /// Why libvirt would refuse to migrate the domain now, although another host could restart it.
    var migrationObstacle: MigrationObstacle?
    /// The needs of the newest state in which the domain was seen running.
    var liveNeeds: GuestNeeds?
    /// The domain's definition has been read into this run at least once.
    var isDescribed = false

    var state: Guest.State {
        if wasStopped || showsLateWrites { return .stopping }
        return switch step {
        case .creating, .parked, .released, .failing, .leaving: .starting
        case .running: isPaused ? .paused : .running
        case .incoming: .incoming
        case .migratingOut: .leaving
        }
    }

    /// The domain must be destroyed at once.
    var isCondemned: Bool {
        switch step {
        case .failing, .leaving: true
        case .creating, .parked, .released, .running, .incoming, .migratingOut: false
        }
    }

    var guest: Guest {
        var guest = Guest(
            name: record.name,
            state: state,
            memoryMiB: record.memoryMiB,
            orderID: isUnmanaged ? nil : record.orderID,
            incarnation: record.incarnation,
            detail: record.process.map { "pid \($0.pid)" } ?? "domain \(record.uuid)"
        )
        guest.address = address
        guest.isWatched = step == .creating
        guest.migrationBlocker = migrationBlocker
        guest.liveNeeds = liveNeeds
        guest.uuid = record.uuid.isEmpty ? nil : record.uuid
        if step == .running, !isStranded {
            guest.pause = pause
            guest.hadDiskErrors = hadDiskErrors
            guest.hasFailedIO = hasFailedIO
        }
        guest.lateWrites = showsLateWrites ? lateWrites?.risk : nil
        guest.routes = record.routes
        guest.migration = migrationByHand
        return guest
    }
}

/// Settles the race between creating a domain and giving its start up: only the first to ask succeeds.
final class CreationRace: Sendable {
    private let isOpen = Mutex<Bool?>(nil)

    func pass() -> Bool { settle(true) }
    func close() -> Bool { settle(false) }

    private func settle(_ request: Bool) -> Bool {
        isOpen.withLock { isOpen in
            isOpen = isOpen ?? request
            return isOpen == request
        }
    }
}
