import CLibvirt
import ManagerAPI

/// Stand-ins, versions and the note about media.
extension LibvirtConnection {
    /// Starts a domain paused; libvirt destroys it when this connection closes, also at a crash.
    ///
    /// The corresponding C function is `virDomainCreateXML`.
    func createStandIn(_ xml: String) throws(LibvirtError) {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        let flags = VIR_DOMAIN_START_PAUSED.rawValue | VIR_DOMAIN_START_AUTODESTROY.rawValue
        guard let domain = unsafe virDomainCreateXML(connection, xml, flags) else {
            throw LibvirtError.last("create a domain")
        }
        unsafe virDomainFree(domain)
    }

    /// Destroys the stand-in, if there is one.
    func removeStandIn() {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainLookupByName(connection, StandIn.name) else { return }
        defer { unsafe virDomainFree(domain) }
        if unsafe LibvirtConnection.isStandIn(domain) { unsafe virDomainDestroy(domain) }
    }

    static func isStandIn(_ domain: OpaquePointer) -> Bool {
        unsafe uuid(of: domain)?.hasPrefix(StandIn.uuidPrefix) == true
    }

    /// The versions, without the machine types; nil if libvirt does not say.
    ///
    /// The corresponding C functions are `virConnectGetLibVersion` and `virConnectGetVersion`.
    func versions() -> HypervisorVersions? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        var libvirt: UInt = 0
        var qemu: UInt = 0
        guard unsafe virConnectGetLibVersion(connection, &libvirt) == 0,
            unsafe virConnectGetVersion(connection, &qemu) == 0
        else { return nil }
        func parts(_ number: UInt) -> [Int] { [1_000_000, 1000, 1].map { Int(number / $0 % 1000) } }
        var versions = HypervisorVersions()
        versions.libvirt = parts(libvirt)
        versions.qemu = parts(qemu)
        return versions
    }

    /// Replaces `XMLTree.owedMedia` of the running domain.
    ///
    /// The corresponding C function is `virDomainSetMetadata`.
    func setOwedMedia(_ owed: [String: String], of uuid: String) throws(LibvirtError) {
        let (note, kind) = (XMLTree.mediaNote, Int32(VIR_DOMAIN_METADATA_ELEMENT.rawValue))
        let (text, live) = (XMLTree(note.name, owed).document, VIR_DOMAIN_AFFECT_LIVE.rawValue)
        try unsafe call(uuid, "change the metadata of") { domain in
            guard !owed.isEmpty else {
                return unsafe virDomainSetMetadata(domain, kind, nil, nil, note.uri, live)
            }
            return unsafe virDomainSetMetadata(domain, kind, text, note.prefix, note.uri, live)
        }
    }
}
