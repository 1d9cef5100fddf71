import CLibvirt
private import Glibc

/// What the host behind a connection has for domains.
extension LibvirtConnection {
    /// The names of the networks that are up.
    ///
    /// The corresponding C function is `virConnectListAllNetworks`.
    package func activeNetworks() throws(LibvirtError) -> [String] {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        var found: UnsafeMutablePointer<virNetworkPtr?>?
        let flags = VIR_CONNECT_LIST_NETWORKS_ACTIVE.rawValue
        let count = unsafe virConnectListAllNetworks(connection, &found, flags)
        guard count >= 0, let list = unsafe found else { throw LibvirtError.last("list networks") }
        // This function must free each of the `count` networks, and then the list.
        defer { unsafe free(list) }
        var names: [String] = []
        for index in 0..<Int(count) {
            guard let network = unsafe list[index] else { continue }
            if let name = unsafe virNetworkGetName(network) { names.append(unsafe String(cString: name)) }
            unsafe virNetworkFree(network)
        }
        return names
    }

    package enum PoolChoice {
        case active
        /// Inactive, although marked to start at the boot.
        case awaitingAutostart
    }

    /// What `virsh pool-dumpxml` shows for each of these storage pools.
    ///
    /// The corresponding C function is `virConnectListAllStoragePools`.
    package func poolTexts(_ choice: PoolChoice) -> [String] {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        var found: UnsafeMutablePointer<virStoragePoolPtr?>?
        let flags =
            choice == .active
            ? VIR_CONNECT_LIST_STORAGE_POOLS_ACTIVE.rawValue
            : VIR_CONNECT_LIST_STORAGE_POOLS_INACTIVE.rawValue
                | VIR_CONNECT_LIST_STORAGE_POOLS_AUTOSTART.rawValue
        let count = unsafe virConnectListAllStoragePools(connection, &found, flags)
        guard count >= 0, let list = unsafe found else { return [] }
        // This function must free each of the `count` pools, and then the list.
        defer { unsafe free(list) }
        var texts: [String] = []
        for index in 0..<Int(count) {
            guard let pool = unsafe list[index] else { continue }
            if let text = unsafe LibvirtConnection.consumeString(virStoragePoolGetXMLDesc(pool, 0)) {
                texts.append(text)
            }
            unsafe virStoragePoolFree(pool)
        }
        return texts
    }

    /// The XML of a network filter; nil if libvirt says that it has none of that name.
    ///
    /// The corresponding C function is `virNWFilterGetXMLDesc`.
    package func text(ofNetworkFilter name: String) throws(LibvirtError) -> String? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let filter = unsafe virNWFilterLookupByName(connection, name) else {
            if virGetLastErrorCode() == VIR_ERR_NO_NWFILTER.rawValue { return nil }
            throw LibvirtError.last("look up a network filter")
        }
        defer { unsafe virNWFilterFree(filter) }
        return unsafe LibvirtConnection.consumeString(virNWFilterGetXMLDesc(filter, 0)) ?? ""
    }

    /// What `virsh capabilities` shows: XML.
    ///
    /// The corresponding C function is `virConnectGetCapabilities`.
    package func capabilities() throws(LibvirtError) -> String {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let text = unsafe LibvirtConnection.consumeString(virConnectGetCapabilities(connection)) else {
            throw LibvirtError.last("ask for capabilities")
        }
        return text
    }

    /// What `virsh domcapabilities` shows: XML.
    ///
    /// The corresponding C function is `virConnectGetDomainCapabilities`.
    package func domainCapabilities() throws(LibvirtError) -> String {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        let answer = unsafe virConnectGetDomainCapabilities(connection, nil, nil, nil, nil, 0)
        guard let text = unsafe LibvirtConnection.consumeString(answer) else {
            throw LibvirtError.last("ask for domain capabilities")
        }
        return text
    }
}
