package import PoolModel

/// The hypervisor of one host: libvirt, or the simulator's model of it.
///
/// One thread owns the driver and also reports what runs. Reports and starts therefore never overlap, and a
/// report lists every start that has begun ([ACT-1]). No call waits for a guest. A start may wait for the
/// hypervisor, up to a limit that the driver states. `HypervisorContract` tests these rules.
///
/// Calls name a guest by its UUID, unless `guests()` lists it without one.
package protocol HypervisorDriver: AnyObject {
    /// A description for log and status.
    var summary: String { get }
    /// The memory of this host for guests, in MiB.
    var totalMiB: Int { get }
    /// What this host offers to guests besides memory.
    ///
    /// Does not block.
    var capabilities: HostCapabilities { get }
    /// What is wrong with the hypervisor, as text; nil while it answers.
    var error: String? { get }

    /// What a VM with this definition needs from a host; empty if the definition cannot be read.
    func needs(of definition: String) -> GuestNeeds
    /// Checks a definition from a backup, and returns the text for the pool record.
    ///
    /// Does not block.
    func accept(_ definition: String, named name: String) throws(HypervisorError) -> String

    /// Finds the guests that an earlier run of the manager left running.
    ///
    /// Call it once, before anything else. Guests of an earlier boot are never adopted; their remains are
    /// stopped. Returns log messages.
    func findGuests() throws(HypervisorError) -> [String]

    /// Lists the guests that run, are starting or stopping, or may be running.
    ///
    /// It never omits a guest that may still write.
    func guests() -> [Guest]

    /// The guests that have ended since the last call. Does not block.
    func ended() -> [GuestEnd]

    /// Starts a guest that does not run.
    ///
    /// A driver that needs time throws `preparing` at once. The caller repeats the call with the same order
    /// until the guest runs. Until then the guest is listed as starting.
    ///
    /// First, the driver prepares everything except the last step, in a place where a self-fence can stop it.
    /// Second, it calls `permit`, which asks the daemon and returns the end of the host's lease. Third, in
    /// one step, it reads the boot clock and resumes the guest if the lease is valid. A fence after the
    /// permit therefore finds the guest, and a fence before it prevents the permit.
    func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)

    /// Adopts an unmanaged guest, as if `order` had started it.
    ///
    /// Afterwards its end is reported, it can migrate, and a fence stops it.
    ///
    /// It is not an error if the guest already has an order. After an error the guest keeps
    /// running. A driver that is not ready throws `preparing`, and the caller retries.
    func adopt(_ order: GuestSpec) throws(HypervisorError)

    /// Asks a guest to shut down, and kills it after `grace`.
    ///
    /// An absent guest is not an error.
    func stop(_ uuid: String, grace: TimeSpan) throws(HypervisorError)

    /// Removes a guest that was created paused and has not been resumed; does nothing to any other guest.
    ///
    /// The guest has never run, so no end is reported.
    func withdrawStart(_ uuid: String)

    /// Stops a guest at once, even an incoming one.
    ///
    /// An absent guest is not an error.
    func kill(_ uuid: String) throws(HypervisorError)

    // Migration has three steps: the destination prepares, the source sends, the destination resumes. The
    // master orders each step. It counts the VM on both hosts from before the first step until one host
    // reports that it no longer has the VM.

    /// Step 1, on the destination: prepares for an incoming guest.
    ///
    /// This is `start` without its last step. The guest never runs by itself, even after all its memory has
    /// arrived (libvirt: `VIR_MIGRATE_PAUSED`). `guests()` lists it as *incoming* at once, and adds its
    /// address when the source may send. `kill` cancels it. If the transfer breaks, it ends by itself
    /// (`ended()`).
    func prepareIncoming(_ order: GuestSpec) throws(HypervisorError)

    /// Step 2, on the source: begins to migrate a running guest to the destination driver's `address`.
    ///
    /// Returns at once, and `guests()` lists the guest as *leaving*. There are two outcomes. Either the guest
    /// is gone and can never resume here (`ended()`, cause `migratedOut`), or it keeps running here
    /// (`failedMigrations()`). The driver reports nothing until it knows the outcome.
    func migrateOut(_ uuid: String, to address: String) throws(HypervisorError)

    /// The migrations that have failed since the last call, as far as `ended()` has seen. Does not block.
    func failedMigrations() -> [FailedMigration]

    /// Step 3, on the destination: resumes an incoming guest, with a permit as in `start`.
    ///
    /// It is called only after the source has confirmed the migration in its record area. Without that
    /// confirmation the memory here may be older than the disk, so the guest is killed instead. Any error
    /// except `notPermitted` and `preparing` means that this guest does not run and never will.
    func resume(_ uuid: String, permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError)

    // MARK: Stored definitions, which operators edit and start

    // No call waits for the hypervisor; the caller repeats each until `domains` shows the effect.

    /// Every VM that the hypervisor runs or has defined, by UUID; nil while it does not answer.
    var domains: [String: KnownDomain]? { get }

    /// While this number and `guests()` are unchanged, so are `domains` and each `definition`; nil if
    /// unknown.
    var revision: Int64? { get }

    /// Whether `domains` and `guests()` show all that existed at `instant`. If not, the driver asks again.
    func hasListed(since instant: MonotonicInstant) -> Bool

    /// The definition for the pool record, always with its text; nil while this host does not know it.
    func definition(_ query: DefinitionQuery) -> LiveDefinition?

    /// Saves a copy of what the hypervisor has stored of a VM, and then replaces it.
    ///
    /// A guest keeps running. The call throws `preparing` until `domains` shows the result. `token` tells one
    /// such request from the next. `onlyHistory` just adds the snapshots and checkpoints that the hypervisor
    /// lacks.
    func define(_ vm: TrackedVM, token: String, onlyHistory: Bool) throws(HypervisorError)

    /// Whether the last emulator of a domain, which is gone, has or may have migrated away.
    ///
    /// The emulator ran at or after `since`, in seconds since 1970. A reboot since then explains its end
    /// unless a migration is on record.
    func mayHaveLeft(_ uuid: String, named name: String, since: Int64, isThisBoot: Bool) -> Bool

    /// Saves a definition that no hypervisor has, for the operator; false if that has failed.
    func save(_ vm: TrackedVM) -> Bool

    /// Saves and removes the definition of a VM that does not run here. Its disks and firmware state stay.
    func undefine(_ uuid: String)

    /// Sets whether the hypervisor starts the VM when the host boots.
    func setAutostart(_ uuid: String, _ isOn: Bool)

    /// Starts a defined VM as an operator would, so that the hook decides; false if it must be asked again.
    func startByHand(_ uuid: String) -> Bool

    /// Forgets the start order of a guest, which keeps running.
    func disown(_ uuid: String)

    /// Names the VMs and disks that the hook must refuse if no manager answers, also after a boot.
    func guardStarts(of uuids: Set<String>, disks: GuardedDisks)

    /// What has happened since the last call.
    func consumeNews() -> [StoreNews]

    /// Watches the hypervisors of other hosts at these addresses, and no others.
    ///
    /// The hypervisors in `polling` are also asked for changes that send no event.
    func watchPeers(_ addresses: Set<String>, polling: Set<String>)

    /// The definition that a guest of a watched host needs at its next start.
    ///
    /// It is nil unless this host has seen the guest after `guest.reportedAt`.
    func liveDefinition(of guest: PeerGuest, recorded: String) -> LiveDefinition?

    // MARK: Checks, and guests that others start and change

    /// Why the hypervisor or this host's files rule out an operator's definition; nil if they do not.
    ///
    /// It may wait, for at most 2 s in 10 s.
    func obstacle(to definition: String) -> String?

    /// Names the pool's VMs.
    ///
    /// The driver checks in the background whether this host could start each one.
    func track(_ vms: [TrackedVM], disks: PoolDisks)
    /// Names, by UUID, what other hosts report as `Inspection.processors`.
    func track(processors: [String: String])
    /// The results so far of the checks that `track` has begun.
    var inspection: Inspection { get }

    /// The standby checks of the tracked VMs, with the times of their results. Does not block.
    var checks: DriverChecks { get }

    /// Names, by `DiskHomes.File.counter`, the highest value that any host has reported as written.
    func track(counters: [String: Int64])
    /// Names the network segments on which this host exchanges probes with the others.
    func track(segments: SegmentPlan)

    /// Where this host has the tracked VMs' volumes, by their names in `GuestNeeds.storages`.
    var volumes: [String: VolumePlace] { get }
    /// Whether every tracked VM has been checked.
    var hasInspectedAll: Bool { get }
    /// Checks the disks of any domain that is about to start here, by their identities.
    ///
    /// It asks about no domain, because the hypervisor is waiting for the hook. `request` names the start.
    func checkDisks(of definition: String, request: String, isIncoming: Bool) -> DiskVerdict
    /// Asks the hypervisor at `address` whether it is migrating the VM away. `request` names the arrival.
    func checkSource(of uuid: String, at address: String, request: String) -> SourceVerdict
    /// Resumes a guest that a disk error paused or that went to sleep, with a permit as in `start`.
    func unpause(_ uuid: String, permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError)
    /// Aborts an outgoing migration.
    ///
    /// A migration that the pool has ordered is then reported as failed, unless it completes first. The
    /// caller repeats the call until the migration is over. `address` is the address of the destination's
    /// hypervisor.
    func cancelMigration(_ uuid: String, to address: String?)
    /// Asks the guest's agent, and returns when it last answered or was busy; nil if it has never answered.
    func askGuestAgent(_ uuid: String) -> MonotonicInstant?

    // MARK: Moving disks

    /// Works on the stage of each of these moves, gives up all other stages, and says how far it has come.
    ///
    /// Does not block. A stage begins only after the work on the one before has stopped. `host` is this
    /// host's name.
    func advance(_ moves: [DiskMove], on host: String) -> [DiskMoveStep]

    // MARK: Test failovers

    // A test failover proves a start with a *test VM*: a paused copy without data. There is one at a time.

    /// A tracked VM that can be tried now, and has an untried change that is at least `delay` old.
    ///
    /// A failed test failover is due again after `delay`, and then after twice as long each time.
    func dueTestFailover(after delay: TimeSpan) -> String?
    /// Why this host does not try the VM now; nil if it can.
    func refusal(ofTestFailover uuid: String) -> TestFailoverOutcome?
    /// Begins a test failover; its result is reported at once if `isAwaited`, and otherwise in a later batch.
    func beginTestFailover(of uuid: String, isAwaited: Bool)
    /// Whether a test VM may exist.
    var isTrying: Bool { get }
    /// Kills the test VM, so that the test failover ends without a result.
    func abortTestFailover()
    /// How the last test failover has ended, once `isTrying` is false.
    var lastTestFailover: TestFailoverOutcome { get }
}

/// Why the daemon does not permit a start at the moment.
package struct StartRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ reason: String) { description = reason }
}

/// Why a driver did not do what it was asked.
package enum HypervisorError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The start was not permitted, or the lease ended before the last step: nothing was started.
    case notPermitted(String)
    /// The start is in progress; repeat the call.
    case preparing(name: String, reason: String)
    /// The guest or a remnant of it still runs here: nothing was started.
    case stillRuns(name: String, detail: String)
    /// The definition cannot be used: nothing was started, and trying again does not help.
    case badDefinition(name: String, reason: String)
    /// The hypervisor or the system refused; nothing runs.
    case failed(name: String, reason: String)
    /// The driver itself cannot work.
    case unusable(String)
    /// Another process, possibly on a dead host, has locked a disk; nothing runs.
    case locked(name: String, reason: String)
    /// A start could destroy the guest's data, so it needs the operator's confirmation; nothing runs.
    case held(name: String, Hold)

    /// The message for log and history.
    package var description: String {
        switch self {
        case .notPermitted(let reason): "not permitted now: \(reason)"
        case .preparing(let name, let reason): "'\(name)' is being started: \(reason)"
        case .stillRuns(let name, let detail):
            "'\(name)' still runs here (\(detail)); a second one is never started"
        case .badDefinition(let name, let reason): "the definition of '\(name)' cannot be used: \(reason)"
        case .held(let name, let hold):
            HypervisorError.failed(name: name, reason: hold.description).description
        case .failed(let name, let reason), .locked(let name, let reason):
            "'\(name)': \(reason)"
        case .unusable(let reason): "the driver cannot work: \(reason)"
        }
    }
}
