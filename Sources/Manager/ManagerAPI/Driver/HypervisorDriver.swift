package import PoolModel

/// Starts, stops and lists the guests of one host.
///
/// One thread owns the driver and also reports what runs. Reports and starts therefore never overlap, and a
/// report lists every start that has begun ([ACT-1]). No call waits for a guest. A start may wait for the
/// hypervisor, up to a limit that the driver states. `HypervisorContract` tests these rules for every driver.
///
/// Calls name a guest by its UUID if it has one.
package protocol HypervisorDriver: AnyObject {
    /// A description for log and status: `process driver, guests in /var/lib/holdfast/guests`.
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
    /// Checks a definition from an operator, and returns the text for the pool record.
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
    func stop(_ name: String, grace: TimeSpan) throws(HypervisorError)

    /// Stops a guest at once, even an incoming one.
    ///
    /// An absent guest is not an error.
    func kill(_ name: String) throws(HypervisorError)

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
    func migrateOut(_ name: String, to address: String) throws(HypervisorError)

    /// The migrations that have failed since the last call, as far as `ended()` has seen. Does not block.
    func failedMigrations() -> [FailedMigration]

    /// Step 3, on the destination: resumes an incoming guest, with a permit as in `start`.
    ///
    /// It is called only after the source has confirmed the migration in its record area. Without that
    /// confirmation the memory here may be older than the disk, so the guest is killed instead. Any error
    /// except `notPermitted` and `preparing` means that this guest does not run and never will.
    func resume(_ name: String, permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError)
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
    /// A start could destroy the guest's data, so it needs the operator's word; nothing runs.
    case held(name: String, Hold)

    /// The message for log and ledger.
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
