/// One run of a VM: from its first write to its last.
package struct VMRun: Equatable, Sendable, Codable {
    package var vm: String
    /// The host whose path the writes took.
    package var host: String
    /// The boot of that host.
    package var boot: String
    /// The run's unique id.
    package var run: String
    /// The run's process on that host.
    package var pid: Int32
    /// When the run's first write was issued.
    package var firstIssued: Int64
    /// When the run's last write was issued.
    package var lastIssued: Int64
    /// When the run's last write landed.
    package var lastLanded: Int64
    package var writeCount: Int
    /// The number in its first record.
    package var firstCounter: UInt64
    /// The number in its last record.
    package var lastCounter: UInt64
}

/// A violation that the checker found.
package struct CheckFinding: Equatable, Sendable, Codable {
    package enum Kind: String, Sendable, Codable {
        /// Two runs of one VM wrote during overlapping periods.
        case twoWriters = "two-writers"
        /// A write of an old run landed after the new one had begun.
        case lateLanding = "late-landing"
        /// The numbers of one run do not rise, or two runs used one number.
        case counter
        /// The VM or host in a record does not match the disk or path of the write.
        case identity
        /// The disk does not hold what the log says was written last.
        case disk
    }

    package var kind: Kind
    package var vm: String
    /// The full description, with hosts, boots and times.
    package var message: String
}

/// Finds every moment at which a VM had two writers, using only the logs of the disk services.
///
/// The check is pure. Its result does not depend on how the writes are split into batches.
package struct DoubleWriterCheck: Sendable {
    private var trails: [String: VMTrail] = [:]
    private let guestsAreEmulated: Bool
    package private(set) var writeCount = 0

    /// Starts a check with these writes.
    ///
    /// If the guests are emulated PCs, their records have no time of the lab. A write
    /// then counts as issued when it reached the disk service, which is later by its transit time.
    package init(_ writes: [LoggedWrite] = [], guestsAreEmulated: Bool = false) {
        self.guestsAreEmulated = guestsAreEmulated
        _ = append(writes)
    }

    /// Adds writes to the check.
    ///
    /// Returns false and adds nothing if a write landed before an already added write of the same VM. The
    /// caller must then start a new check.
    package mutating func append(_ writes: [LoggedWrite]) -> Bool {
        let isInOrder = writes.allSatisfy { write in
            write.landed >= trails[vm(of: write)]?.lastLanded ?? .min
        }
        guard isInOrder else { return false }
        for write in writes.sorted(by: DoubleWriterCheck.isEarlier) {
            let vm = vm(of: write)
            trails[
                vm,
                default: VMTrail(vm: vm, guestsAreEmulated: guestsAreEmulated)
            ].append(write)
        }
        writeCount += writes.count
        return true
    }

    /// Orders writes by landing time.
    ///
    /// Ties are broken independently of batching.
    private static func isEarlier(_ one: LoggedWrite, _ other: LoggedWrite) -> Bool {
        (one.landed, one.arrived, one.path, one.record.counter)
            < (other.landed, other.arrived, other.path, other.record.counter)
    }

    private func vm(of write: LoggedWrite) -> String {
        write.file.hasSuffix(".disk") ? String(write.file.dropLast(5)) : write.file
    }

    /// The VMs that wrote anything.
    package var vms: [String] { trails.keys.sorted() }

    /// The runs of a VM, in the order in which they began.
    ///
    /// A live-migrated VM keeps its run id and may return, so each stay on a host counts as a run. The
    /// counters show whether a second copy writes.
    package func runs(of vm: String) -> [VMRun] { trails[vm]?.runs ?? [] }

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
            message:
                "\(later.vm): the run on \(earlier.host) (boot \(earlier.boot), pid \(earlier.pid)) "
                + "\(what) \(overlap) s after the run on \(later.host) (boot \(later.boot), pid \(later.pid)) "
                + "had begun to write at \(Double(later.firstIssued) / 1e9) s"
        )
    }

    /// Compares the VM's disk contents at `takenAt` with the logged writes.
    package func compare(disk records: [GuestRecord], of vm: String, takenAt: Int64) -> [CheckFinding] {
        let trail = trails[vm] ?? VMTrail(vm: vm, guestsAreEmulated: guestsAreEmulated)
        return trail.compare(disk: records, takenAt: takenAt).map { [$0] } ?? []
    }
}
