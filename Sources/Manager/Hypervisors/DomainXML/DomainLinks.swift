/// The network links of a domain that starts early.
extension XMLTree {
    /// The domain with every link down.
    package var withLinksDown: XMLTree {
        var tree = self
        tree["devices"]?.changeAll("interface") { $0["link"] = XMLTree("link", ["state": "down"]) }
        return tree
    }

    /// The running domain with only those links down that `definition` has down.
    package func withLinks(of definition: XMLTree) -> XMLTree {
        let kept = definition.interfaces.filter(\.isLinkDown).map(\.macAddress)
        var tree = self
        tree["devices"]?.changeAll("interface") {
            if $0.isLinkDown, !kept.contains($0.macAddress) { $0["link"] = nil }
        }
        return tree
    }

    /// The interfaces of the running domain that must change to have the links of `definition`.
    package func linksToRaise(for definition: XMLTree) -> [XMLTree] {
        withLinks(of: definition).interfaces.filter { !interfaces.contains($0) }
    }

    private var interfaces: [XMLTree] { self["devices"]?.all("interface") ?? [] }
    private var isLinkDown: Bool { self["link"]?.attributes["state"] == "down" }
    var macAddress: String? { self["mac"]?.attributes["address"]?.lowercased() }
}

extension DomainXML {
    /// What two copies could not share, even if one has no disks and the other no links; nil if nothing.
    package var earlyStartObstacle: String? {
        if let device = migrationBlockers.first { return "it has a \(device)" }
        if tree["devices"]?["tpm"] != nil {
            return "it has a TPM, whose state no storage can take from a host"
        }
        if tree["devices"]?["lease"] != nil { return "it has a <lease>, which its old copy would keep" }
        if tree["qemu:commandline"] != nil {
            return "it has a <qemu:commandline>, which may add disks or networks"
        }
        if tree["devices"]?.all("memory").contains(where: { $0["source"]?["path"] != nil }) == true {
            return "it has a memory device that is backed by a file"
        }
        if let split = disks.first(where: { $0.tree["source"]?["dataStore"] != nil }) {
            return "its disk \(split.target) keeps its data in a second file"
        }
        let shared = disks.first { $0.isWritable && $0.isShareable }
        return shared.map { "its disk \($0.identity ?? $0.target) is shareable" }
    }
}
