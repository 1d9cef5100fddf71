/// A second host under the name of a host of the lab: what a cloned disk, a copied configuration or a
/// restored image makes.
///
/// It has a copy of the configuration and of the state directory as they are when it starts, and the way to
/// the storage that every host has. Boot, run directory, watchdog, cables and address are its own.
package struct LabClone: Codable, Equatable, Sendable {
    /// Its hardware has the same UUID, as that of some boards and virtual hosts.
    package var sharesHardwareId: Bool
    /// Its heartbeats reach nobody; it writes to the statefile all the same.
    package var reachesOnlyStorage: Bool

    /// A clone like this.
    package init(sharesHardwareId: Bool = false, reachesOnlyStorage: Bool = false) {
        self.sharesHardwareId = sharesHardwareId
        self.reachesOnlyStorage = reachesOnlyStorage
    }

    /// Its number among the ports, addresses and namespaces of the lab; those of hosts are below 9.
    package static func number(of host: Int) -> Int { 10 + host }

    /// Its name in the lab, and in the logs of the disks; its own programs call it as the host.
    package static func name(of host: String) -> String { host + "-clone" }

    /// The configuration of a host as its clone needs it: with the clone's own address and cgroup.
    static func configuration(_ original: String, of host: String, address: (old: String, new: String))
        -> String
    {
        let lines = original.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            if line.hasPrefix("bind = ") {
                return String(line.replacing("\"\(address.old)\"", with: "\"\(address.new)\""))
            }
            guard line.hasPrefix("guest-cgroup = ") else { return String(line) }
            return String(line.replacing("/\(host)/", with: "/\(name(of: host))/"))
        }
        return lines.joined(separator: "\n")
    }
}
