package import DaemonAPI
import ManagerAPI

/// The content of a host's record area: its report, and the newest pool record that it wrote.
package struct RecordPayload: Hashable, Sendable {
    /// The host's own report.
    @Boxed package var report: ManagerReport
    /// The newest record that the host has written or adopted; a reader may skip one that is out of date.
    @Boxed package var master: PoolRecord?

    /// Whether only the sign of life differs from `other`.
    package func saysTheSame(as other: RecordPayload) -> Bool {
        report.progress == other.report.progress && !hasNews(since: other)
    }

    /// Whether anything differs from `other` that a decision depends on.
    package func hasNews(since other: RecordPayload) -> Bool {
        var report = report
        report.progress = other.report.progress
        report.beat = other.report.beat
        report.beatWallSeconds = other.report.beatWallSeconds
        return master?.version != other.master?.version || report != other.report
    }

    /// Leaves out something that can wait for a later write; false if there is nothing.
    ///
    /// VMs and orders are never left out. `size` measures a request in bytes.
    package mutating func shed(size: (HostRequest) -> Int) -> Bool {
        let sizes = report.requests.map(size)
        let drifts = report.hypervisor?.drifts.enumerated().filter { $1.definition != nil } ?? []
        if let largest = sizes.indices.max(by: { sizes[$0] < sizes[$1] }),
            sizes[largest] > 4096 || drifts.isEmpty
        {
            report.requests.remove(at: largest)
        } else if report.answers?.contains(where: { $0.audit != nil }) == true {
            report.answers?.removeAll { $0.audit != nil }
        } else if !drifts.isEmpty {
            for (index, _) in drifts.dropFirst(drifts.count / 2) { report.hypervisor?.drifts[index].shed() }
        } else if report.hypervisor?.edits.popLast() != nil {
            // Withdraw the check too, so that no start goes ahead without the dropped edit.
            report.hypervisor?.checked = .zero
        } else if report.hypervisor?.standby.exceptions.isEmpty == false {
            report.hypervisor?.standby.exceptions = [:]
            report.hypervisor?.standby.coversThrough = nil
            // Drop the address too: with it and no obstacles, the host would seem to reach every disk.
            report.hypervisor?.inspection.clientIP = nil
        } else if report.hypervisor?.homes?.others != nil {
            report.hypervisor?.homes?.others = nil
        } else if report.hypervisor?.inspection.homes != nil {
            report.hypervisor?.inspection.homes = nil
        } else {
            return false
        }
        return true
    }

    package init(report: ManagerReport, master: PoolRecord?) {
        self.report = report
        self.master = master
    }

}
