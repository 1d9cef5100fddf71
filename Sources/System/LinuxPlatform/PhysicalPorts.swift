/// Finds the physical ports below a network interface, through bonds, bridges and VLANs.
package enum PhysicalPorts {
    /// The ports below `interface`, or the interface itself if nothing is below it.
    ///
    /// The ports of guests on a bridge do not count. `root` is the kernel's list of interfaces.
    package static func below(_ interface: String, root: String = "/sys/class/net") -> [String] {
        let ports = Set(leaves(interface, root, depth: 8)).sorted().filter { name in
            name != "lo" && !SmallFile.exists("\(root)/\(name)/tun_flags")
                && !SmallFile.exists("\(root)/\(name)/bridge")
        }
        let cards = ports.filter { SmallFile.exists("\(root)/\($0)/device") }
        return cards.isEmpty ? ports : cards
    }

    private static func leaves(_ interface: String, _ root: String, depth: Int) -> [String] {
        let names = (try? Folder.names(in: "\(root)/\(interface)")) ?? []
        let lower = names.filter { $0.hasPrefix("lower_") }.map { String($0.dropFirst("lower_".count)) }
        return lower.isEmpty || depth == 0
            ? [interface] : lower.flatMap { leaves($0, root, depth: depth - 1) }
    }
}
