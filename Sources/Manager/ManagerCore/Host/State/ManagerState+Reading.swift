package import ManagerAPI
package import PoolModel

/// What follows from the areas as they were last read.
extension ManagerState {
    /// The newest payload of each host's area.
    package var payloads: [Int: RecordPayload] { areaMonitor.payloads }
    /// Areas that could not be used at the last reading, with the reason.
    package var damaged: [Int: String] { areaMonitor.damaged }
    var newsCount: Int { areaMonitor.newsCount }

    /// When a host's last sign of life was read; nil for never.
    package func lastSign(of host: Int) -> MonotonicInstant? { areaMonitor.changedAt[host] }

    /// Hosts that have given no sign of life for long, although this host has kept reading.
    package var silentHosts: Set<Int> {
        areaMonitor.hosts(silentFor: ManagerReport.silence).subtracting([orders.host])
    }

    /// Hosts that have missed one sign of life.
    var lateHosts: Set<Int> { areaMonitor.hosts(silentFor: AreaMonitor.lateness).subtracting([orders.host]) }

    /// When this host's slot last showed a new beat.
    var beatShownAt: MonotonicInstant { areaMonitor.beats[orders.host]?.since ?? .distantPast }

    /// The newest record in any area, as far as it was read.
    package var newestRecord: PoolRecord? { areaMonitor.newestRecord }

    /// The master's answer to a request; nil while it has not answered.
    package func answer(to id: String) -> HostAnswer? { newestRecord?.answers.first { $0.id == id } }

    var changes: [HostRequest] { requests.filter { $0.addressee == .master } }
    var tasks: [HostRequest] { requests.filter { $0.addressee != .master } }

    /// Whether the pool has a new statefile from `pool recover`, and no master has written to it yet.
    var isRecovering: Bool { newestRecord?.recoveries ?? 0 < liveset?.recoveries ?? 0 }

    /// A host whose local copy is newer than `version`, and not on the new statefile yet ([REC-2]).
    func hostWithCopy(newerThan version: RecordVersion) -> Int? {
        guard isRecovering, !orders.mutation.copiesNotAwaited else { return nil }
        return payloads.filter { $1.report.unwrittenCopy ?? .zero > version }.keys.min()
    }

    /// The members that have not put their local copies on the new statefile; any copy may be the newest
    /// ([REC-2]).
    var awaitedCopies: [Int] {
        guard isRecovering, let liveset else { return [] }
        return liveset.members.keys.sorted().filter {
            $0 != orders.host && payloads[$0]?.report.epoch != liveset.epoch
        }
    }
}
