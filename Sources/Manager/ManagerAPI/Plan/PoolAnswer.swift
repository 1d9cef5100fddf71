/// What the planner says of a saved pool.
package struct PoolAnswer: Codable, Equatable, Sendable {
    /// What breaks the pool, and what would help.
    package struct Explanation: Codable, Equatable, Sendable {
        /// The number of failures that breaks the plan.
        package var failures: Int
        /// Whether this is proved; otherwise the search reached its limit and the plan counts as broken.
        package var isProven: Bool
        /// The hosts whose failures are enough to break the plan.
        package var hosts: [String]
        /// The VMs that then fit nowhere.
        package var vms: [String]
        /// The total missing memory; 0 if there is enough but it is too fragmented.
        package var missingBytes: Int
        /// What would help, the cheapest first.
        package var remedies: [String]
        /// What keeps `vms` from the hosts that have room, such as a rule; nil if nothing does.
        package var rule: String?
        /// There is room, but one of `hosts` serves storage; nil for false.
        package var isByStorage: Bool?

        enum CodingKeys: String, CodingKey {
            case failures, hosts, vms, remedies, rule
            case isProven = "is_proven"
            case isByStorage = "is_by_storage"
            case missingBytes = "missing_bytes"
        }

        /// `1 host failure`, `2 host failures`.
        package static func words(_ failures: Int) -> String {
            failures == 1 ? "1 host failure" : "\(failures) host failures"
        }

        /// `without a failure`, `with 1 failure`, `with 2 failures`.
        package var occasion: String {
            switch failures {
            case 0: "without a failure"
            case 1: "with 1 failure"
            default: "with \(failures) failures"
            }
        }

        package init(
            failures: Int,
            isProven: Bool,
            hosts: [String],
            vms: [String],
            missingBytes: Int,
            remedies: [String]
        ) {
            self.failures = failures
            self.isProven = isProven
            self.hosts = hosts
            self.vms = vms
            self.missingBytes = missingBytes
            self.remedies = remedies
        }
    }

    /// The most host failures that the saved pool tolerates.
    package var maxFailures = 0
    /// Whether every protected VM has a place in the saved pool before any failure.
    package var holdsNow = true
    /// The number of failures to check, in addition to the named hosts.
    package var failures = 0
    /// Whether the pool tolerates that many failures.
    package var planExists = false
    /// The most further failures once the named hosts have failed.
    package var maxFailuresAfter: Int?
    /// Protected VMs for which there is no place now.
    package var notRestartable: [String] = []
    /// Protected VMs that are bound to one host; they do not spoil the plan of the others.
    package var notAgile: [String] = []
    /// By VM: why it is in `notRestartable` or `notAgile`.
    package var reasons: [String: String] = [:]
    /// Where each VM without a host is to be started.
    package var assignments: [String: String] = [:]
    /// What breaks the plan; nil if nothing does, because no protected VM can move.
    package var breach: Explanation?
    package var brokenRules: [BrokenRule]?
    /// By rack: the protected VMs that stay down if all its hosts fail; nil if no host names a rack.
    package var rackLosses: [String: [String]]?
    /// The racks with half of the hosts or more, in a pool of three or more; nil if there are none.
    package var largeRacks: [String]?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case failures, reasons, assignments, breach
        case maxFailures = "max_failures"
        case holdsNow = "holds_now"
        case planExists = "plan_exists"
        case maxFailuresAfter = "max_failures_after"
        case notRestartable = "not_restartable"
        case notAgile = "not_agile"
        case brokenRules = "broken_rules"
        case rackLosses = "rack_losses"
        case largeRacks = "large_racks"
    }
}

/// Memory as people read it.
package enum MemoryText {
    /// `512 MiB`, `4 GiB`, `1.5 GiB`; sizes below a mebibyte in KiB.
    package static func of(_ bytes: Int) -> String {
        let mebibytes = bytes >> 20
        if mebibytes == 0 { return "\((bytes + 1023) >> 10) KiB" }
        guard mebibytes >= 1024 else { return "\(mebibytes) MiB" }
        let tenths = (mebibytes * 10 + 512) / 1024
        return tenths % 10 == 0 ? "\(tenths / 10) GiB" : "\(tenths / 10).\(tenths % 10) GiB"
    }
}

extension PoolAnswer.Explanation {
    /// What breaks the plan, in one sentence.
    package var message: String {
        guard isProven else {
            return "no plan was found within the bound of the search, so it counts as not possible"
        }
        let names = self.hosts.joined(separator: ", ")
        let cause =
            switch self.hosts.count {
            case 0: "nothing has to fail"
            case 1: "\(names) fails"
            default: "\(names) fail"
            }
        if !vms.isEmpty, let rule {
            return "\(cause), then no place for \(vms.joined(separator: ", ")): \(rule)"
        }
        guard !vms.isEmpty else {
            return "\(cause), one after the other, the next one chosen by where the VMs were put"
        }
        let missing =
            missingBytes > 0
            ? "\(MemoryText.of(missingBytes)) are missing in total"
            : "there is enough memory in total, but in pieces that are too small"
        return "\(cause), then no place for \(vms.joined(separator: ", ")): \(missing)"
    }
}
