/// What one short connection to a libvirtd shows.
package enum LibvirtVisit: Sendable, Equatable {
    /// Its host UUID, and the domains that it starts at boot.
    case answered(hostUUID: String?, autostarted: [String])
    case failed(String)

    /// Connects, asks and disconnects; it changes nothing.
    ///
    /// It blocks for as long as that libvirtd hangs.
    package init(uri: String) {
        do throws(LibvirtError) {
            let connection = try LibvirtConnection(uri: uri)
            let text = try connection.capabilities()
            self = .answered(
                hostUUID: (try? XMLTree(parsing: text))?["host"]?["uuid"]?.text,
                autostarted: try connection.autostarted().map(\.name).sorted()
            )
        } catch {
            self = .failed(error.description)
        }
    }
}
