/// A second host with the name of a lab host, as from a cloned disk, copied configuration or restored image.
///
/// The clone starts with a copy of the original's configuration and state directory, and has a path to the
/// storage. It has its own boot id, run directory, watchdog, cables and address.
package struct LabClone: Codable, Equatable, Sendable {
    /// The clone has the original's hardware UUID, as happens with some boards and virtual hosts.
    package var sharesHardwareId: Bool
    /// The clone's heartbeats reach no host, but it can still write to the statefile.
    package var reachesOnlyStorage: Bool

    package init(sharesHardwareId: Bool = false, reachesOnlyStorage: Bool = false) {
        self.sharesHardwareId = sharesHardwareId
        self.reachesOnlyStorage = reachesOnlyStorage
    }

    /// The clone's number in ports, addresses and namespaces.
    ///
    /// Host numbers are below 9.
    package static func number(of host: Int) -> Int { 10 + host }

    /// The clone's name in the lab and in the write logs.
    ///
    /// The programs on the clone use the original's name.
    package static func name(of host: String) -> String { host + "-clone" }

    /// A file of a host as its clone needs it: with the clone's own addresses and cgroup.
    static func adapting(_ original: String, of host: Int, in plan: LabPlan) -> String {
        func quoted(_ host: Int, _ link: LabLink) -> String {
            "\"\(NetworkPlan(plan).address(host, on: link))\""
        }
        var text = original
        for link in LabLink.allCases {
            text.replace(quoted(host, link), with: quoted(number(of: host), link))
        }
        return text.replacing("/lab\(host)/guests\"", with: "/\(name(of: "lab\(host)"))/guests\"")
    }
}
