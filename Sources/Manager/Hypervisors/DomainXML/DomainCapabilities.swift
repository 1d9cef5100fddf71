/// The part of libvirt's domain capabilities that Holdfast uses.
package struct DomainCapabilities: Hashable, Sendable {
    /// The processor models that VMs can have, by name.
    package let cpuModels: Set<String>

    /// Reads what `virsh domcapabilities` shows.
    package init(_ text: String) throws(DomainXMLError) {
        let models = try XMLTree(parsing: text)["cpu"]?.all("mode").flatMap { $0.all("model") } ?? []
        cpuModels = Set(models.filter { $0.attributes["usable"] == "yes" }.map(\.text))
    }
}
