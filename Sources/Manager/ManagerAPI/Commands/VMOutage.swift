/// An instant that is known only within bounds, in seconds since 1970.
package struct TimeRange: Codable, Hashable, Sendable {
    package var earliest: Int64
    package var latest: Int64

    /// Uses `latest` for both bounds if it is before `earliest`, as the clocks of two hosts can differ.
    package init(_ earliest: Int64, _ latest: Int64) {
        self.earliest = min(earliest, latest)
        self.latest = latest
    }
}

/// A time in which a VM was to work, and could not.
package struct VMOutage: Codable, Hashable, Sendable {
    package enum Cause: String, Codable, Sendable, CaseIterable {
        /// The VM's host stopped answering. A VM that was only cut off may have run some seconds longer.
        case hostFailed = "host-failed"
        /// The VM's emulator ended, or its host ended it.
        case crashed
        /// The VM's guest shut itself down.
        case shutDown = "shut-down"
        /// The pool stopped the VM for a maintenance or a shutdown.
        case planned
        /// An error of a disk paused the VM.
        case diskError = "disk-error"
        /// The storage of one of the VM's disks did not answer the host.
        case diskLost = "disk-lost"
        /// The VM ran behind its host's closed gate.
        case isolated
        /// A person, the hypervisor or the guest itself paused the VM.
        case paused
        /// The VM's guest agent fell silent, so its host ended it.
        case hung
    }

    /// Tells the outage from all other outages of the pool.
    package var number: UInt64
    package var vm: String
    package var cause: Cause
    /// The name of the host on which the VM ran.
    package var host: String
    package var began: TimeRange
    /// When the pool went on without the VM's host, in seconds since 1970; nil unless the host has failed.
    package var hostOffAt: Int64?
    /// The `HostFailure.number` of the failure that began or prolonged the outage, if any.
    package var failure: UInt64?
    /// The VM's emulator has ended; otherwise the guest has only waited.
    package var hasStopped = true
    /// Nil while the outage lasts.
    package var ended: TimeRange?
    /// Where the VM ran again; nil while it does not, or if somebody has stopped or released it meanwhile.
    package var nextHost: String?

    /// Outages are kept for a year, in seconds.
    package static let keptSeconds: Int64 = 366 * 86_400

    package init(number: UInt64, vm: String, cause: Cause, host: String, began: TimeRange) {
        self.number = number
        self.vm = vm
        self.cause = cause
        self.host = host
        self.began = began
    }

    /// How many of the outage's seconds lie between `since` and `now`, at least and at most.
    package func seconds(since: Int64 = .min, now: Int64) -> ClosedRange<Int64> {
        let end = ended ?? TimeRange(now, now)
        let least = max(0, end.earliest &- max(began.latest, since))
        return least...max(least, end.latest &- max(began.earliest, since))
    }
}
