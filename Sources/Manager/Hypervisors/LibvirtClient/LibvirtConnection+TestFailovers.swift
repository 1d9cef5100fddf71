import CLibvirt
import ManagerAPI

/// Test VMs, versions and the note about media.
extension LibvirtConnection {
    /// Starts a domain paused; libvirt destroys it when this connection closes, also at a crash.
    ///
    /// The corresponding C function is `virDomainCreateXML`.
    func createTestVM(_ xml: String) throws(LibvirtError) {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        let flags = VIR_DOMAIN_START_PAUSED.rawValue | VIR_DOMAIN_START_AUTODESTROY.rawValue
        guard let domain = unsafe virDomainCreateXML(connection, xml, flags) else {
            throw LibvirtError.last("create a domain")
        }
        unsafe virDomainFree(domain)
    }

    /// Destroys the test VM, if there is one.
    func removeTestVM() {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainLookupByName(connection, TestVM.name) else { return }
        defer { unsafe virDomainFree(domain) }
        if unsafe LibvirtConnection.isTestVM(domain) { unsafe virDomainDestroy(domain) }
    }

    static func isTestVM(_ domain: OpaquePointer) -> Bool {
        unsafe uuid(of: domain)?.hasPrefix(TestVM.uuidPrefix) == true
    }

    /// The versions, without the machine types; nil if libvirt does not say.
    ///
    /// The corresponding C function is `virConnectGetVersion`.
    func versions() -> HypervisorVersions? {
        guard let libvirt = libvirtVersion() else { return nil }
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        var qemu: UInt = 0
        guard unsafe virConnectGetVersion(connection, &qemu) == 0 else { return nil }
        var versions = HypervisorVersions()
        versions.libvirt = libvirt
        versions.qemu = LibvirtConnection.parts(ofVersion: qemu)
        return versions
    }

    /// The version of libvirt's daemon; asking for it starts no emulator.
    ///
    /// The corresponding C function is `virConnectGetLibVersion`.
    func libvirtVersion() -> [Int]? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        var number: UInt = 0
        guard unsafe virConnectGetLibVersion(connection, &number) == 0 else { return nil }
        return LibvirtConnection.parts(ofVersion: number)
    }

    private static func parts(ofVersion number: UInt) -> [Int] {
        [1_000_000, 1000, 1].map { Int(number / $0 % 1000) }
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
