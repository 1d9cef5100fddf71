package import DaemonAPI

/// What this host knows of a host's heartbeat links.
///
/// `netOK` alone is not enough: it stays false for a while after the links have come up ([FAULT-3]).
package enum LinkVerdict: String {
    case ok
    /// The links work, but have not done so for long enough to count in a partition.
    case settling
    /// A peer's links work. They are settling, or its ping target does not answer.
    case unproved
    case down

    package init(of host: HostReport, in report: StatusReport) {
        guard !host.isOwn else {
            self.init(ownIn: report)
            return
        }
        let carries = report.networks.allSatisfy {
            $0.heartbeatAgesMilliseconds[host.name] ?? .max <= report.timing.lateHeartbeatMilliseconds
        }
        let pings = report.networks.contains { $0.pingTarget != nil }
        self = host.netOK ? .ok : !carries ? .down : pings ? .unproved : .settling
    }

    package init(ownIn report: StatusReport) {
        let isUp = report.networks.allSatisfy {
            $0.isOpen && $0.pingTargetAnswers != false
                && ($0.interfaces.isEmpty || $0.interfaces.values.contains(true))
        }
        self = report.netOK ? .ok : isUp ? .settling : .down
    }
}

extension TimingReport {
    /// The age of a heartbeat at which two in a row are missing.
    package var lateHeartbeatMilliseconds: Int { 2 * heartbeatIntervalMilliseconds }

    /// How long links must work before they count; `Timing.netOKDelay`.
    var settlingSeconds: Int { (2 * networkTimeoutMilliseconds + 2 * heartbeatIntervalMilliseconds) / 1000 }
}
