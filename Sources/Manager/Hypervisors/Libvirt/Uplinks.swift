import LinuxPlatform

/// Finds the guests' networks that had a cable on this host, and have lost it.
struct Uplinks: Sendable {
    /// Networks seen with a cable; the kernel keeps no carrier count for some ports, or for vanished ports.
    private var seenWithCable: Set<String> = []

    /// `networks` has the interfaces below each network; one port with a carrier is enough.
    mutating func dead(among networks: [String: [String]]) -> [String] {
        seenWithCable.formIntersection(networks.keys)
        return networks.sorted { $0.key < $1.key }.compactMap { name, interfaces in
            let ports = interfaces.flatMap { PhysicalPorts.below($0) }.map { "/sys/class/net/" + $0 }
            guard !ports.contains(where: { SmallFile.firstLine(of: $0 + "/carrier") == "1" }) else {
                seenWithCable.insert(name)
                return nil
            }
            let hadCarrier = ports.contains {
                SmallFile.firstLine(of: $0 + "/carrier_up_count") ?? "0" != "0"
            }
            return hadCarrier || seenWithCable.contains(name) ? name : nil
        }
    }
}
