import CLibvirt
private import Glibc

/// Networks, storage pools and secrets, one by one.
extension LibvirtConnection {
    /// What libvirt says about a network.
    package struct NetworkState: Sendable {
        package let text: String
        package let isActive: Bool
        package let autostarts: Bool
    }

    /// The corresponding C function is `virNetworkLookupByName`.
    package func network(_ name: String) -> NetworkState? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let network = unsafe virNetworkLookupByName(connection, name) else { return nil }
        defer { unsafe virNetworkFree(network) }
        var autostarts: Int32 = 0
        unsafe virNetworkGetAutostart(network, &autostarts)
        return unsafe NetworkState(
            text: LibvirtConnection.consumeString(virNetworkGetXMLDesc(network, 0)) ?? "",
            isActive: virNetworkIsActive(network) == 1,
            autostarts: autostarts == 1
        )
    }

    /// The corresponding C function is `virNetworkCreate`.
    package func startNetwork(_ name: String) -> Bool {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let network = unsafe virNetworkLookupByName(connection, name) else { return false }
        defer { unsafe virNetworkFree(network) }
        return unsafe virNetworkCreate(network) == 0
    }

    /// The corresponding C function is `virStoragePoolIsActive`.
    package func hasActivePool(_ name: String) -> Bool {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let pool = unsafe virStoragePoolLookupByName(connection, name) else { return false }
        defer { unsafe virStoragePoolFree(pool) }
        return unsafe virStoragePoolIsActive(pool) == 1
    }

    /// The corresponding C function is `virStoragePoolCreate`.
    package func startPool(_ name: String) -> Bool {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let pool = unsafe virStoragePoolLookupByName(connection, name) else { return false }
        defer { unsafe virStoragePoolFree(pool) }
        return unsafe virStoragePoolCreate(pool, 0) == 0
    }

    /// The value of a secret, named as in `HostNeed.secret`; nil for a private one, which nobody can read.
    ///
    /// The corresponding C function is `virSecretGetValue`.
    package func value(ofSecret name: String) throws(LibvirtError) -> [UInt8]? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        let words = name.split(separator: " ", maxSplits: 1).map(String.init)
        let usages = ["ceph": VIR_SECRET_USAGE_TYPE_CEPH, "iscsi": VIR_SECRET_USAGE_TYPE_ISCSI]
        let usage = Int32((words.first.flatMap { usages[$0] } ?? VIR_SECRET_USAGE_TYPE_VOLUME).rawValue)
        let found =
            unsafe words.count == 2
            ? virSecretLookupByUsage(connection, usage, words[1])
            : virSecretLookupByUUIDString(connection, name)
        guard let secret = unsafe found else { throw LibvirtError.last("look up a secret") }
        defer { unsafe virSecretFree(secret) }
        // Do not try to read a private secret, because libvirt would log each refusal.
        let text = unsafe LibvirtConnection.consumeString(virSecretGetXMLDesc(secret, 0))
        guard text?.contains("private='yes'") != true else { return nil }
        var count = 0
        guard let bytes = unsafe virSecretGetValue(secret, &count, 0) else {
            throw LibvirtError.last("read a secret")
        }
        // libvirt has allocated `count` bytes, which this function must free.
        defer { unsafe free(bytes) }
        return unsafe Array(UnsafeBufferPointer(start: bytes, count: count))
    }
}
