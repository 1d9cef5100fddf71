package import PoolModel

/// The settings that all hosts of a pool share.
package struct PoolSettings: Codable, Hashable, Sendable {
    package struct Network: Codable, Hashable, Sendable {
        package var name: String
        /// An address that answers pings while the network works.
        package var pingTarget: String?
        /// The address of each host, by name.
        package var addresses: [String: String]

        package init(name: String, pingTarget: String? = nil, addresses: [String: String]) {
            (self.name, self.pingTarget, self.addresses) = (name, pingTarget, addresses)
        }
    }

    /// The timing profile: "conservative", "default" or "fast"; not used if `stallNanoseconds` is set.
    package var profile = "default"
    /// The storage stall tolerance.
    package var stallNanoseconds: Int64?
    /// The majority lease Tm; nil for the default.
    private var majorityLeaseNanoseconds: Int64?
    /// The UDP port of the heartbeats.
    package var port: UInt16 = 694
    package var networks: [Network]
    /// All further sections, as TOML.
    package var other = ""

    package init(networks: [Network]) { self.networks = networks }

    package var choice: TimingChoice {
        if let stallNanoseconds { return .storageStallTolerance(TimeSpan(nanoseconds: stallNanoseconds)) }
        return profile == "fast" ? .fast : profile == "conservative" ? .conservative : .standard
    }

    package var times: Timing { Timing(choice) }

    /// The majority lease Tm of [LEASE-Q].
    package var majorityLease: TimeSpan {
        get { majorityLeaseNanoseconds.map(TimeSpan.init(nanoseconds:)) ?? Timing.standardMajorityLease }
        set {
            majorityLeaseNanoseconds = newValue == Timing.standardMajorityLease ? nil : newValue.nanoseconds
        }
    }
}
