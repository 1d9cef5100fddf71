package import PoolModel

/// One of the four things that another host must be able to do for a VM (decision 0330).
package enum CheckKind: String, Codable, CaseIterable, Sendable {
    /// The host sees the VM's storage, and not a copy of it.
    case disks
    /// The host's bridges reach the VM's network segments.
    case network
    /// The host can start a domain now, and has all else that the definition names.
    case start
    /// The host has enough memory, and no other VM keeps this one away.
    case capacity
}

/// The result of one check on one host.
package enum CheckResult: Codable, Hashable, Sendable {
    case passed
    case failed(HostObstacle)
    case unknown(UnknownCause)

    /// Why the check has failed; nil if it has passed or is unknown.
    package var obstacle: HostObstacle? { if case .failed(let obstacle) = self { obstacle } else { nil } }

    /// The worse of two results: a failure, or else an unknown result.
    package func and(_ other: @autoclosure () -> CheckResult) -> CheckResult {
        guard obstacle == nil else { return self }
        let other = other()
        return self == .passed || other.obstacle != nil ? other : self
    }
}

/// Why a check has neither passed nor failed.
package enum UnknownCause: Codable, Hashable, Sendable {
    /// The first result is not there yet.
    case pending
    /// The check has not ended within `CheckTimes.validity`, as on a hung mount.
    case overdue
    /// The host's manager has not reported in its present incarnation, or is silent.
    case notReporting
    /// The VM's host could not write the storage counter beside this disk.
    case noCounter(disk: String)
    /// The probe of this network segment cannot be sent from `host`; `error` is from the kernel.
    case cannotProbe(network: String, host: String, error: String)
    /// The VM's own host has lost the cable of this network, so no other host can hear it.
    case sourceCutOff(network: String, host: String)
    /// The check could not be made; `error` is from libvirt or the kernel.
    case inconclusive(error: String)
    /// A later version has reported a case that this one does not have.
    case unrecognized
}

/// The intervals and limits of the checks.
package enum CheckTimes {
    /// How often a host raises its storage counters, and reads those of the other hosts.
    package static let counterInterval = TimeSpan.seconds(30)
    /// How often a host starts the minimal test domain.
    package static let testDomainInterval = TimeSpan.seconds(50)
    /// How long a result counts; an older one is `overdue`.
    package static let validity = TimeSpan.seconds(85)
    /// How long a result stands while the check is repeated for a changed definition or a new run.
    package static let recheckLimit = TimeSpan.seconds(10)
    /// How long a manager that has just started may take for its first results.
    package static let startLimit = TimeSpan.seconds(45)
}

/// What a driver has checked so far.
///
/// A driver only states what it has seen, and when. Whatever it leaves out is unknown, and the manager
/// decides when a result is too old.
package struct DriverChecks: Hashable, Sendable {
    /// A result, and when the check that gave it began.
    package struct Dated: Hashable, Sendable {
        package var result: CheckResult
        package var at: MonotonicInstant

        package init(_ result: CheckResult, at: MonotonicInstant) {
            self.result = result
            self.at = at
        }
    }

    /// The results for one definition of one VM, apart from `testDomain` and `segments`.
    package struct VM: Hashable, Sendable {
        package var definitionHash: String
        package var disks: Dated
        package var network: Dated
        package var start: Dated

        package init(definitionHash: String, disks: Dated, network: Dated, start: Dated) {
            self.definitionHash = definitionHash
            self.disks = disks
            self.network = network
            self.start = start
        }
    }

    /// By UUID.
    package var vms: [String: VM] = [:]
    /// The last start of the minimal test domain; nil before the first has ended.
    package var testDomain: Dated?
    /// By the names in `GuestNeeds.probedSegments`.
    package var segments: [String: SegmentReach] = [:]
    /// When the last round of probes began; nil before the first.
    package var probedAt: MonotonicInstant?
    /// By `DiskHomes.File.counter`: the newest value that this host has put on stable storage.
    package var counters: [String: Int64] = [:]

    package init() {}
}

/// What one host knows about one network segment: a bridge, or a VLAN on a bridge.
package enum SegmentReach: Codable, Hashable, Sendable {
    /// The hosts that answer this host's probes, as bit masks of their rows.
    ///
    /// `full` answer a frame of this host's whole MTU, and `small` a short one. `isSettled` says that
    /// this host has probed for long enough that a missing answer means something.
    case probed(full: UInt64, small: UInt64, isSettled: Bool)
    /// The network ends at this host by design, as libvirt's NAT networks do.
    case local
    /// The operator has turned the probe off for this network.
    case off
    /// The probe cannot be sent; `error` is from the kernel.
    case unavailable(error: String)
    /// The probes have not run within `CheckTimes.validity`; the manager sets this, and not the driver.
    case overdue

    /// Whether more time would not change the result.
    package var isSettled: Bool { if case .probed(_, _, let isSettled) = self { isSettled } else { true } }

    /// Whether the host in `row` answers this host's probes.
    package func reaches(_ row: Int, withShortFrames isShort: Bool = false) -> Bool {
        guard case .probed(let full, let small, _) = self else { return false }
        return (isShort ? small | full : full) >> UInt64(row) & 1 == 1
    }
}

/// Whether another host would restart a running VM.
package enum Protection: String, Codable, CaseIterable, Sendable {
    /// An eligible host passes all four checks.
    case protected
    /// No host passes all four, but an eligible one has no failure.
    case unverified
    /// Every other host has failed a check, or is not eligible.
    case atRisk = "at-risk"
}

/// One host's checks for one VM, as `holdfast why VM` shows them.
package struct StandbyRow: Codable, Hashable, Sendable {
    package enum Outcome: String, Codable, CaseIterable, Sendable { case passed, failed, unknown }

    package struct Check: Codable, Hashable, Sendable {
        package var check: CheckKind
        package var result: Outcome
        /// Nil if the check has passed.
        package var reason: Reason?
        /// The result is from this time or later, in seconds since 1970; nil if it is derived or unknown.
        package var checkedAt: Int64?

        package init(_ check: CheckKind, _ found: CheckResult, checkedAt: Int64?) {
            self.check = check
            switch found {
            case .passed: (result, self.checkedAt) = (.passed, checkedAt)
            case .failed(let obstacle):
                (result, reason, self.checkedAt) = (.failed, obstacle.reason, checkedAt)
            case .unknown(let cause): (result, reason) = (.unknown, cause.reason)
            }
        }
    }

    package var host: String
    /// Why the host does not count, whatever its checks say; nil if it is eligible.
    package var ineligible: Reason?
    /// One for each `CheckKind`, in that order; empty if the host is not eligible.
    package var checks: [Check] = []

    package init(host: String) { self.host = host }
}
