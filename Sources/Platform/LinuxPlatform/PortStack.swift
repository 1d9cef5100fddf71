/// Reads from sysfs what is below a network interface, such as the ports of a bond, a bridge or a VLAN.
package struct PortStack: Sendable {
    private let folder: String

    /// Deeper than any real stack.
    private static let depthLimit = 8

    package init(sysfs root: String = "/sys") { folder = root + "/class/net/" }

    package func mtu(of interface: String) -> Int? {
        SmallFile.firstLine(of: folder + interface + "/mtu").flatMap { Int($0) }
    }

    /// The physical ports that carry the interface's packets, sorted.
    ///
    /// The guests' ports on a bridge do not count. A container has no physical port, so its lowest interfaces
    /// count instead.
    package func ports(below interface: String) -> [String] {
        let lowest = Set(lowest(interface, depth: 0)).sorted()
        let physical = lowest.filter { SmallFile.exists(folder + $0 + "/device") }
        return physical.isEmpty ? lowest.filter { !SmallFile.exists(folder + $0 + "/tun_flags") } : physical
    }

    private func lowest(_ interface: String, depth: Int) -> [String] {
        let prefix = "lower_"
        let links = ((try? Folder.names(in: folder + interface)) ?? []).filter { $0.hasPrefix(prefix) }
        guard !links.isEmpty, depth < PortStack.depthLimit else { return [interface] }
        return links.flatMap { lowest(String($0.dropFirst(prefix.count)), depth: depth + 1) }
    }
}
