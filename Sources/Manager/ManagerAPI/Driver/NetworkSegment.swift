/// A network segment that a VM is on: a bridge or a network of the hypervisor, and perhaps a part of it.
package struct NetworkSegment: Hashable, Sendable {
    /// As in `GuestNeeds.networks`.
    package var network: String
    package var vlan: Int?
    /// The port group, which may have another VLAN than its network.
    package var portGroup: String?

    package init(network: String, vlan: Int? = nil, portGroup: String? = nil) {
        self.network = network
        self.vlan = vlan
        self.portGroup = portGroup
    }

    /// Reads a `name`; the names of networks and interfaces have no slash.
    package init(name: String) {
        let parts = name.split(separator: "/", maxSplits: 1)
        network = String(parts.first ?? "")
        guard parts.count == 2 else { return }
        if parts[1].hasPrefix("vlan=") { vlan = Int(parts[1].dropFirst(5)) }
        if parts[1].hasPrefix("portgroup=") { portGroup = String(parts[1].dropFirst(10)) }
    }

    /// As in `GuestNeeds.probedSegments`: `br0`, `br0/vlan=42` or `lan/portgroup=office`.
    package var name: String {
        network + (vlan.map { "/vlan=\($0)" } ?? portGroup.map { "/portgroup=\($0)" } ?? "")
    }
}

/// The segments of the pool's VMs, by their names.
package struct SegmentPlan: Hashable, Sendable {
    /// This host's row.
    package var host = 0
    package var probed: Set<String> = []
    /// The segments for which the operator has turned the probe off.
    package var off: Set<String> = []

    package init() {}
}
