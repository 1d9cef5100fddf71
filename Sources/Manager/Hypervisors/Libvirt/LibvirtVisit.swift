import ManagerAPI

/// What one short connection to a libvirtd shows.
package enum LibvirtVisit: Sendable, Equatable {
    /// The libvirtd's host UUID, the domains that it starts at boot, and why its hook does not work.
    case answered(hostUUID: String?, autostarted: [String], hookError: String?)
    case failed(String)

    /// Connects, asks and disconnects; it changes nothing.
    ///
    /// It blocks for as long as that libvirtd hangs.
    package init(uri: String, probesHook: Bool) {
        do throws(LibvirtError) {
            let connection = try LibvirtConnection(uri: uri)
            let text = try connection.capabilities()
            self = .answered(
                hostUUID: (try? XMLTree(parsing: text))?["host"]?["uuid"]?.text,
                autostarted: try connection.autostarted().map(\.name).sorted(),
                hookError: probesHook ? connection.probeHook() : nil
            )
        } catch {
            self = .failed(error.description)
        }
    }
}

extension LibvirtConnection {
    /// Tries a start that the manager refuses; returns what happened instead.
    ///
    /// Without the hook, the start fails at its missing kernel.
    fileprivate func probeHook() -> String? {
        let xml = """
            <domain type='qemu'><name>holdfast-hook-probe</name><uuid>\(StartHook.probeUUID)</uuid><memory>4096</memory>
            <os><type>hvm</type><kernel>/nonexistent/holdfast</kernel></os></domain>
            """
        do throws(LibvirtError) {
            _ = try createPaused(xml)
            try destroy(StartHook.probeUUID)
            return "libvirt started the probe"
        } catch {
            guard !error.description.contains(StartHook.probeRefusal) else { return nil }
            return error.description.contains("/nonexistent/holdfast")
                ? "libvirt does not call it" : String(error.description.prefix(300))
        }
    }
}
