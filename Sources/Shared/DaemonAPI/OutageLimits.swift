/// The longest outages that a host with VMs survives, in whole seconds.
package struct OutageLimits: Codable, Equatable, Sendable {
    /// The limit for a loss of the host's heartbeats and its storage together.
    package var bothSeconds: Int
    /// The limit for a loss of the host's heartbeats alone, with and without a carrier.
    package var heartbeatSeconds: Int
    package var cableSeconds: Int
    /// The limit for a loss of the host's storage alone; nil for no limit.
    package var storageSeconds: Int?

    /// The limits for a host with the gate.
    package var gated: Gated?

    package struct Gated: Codable, Equatable, Sendable {
        package var bothSeconds: Int
        /// The limit for a loss of the heartbeats and the storage on all hosts.
        package var isolationSeconds: Int

        package init(bothSeconds: Int, isolationSeconds: Int) {
            (self.bothSeconds, self.isolationSeconds) = (bothSeconds, isolationSeconds)
        }
    }

    package init(bothSeconds: Int, heartbeatSeconds: Int, cableSeconds: Int, storageSeconds: Int?) {
        self.bothSeconds = bothSeconds
        self.heartbeatSeconds = heartbeatSeconds
        self.cableSeconds = cableSeconds
        self.storageSeconds = storageSeconds
    }
}
