package import ManagerAPI

/// One host's standby checks for all VMs of the pool (decision 0330).
///
/// The host's `StandbyReporter` writes it, and `HostFitness` reads it on every host. It lists only the VMs
/// that have not passed, so that its size does not grow with a healthy pool. A VM that is not listed has
/// passed only if `coversThrough` includes it.
package struct StandbyReport: Codable, Hashable, Sendable {
    /// The results for one definition of a VM.
    package struct Results: Hashable, Sendable {
        var definitionHash: String
        var disks: CheckResult
        var network: CheckResult
        var start: CheckResult

        init(_ definitionHash: String, all result: CheckResult) {
            self.definitionHash = definitionHash
            (disks, network, start) = (result, result, result)
        }

        var hasPassed: Bool { disks == .passed && network == .passed && start == .passed }

        var isPending: Bool { [disks, network, start].contains(.unknown(.pending)) }
    }

    /// The newest `desired.since` among the VMs that the report is about; nil if it is about none.
    package var coversThrough: RecordVersion?
    /// By UUID.
    package var exceptions: [String: Results] = [:]
    package var testDomain = CheckResult.unknown(.pending)
    /// As in `DriverChecks`.
    package var segments: [String: SegmentReach] = [:]
    /// The host has booted less than `CheckTimes.startLimit` ago.
    package var hasJustBooted = false
    /// Some check has no result yet.
    package var isPending = true

    package init() {}

    func results(of vm: VMEntry) -> Results {
        if let listed = exceptions[vm.uuid] {
            return listed.definitionHash == vm.definitionHash
                ? listed : Results(vm.definitionHash, all: .unknown(.pending))
        }
        let isCovered = coversThrough.map { $0 >= vm.desired.since } == true
        return Results(vm.definitionHash, all: isCovered ? .passed : .unknown(.pending))
    }
}

extension StandbyReport.Results: Codable {
    /// A result that only a later version knows counts as unknown.
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        func result(_ key: CodingKeys) -> CheckResult {
            (try? fields.decode(CheckResult.self, forKey: key)) ?? .unknown(.unrecognized)
        }
        definitionHash = try fields.decode(String.self, forKey: .definitionHash)
        (disks, network, start) = (result(.disks), result(.network), result(.start))
    }
}

/// The part of a host's checks that changes in a healthy pool.
///
/// A change is written and read, but it makes no manager decide anew.
package struct CheckProgress: Codable, Hashable, Sendable {
    /// By `DiskHomes.File.counter`: the newest value that this host has written, also in an earlier boot.
    package var counters: [String: Int64] = [:]
    /// By `CheckKind`: when the oldest result that still counts was found, in seconds since 1970.
    package var checkedAt: [String: Int64] = [:]

    package init() {}
}
