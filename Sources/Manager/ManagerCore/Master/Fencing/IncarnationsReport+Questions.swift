package import DaemonAPI
package import PoolModel

extension IncarnationsReport {
    var networkTimeout: TimeSpan { .milliseconds(networkTimeoutMilliseconds) }
    var storageTimeout: TimeSpan { .milliseconds(storageTimeoutMilliseconds) }
    var certainlyDead: TimeSpan { certainlyDeadMilliseconds.map { .milliseconds($0) } ?? .seconds(600) }
    var lastRound: MonotonicInstant { lastRoundNanoseconds.map { .init(nanoseconds: $0) } ?? .distantPast }

    func host(named name: String) -> Host? { hosts.first { $0.name == name } }

    /// Whether this host is the master of a view that a recent round has shown to be the newest.
    ///
    /// The host need not be acting yet. A new master acts only after the old master's death certificate,
    /// which agents can provide.
    func leads(at now: MonotonicInstant) -> Bool {
        isActive && master == own && now - lastRound < storageTimeout
    }

    /// Whether a view may remove a host soon, or a removed host awaits its certificate.
    package func isUnsettled(at now: MonotonicInstant) -> Bool {
        isActive
            && hosts.contains { host in
                guard host.name != own, !host.isCertified else { return false }
                return !host.isMember || !host.isHeard || now - (host.lastSign ?? now) > networkTimeout / 2
            }
    }
}

extension IncarnationsReport.Host {
    var lastSign: MonotonicInstant? { lastSignNanoseconds.map { .init(nanoseconds: $0) } }
}
