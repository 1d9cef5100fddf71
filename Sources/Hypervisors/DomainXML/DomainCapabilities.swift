/// The part of libvirt's domain capabilities that Holdfast uses.
package struct DomainCapabilities: Hashable, Sendable {
    /// The processor models that VMs can have, by name.
    package let cpuModels: Set<String>

    /// Reads what `virsh domcapabilities` shows.
    package init(_ text: String) throws(DomainXMLError) {
        var walk = XMLWalk(text)
        var models: Set<String> = []
        var isUsable = false
        while let event = try walk.next() {
            guard walk.place == ["domainCapabilities", "cpu", "mode", "model"] else { continue }
            switch event {
            case .open(_, let attributes): isUsable = attributes["usable"] == "yes"
            case .text(let name): if isUsable { models.insert(name) }
            case .close: break
            }
        }
        cpuModels = models
    }
}
