import Glibc
import LabPlatform

/// The verdict of the independent checker, which reads only the disks and the disk services' logs.
package struct CheckReport: Codable, Sendable {
    /// Everything that is wrong; must be empty.
    package var findings: [CheckFinding]
    /// The runs of every VM in order.
    package var runs: [VMRun]
    package var writeCount: Int
    /// Lines of the logs that could not be read; must be zero.
    package var unreadableLineCount: Int
    /// The lab time at which the disks were read.
    package var takenAt: Int64

    /// There were writes to check, and no problem was found.
    package var isClean: Bool { findings.isEmpty && writeCount > 0 && unreadableLineCount == 0 }

    /// A VM ran twice, or the checker cannot rule it out.
    ///
    /// This is false if no VM ever wrote.
    package var isInDoubt: Bool { !findings.isEmpty || unreadableLineCount > 0 }

    /// Those of the given VMs that never wrote.
    package func silent(of vms: [String]) -> [String] {
        vms.filter { vm in !runs.contains { $0.vm == vm } }
    }

    /// The run that wrote last, and how long ago, in seconds.
    package func latest(of vm: String) -> (run: VMRun, ageSeconds: Double)? {
        guard let run = runs.filter({ $0.vm == vm }).max(by: { $0.lastIssued < $1.lastIssued })
        else {
            return nil
        }
        return (run, Double(takenAt - run.lastIssued) / 1e9)
    }
}

/// Reads what a lab's disks and logs hold; each report reads only what was written since the last one.
package final class Checker {
    private let directory: String
    private let paths: LabPaths
    private let guestsAreEmulated: Bool
    private var tail: WriteLogTail
    private var check: DoubleWriterCheck
    /// How often everything was read from the beginning because a line came out of order.
    package private(set) var rereadingCount = 0

    /// How long a write that is on the disk may take to show in the log.
    private static let logTimeout = 2 * LabClock.second

    package init(directory: String) {
        self.directory = directory
        paths = LabPaths(root: directory)
        guestsAreEmulated = (try? LabPlan.load(directory: directory))?.guestsAreEmulated ?? false
        tail = WriteLogTail(directory: directory)
        check = DoubleWriterCheck(guestsAreEmulated: guestsAreEmulated)
    }

    /// Reads all logs of the lab in this directory and returns the verdict.
    ///
    /// The lab may be running or stopped.
    package static func report(directory: String) -> CheckReport { Checker(directory: directory).report() }

    /// The verdict on everything that was written so far.
    package func report() -> CheckReport {
        // Read the logs before the disks too: long logs take time, and only a VM's newest writes are kept.
        readOn()
        let takenAt = LabClock.now
        let disks = FileTree.names(in: paths.guestDisks).map {
            (vm: String($0.dropLast(5)), records: records(on: paths.guestDisks + "/" + $0))
        }
        readOn()
        var strange = compare(disks, takenAt)
        // A disk service logs a write a moment after making it, and later on a busy machine.
        while !strange.isEmpty, LabClock.now - takenAt < Checker.logTimeout {
            LabPoller.wait(for: 50)
            readOn()
            strange = compare(disks, takenAt)
        }
        return CheckReport(
            findings: check.findings() + strange,
            runs: check.vms.flatMap { check.runs(of: $0) },
            writeCount: check.writeCount,
            unreadableLineCount: tail.unreadableLineCount,
            takenAt: takenAt
        )
    }

    private func compare(_ disks: [(vm: String, records: [GuestRecord])], _ takenAt: Int64)
        -> [CheckFinding]
    {
        disks.flatMap { check.compare(disk: $0.records, of: $0.vm, takenAt: takenAt) }
    }

    /// Reads the new log lines.
    ///
    /// The hosts' logs are not read at the same moment. So a write of a VM that has just moved may be read
    /// after writes that landed later. In that case all logs are read again.
    private func readOn() {
        guard !check.append(tail.rest()) else { return }
        rereadingCount += 1
        tail = WriteLogTail(directory: directory)
        check = DoubleWriterCheck(tail.rest(), guestsAreEmulated: guestsAreEmulated)
    }

    private func records(on path: String) -> [GuestRecord] {
        guard let file = try? LabDescriptor(path: path, flags: O_RDONLY) else { return [] }
        switch file.read(at: 0, count: Int(GuestRecord.diskBytes)) {
        case .success(let bytes): return GuestRecord.all(on: bytes)
        case .failure: return []
        }
    }
}
