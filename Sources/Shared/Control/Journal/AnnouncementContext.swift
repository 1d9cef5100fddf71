import DaemonAPI
package import LivesetEngine
package import PoolModel

/// The names, times and figures that are needed to describe an announcement.
package struct AnnouncementContext: Sendable {
    /// Host names by row.
    package var hosts: [String]
    /// This host's row.
    package var own: HostIndex
    /// When the announcement is formatted; never earlier than it was made.
    package var now: MonotonicInstant
    package var timing: Timing
    /// The newest published status, for the figures behind the announcement.
    package var status: EngineStatus?
    /// The members of the view that was announced last; nil before the first.
    package var members: HostSet?
    /// Whether advice names the commands of `xe`.
    package var isUnderXAPI = false

    package init(
        hosts: [String],
        own: HostIndex,
        now: MonotonicInstant,
        timing: Timing,
        status: EngineStatus? = nil,
        members: HostSet? = nil
    ) {
        self.members = members
        self.hosts = hosts
        self.own = own
        self.now = now
        self.timing = timing
        self.status = status
    }

    /// A host's name, or its row if it has none.
    package func name(_ host: HostIndex) -> String { RowNames(hosts).name(host) }

    /// The names of a set: `lab1, lab2`, or `none`.
    package func names(_ set: HostSet) -> String {
        set.isEmpty ? "none" : set.map { name($0) }.joined(separator: ", ")
    }

    /// How long ago: `5.2 s ago`, or `never`.
    func ago(_ instant: MonotonicInstant?) -> String {
        guard let instant, instant > .distantPast + .seconds(1) else { return "never" }
        return "\(now - instant) ago"
    }

    /// When the lease ended, or would have: `lease ended 0.1 s ago`.
    func leaseEnd(_ end: MonotonicInstant) -> String {
        guard end > .distantPast + .seconds(1) else { return "no lease" }
        return end > now ? "lease good for another \(end - now)" : "lease ended \(now - end) ago"
    }

    /// What is left of the lease, nil without one.
    var leaseLeft: TimeSpan? {
        guard let until = status?.leaseUntil, until > .distantPast + .seconds(1) else { return nil }
        return until - now
    }

    /// What was seen of a peer last: `last heartbeat 5.2 s ago, slot last changed 5.1 s ago`.
    package func sight(of host: HostIndex) -> String {
        guard let peer = status?.peers[host] else { return "nothing is known of it" }
        return "last heartbeat \(ago(peer.lastHeartbeat)), slot last changed \(ago(peer.lastSlotChange))"
    }

    /// The fields that every record has.
    func fields(_ more: [String: String] = [:]) -> [String: String] {
        var fields = ["HOST": name(own)]
        if let status {
            fields["EPOCH"] = "\(status.view.epoch)"
            fields["LIVESET"] = names(status.liveset)
        }
        if let left = leaseLeft { fields["LEASE_MS"] = "\(left.inMilliseconds)" }
        return fields.merging(more) { _, new in new }
    }
}
