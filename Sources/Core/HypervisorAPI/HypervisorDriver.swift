package import PoolModel

/// What starts, stops and lists the guests of one host.
///
/// One thread owns a driver, the one that also reports what runs: so a report and a start are always one
/// after the other, and a report lists every start that was begun ([ACT-1]). No call waits for a guest; a
/// start may wait for the hypervisor up to a bound that its driver states. `HypervisorContract` tests every
/// driver for what it has to keep.
package protocol HypervisorDriver: AnyObject {
    /// What it is, for log and status: `process driver, guests in /var/lib/holdfast/guests`.
    var summary: String { get }
    /// The memory of this host for guests, in MiB.
    var totalMiB: Int { get }
    /// What else this host has for guests. Does not block.
    var capabilities: HostCapabilities { get }
    /// What is wrong with the hypervisor, in words; nil while it answers.
    var trouble: String? { get }

    /// What a VM with this definition needs of a host; no needs where it cannot be read.
    func needs(of definition: String) -> GuestNeeds

    /// Finds what a former run of the manager left running; called once, before anything else.
    ///
    /// Guests of an earlier boot are never adopted: what is left of them is stopped. Returns sentences for
    /// the log.
    func recoverGuests() throws(HypervisorError) -> [String]

    /// The VMs that the pool cares for, told again and again: nothing but an order may start them here.
    ///
    /// Returns sentences for the log about what the driver found and did.
    func disableAutostart(_ vms: Set<String>) -> [String]

    /// Everything that runs, is being started or stopped, or may be. Never forgets a guest that may still
    /// write.
    func guests() -> [Guest]

    /// The guests that have ended since the last call. Does not block.
    func ended() -> [GuestEnd]

    /// Starts a guest that does not run.
    ///
    /// A driver that needs time throws `preparing` at once, and is asked again with the same order until the
    /// guest runs; until then the guest is listed as starting.
    ///
    /// The driver first prepares everything up to the last step, under the control of whatever stops the
    /// guests of a host that fences itself; then it calls `permit`, which asks the daemon and gives the end
    /// of the host's lease; then, in one step, it looks at the boot clock and lets the guest go if the lease
    /// is current. So whoever fences after the permit finds the guest, and whoever fenced before it gives
    /// none.
    func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)

    /// Makes a guest that somebody else started one that runs by `order`, as if that had started it: its end
    /// is told, it can be handed over, and a fence stops it.
    ///
    /// A guest that is not there, or runs by an order already, is no error. After an error the guest runs on;
    /// a driver that cannot do it yet throws `preparing`, and is asked again.
    func adopt(_ order: GuestSpec) throws(HypervisorError)

    /// Asks a guest to stop, and stops it after `grace`. A guest that is not there is no error.
    func stop(_ name: String, grace: TimeSpan) throws(HypervisorError)

    /// Stops a guest at once, also one that comes in. A guest that is not there is no error.
    func kill(_ name: String) throws(HypervisorError)

    // Migration: the destination receives, the source hands over, the destination lets go. All three are
    // ordered by the pool's master, which counts the VM on both hosts from before the first step until
    // one of them has said that it does not run it any more.

    /// Destination, first: prepares everything for a guest that another host will hand over.
    ///
    /// Like `start` up to its last step: nothing of the guest runs, and nothing of it runs later by itself,
    /// not even when all its memory has arrived (libvirt: `VIR_MIGRATE_PAUSED`). `guests()` lists it as
    /// *incoming* at once, with its address once the source may send. It is taken back with `kill`; it ends
    /// by itself (`ended()`) when its transfer broke off.
    func prepareIncoming(_ order: GuestSpec) throws(HypervisorError)

    /// Source, second: begins to hand a running guest over to `address`, as the destination's driver gave
    /// it.
    ///
    /// Returns at once; `guests()` lists it as *leaving*. It ends in one of two ways, and a driver that
    /// cannot tell which waits until it can: the guest is gone and can never run on here (`ended()`, cause
    /// *handedOver*), or it runs on here (`failedMigrations()`).
    func migrateOut(_ name: String, to address: String) throws(HypervisorError)

    /// The handovers that have failed since the last call, as far as `ended()` has seen. Does not block.
    func failedMigrations() -> [FailedMigration]

    /// Destination, third: lets a guest go that has come in, with a permit as in `start`.
    ///
    /// Called only after the source has said on the record that it handed the guest over. Without that word
    /// the memory here may be older than the disk, and the guest is killed instead. An error other than
    /// `notPermitted` and `preparing` says that nothing of it runs or ever will.
    func resume(_ name: String, permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError)
}

/// Why the daemon does not permit a start at the moment.
package struct StartRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// The reason in words.
    package let description: String

    /// The refusal for this reason.
    package init(_ reason: String) { description = reason }
}

/// Why a driver did not do what it was asked.
package enum HypervisorError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The start was not permitted, or the lease ended before the last step: nothing was started.
    case notPermitted(String)
    /// Its start goes on; to be asked for again.
    case preparing(name: String, reason: String)
    /// The guest, or something that is left of it, still runs here: nothing was started.
    case stillRuns(name: String, detail: String)
    /// The definition cannot be used: nothing was started, and trying again does not help.
    case badDefinition(name: String, reason: String)
    /// The hypervisor or the system refused; nothing runs.
    case failed(name: String, reason: String)
    /// The driver itself cannot work.
    case unusable(String)

    /// The sentence for log and ledger.
    package var description: String {
        switch self {
        case .notPermitted(let reason): "not permitted now: \(reason)"
        case .preparing(let name, let reason): "'\(name)' is being started: \(reason)"
        case .stillRuns(let name, let detail):
            "'\(name)' still runs here (\(detail)); a second one is never started"
        case .badDefinition(let name, let reason): "the definition of '\(name)' cannot be used: \(reason)"
        case .failed(let name, let reason): "'\(name)': \(reason)"
        case .unusable(let reason): "the driver cannot work: \(reason)"
        }
    }
}
