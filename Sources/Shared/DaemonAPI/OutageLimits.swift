/// The longest outages that a host with VMs survives, in whole seconds.
package struct OutageLimits: Codable, Equatable, Sendable {
    /// Of its heartbeats and its storage together.
    package var bothSeconds: Int
    /// Of its heartbeats alone, with and without a carrier.
    package var heartbeatSeconds: Int
    package var cableSeconds: Int
    /// Of its storage alone; nil for no limit.
    package var storageSeconds: Int?

    package init(bothSeconds: Int, heartbeatSeconds: Int, cableSeconds: Int, storageSeconds: Int?) {
        self.bothSeconds = bothSeconds
        self.heartbeatSeconds = heartbeatSeconds
        self.cableSeconds = cableSeconds
        self.storageSeconds = storageSeconds
    }
}
