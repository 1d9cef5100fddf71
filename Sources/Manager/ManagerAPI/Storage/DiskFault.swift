package import PoolModel

/// Why a host cannot use an entry of `GuestNeeds.storages`.
package enum DiskFault: Sendable {
    /// The path leads nowhere; a guest that has it open may still work.
    case absent
    /// The storage gives errors, or its servers refuse connections.
    case failing

    /// When the entry is probed again.
    ///
    /// The end of an outage must be seen before any host acts on it. `isSample` marks one disk of
    /// each server that guests of this host use, so that the history has short outages too.
    package static func pause(after fault: DiskFault?, isSample: Bool = false) -> TimeSpan {
        .seconds(fault == nil && !isSample ? 10 : 2)
    }
}

/// The entries of `GuestNeeds.storages` that a host cannot use.
package struct MissingStorages: Hashable, Sendable {
    package var all: Set<String> = []
    /// The storages that exist, but hang or give errors.
    package var failing: Set<String> = []
    /// Those of them that hang.
    package var hung: Set<String> = []
    /// The storages that fail or have just begun to hang, each with the time range in which the stall began.
    package var stalled: [String: ClosedRange<MonotonicInstant>] = [:]

    /// Storage that does not answer within this time counts as failing.
    private static let timeout = TimeSpan.seconds(10)

    package init() {}

    /// An entry that was not probed yet counts as present, because no guest may be killed on a guess.
    package init(_ schedule: ProbeSchedule<String, DiskFault>, now: MonotonicInstant) {
        hung = Set(schedule.hung(for: MissingStorages.timeout, now: now))
        failing = hung.union(schedule.findings.filter { $1 == .failing }.keys)
        all = failing.union(schedule.findings.keys)
        for place in failing.union(schedule.hung(for: .seconds(2), now: now)) {
            stalled[place] = schedule.onset(of: place)
        }
    }
}

/// One address at which some storage answers.
package struct StorageServerName: Hashable, Sendable {
    /// A host name or an IP address.
    package var name: String
    /// The name leads to this host.
    package var isOwn: Bool

    /// What stands for the statefile among the entries of `GuestNeeds.storages`.
    package static let statefile = "(statefile)"

    package init(name: String, isOwn: Bool) { (self.name, self.isOwn) = (name, isOwn) }
}

/// Who serves the storage of one host.
package struct StorageServers: Sendable {
    /// By disk, or by `StorageServerName.statefile`; any one of the servers is enough.
    package var found: [String: [StorageServerName]] = [:]
    /// The disks whose first examination has not ended.
    package var pending: Set<String> = []

    package init() {}
}
