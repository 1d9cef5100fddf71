import LabPlatform

/// The cables between the hosts of a lab and the real server of its statefile.
///
/// The server has a namespace and two cables to the storage switch, each with a network and a portal of its
/// own. A host reaches both over its one storage cable.
struct StorageNetwork: Sendable {
    let plan: NetworkPlan

    /// The server's portals.
    static let portals = [1, 2]

    /// The server's namespace.
    var namespace: String { plan.namespacePrefix + "server" }

    /// The server's address at a portal.
    func portal(_ number: Int) -> String { "10.78.\(number).100" }

    /// A host's address in the network of a portal.
    func address(_ host: Int, portal: Int) -> String { "10.78.\(portal).\(host)" }

    /// The switch's end of a portal's cable.
    private func port(_ portal: Int) -> String { "portal\(portal)" }

    /// The commands for `ip -n SWITCH -batch -` that make the server's cables.
    var cableBatch: String {
        StorageNetwork.portals.flatMap { number in
            [
                "link add \(port(number)) type veth peer name eth\(number) netns \(namespace)",
                "link set \(port(number)) master \(LabLink.stor.bridge)",
                "link set \(port(number)) up",
            ]
        }.joined(separator: "\n") + "\n"
    }

    /// The commands for `ip -n SERVER -batch -` that set up the server's side.
    var serverBatch: String {
        let links = StorageNetwork.portals.flatMap { number in
            ["addr add \(portal(number))/24 dev eth\(number)", "link set eth\(number) up"]
        }
        return (["link set lo up"] + links).joined(separator: "\n") + "\n"
    }

    /// For `ip -n HOST -batch -`: a host's addresses on its storage cable.
    func hostBatch(_ host: Int) -> String {
        StorageNetwork.portals.map { number in
            "addr add \(address(host, portal: number))/24 dev \(LabLink.stor.interface)\n"
        }.joined()
    }

    /// For `ip -n SWITCH -batch -`: unplugs or plugs in a portal's cable.
    func setCable(of portal: Int, isOut: Bool) -> String {
        "link set \(port(portal)) \(isOut ? "down" : "up")\n"
    }

    /// For `nft -f -` in the server's namespace: rejects only these hosts.
    func refusal(of hosts: Set<Int>) -> String {
        let sources = hosts.sorted().flatMap { host in
            StorageNetwork.portals.map { address(host, portal: $0) }
        }
        let rule =
            sources.isEmpty
            ? ""
            : "\n  ip saddr { \(sources.joined(separator: ", ")) } meta l4proto tcp reject with tcp reset"
        return """
            table inet lab {}
            delete table inet lab
            table inet lab {
             chain input {
              type filter hook input priority 0; policy accept;\(rule)
             }
            }

            """
    }
}
