/// One run of a machine: from its first write to its last.
package struct VMRun: Equatable, Sendable, Codable {
    /// The machine.
    package var vm: String
    /// The host whose path the writes took.
    package var host: String
    /// The boot of that host.
    package var boot: String
    /// The run's own name.
    package var run: String
    /// Its process on that host.
    package var pid: Int32
    /// When its first write was issued.
    package var firstIssued: Int64
    /// When its last write was issued.
    package var lastIssued: Int64
    /// When its last write landed.
    package var lastLanded: Int64
    /// How many writes it did.
    package var writeCount: Int
    /// The number in its first record.
    package var firstCounter: UInt64
    /// The number in its last record.
    package var lastCounter: UInt64
}

/// What the checker found, which is meant never to be anything.
package struct CheckFinding: Equatable, Sendable, Codable {
    /// What kind it is.
    package enum Kind: String, Sendable, Codable {
        /// Two runs of one machine wrote in the same stretch of time.
        case twoWriters = "two-writers"
        /// A write of an old run landed after the new one had begun.
        case lateLanding = "late-landing"
        /// The numbers of one run do not rise, or two runs used one number.
        case counter
        /// A record names another machine or host than its disk and path do.
        case identity
        /// The disk does not hold what the log says was written last.
        case disk
    }

    /// What kind it is.
    package var kind: Kind
    /// Of which machine.
    package var vm: String
    /// The whole story with hosts, boots and times.
    package var sentence: String
}

/// Finds every moment in which a machine had two writers: pure, over the logs of the disk services alone.
///
/// Writes may be given in as many pieces as one likes: what it finds is the same as for all of them at once.
package struct DoubleWriterCheck: Sendable {
    private var trails: [String: VMTrail] = [:]
    private let hostsHaveOwnClocks: Bool
    /// How many writes it was given.
    package private(set) var writeCount = 0

    /// A check over these writes.
    ///
    /// Where hosts have clocks of their own (virtual machines), what a guest says of when it wrote
    /// cannot be compared with another's: then a write counts as issued when it came to the disk service,
    /// which is later by the time of its way there.
    package init(_ writes: [LoggedWrite] = [], hostsHaveOwnClocks: Bool = false) {
        self.hostsHaveOwnClocks = hostsHaveOwnClocks
        _ = take(writes)
    }

    /// Goes on with these writes.
    ///
    /// False, and nothing is taken, when one of them landed before another of its machine that was taken
    /// already: then only a check that begins anew can judge.
    package mutating func take(_ writes: [LoggedWrite]) -> Bool {
        let isInOrder = writes.allSatisfy { write in
            write.landed >= trails[vm(of: write)]?.lastLanded ?? .min
        }
        guard isInOrder else { return false }
        for write in writes.sorted(by: DoubleWriterCheck.isEarlier) {
            let vm = vm(of: write)
            trails[
                vm,
                default: VMTrail(vm: vm, hostsHaveOwnClocks: hostsHaveOwnClocks)
            ].take(write)
        }
        writeCount += writes.count
        return true
    }

    /// By the time of landing; where that is the same, in an order that does not depend on the pieces.
    private static func isEarlier(_ one: LoggedWrite, _ other: LoggedWrite) -> Bool {
        (one.landed, one.arrived, one.path, one.record.counter)
            < (other.landed, other.arrived, other.path, other.record.counter)
    }

    private func vm(of write: LoggedWrite) -> String {
        write.file.hasSuffix(".disk") ? String(write.file.dropLast(5)) : write.file
    }

    /// The VMs that wrote anything.
    package var vms: [String] { trails.keys.sorted() }

    /// The runs of a machine, in the order in which they began.
    ///
    /// A virtual machine that is moved while it runs keeps its run's name, and may come back: each stay on a
    /// host counts as a run. That no second copy of it writes is told by its numbers.
    package func runs(of vm: String) -> [VMRun] { trails[vm]?.runs ?? [] }

    /// Everything that is wrong.
    package func findings() -> [CheckFinding] {
        vms.flatMap { vm in
            let trail = trails[vm]
            return overlaps(of: vm) + (trail?.counterFindings ?? []) + (trail?.identityFindings ?? [])
        }
    }

    private func overlaps(of vm: String) -> [CheckFinding] {
        let runs = runs(of: vm)
        var findings: [CheckFinding] = []
        for (index, later) in runs.enumerated() {
            for earlier in runs[..<index] {
                if earlier.lastIssued >= later.firstIssued {
                    findings.append(finding(.twoWriters, earlier, later, until: earlier.lastIssued))
                } else if earlier.lastLanded >= later.firstIssued {
                    findings.append(finding(.lateLanding, earlier, later, until: earlier.lastLanded))
                }
            }
        }
        return findings
    }

    private func finding(
        _ kind: CheckFinding.Kind,
        _ earlier: VMRun,
        _ later: VMRun,
        until: Int64
    ) -> CheckFinding {
        let overlap = Double(until - later.firstIssued) / 1e9
        let what = kind == .twoWriters ? "issued a write" : "had a write land"
        return CheckFinding(
            kind: kind,
            vm: later.vm,
            sentence:
                "\(later.vm): the run on \(earlier.host) (boot \(earlier.boot), pid \(earlier.pid)) "
                + "\(what) \(overlap) s after the run on \(later.host) (boot \(later.boot), pid \(later.pid)) "
                + "had begun to write at \(Double(later.firstIssued) / 1e9) s"
        )
    }

    /// Compares what lay on a machine's disk at `takenAt` with the writes that had landed by then and later.
    package func compare(disk records: [GuestRecord], of vm: String, takenAt: Int64) -> [CheckFinding] {
        let trail = trails[vm] ?? VMTrail(vm: vm, hostsHaveOwnClocks: hostsHaveOwnClocks)
        return trail.compare(disk: records, takenAt: takenAt).map { [$0] } ?? []
    }
}
