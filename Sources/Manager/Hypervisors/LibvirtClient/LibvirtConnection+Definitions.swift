import CLibvirt
private import Glibc
package import ManagerAPI

/// The metadata of a domain's snapshots and checkpoints, each as libvirt's XML.
package struct DomainHistory: Hashable, Sendable {
    package var snapshots: [String] = []
    /// The name of the snapshot that the present state derives from.
    package var current: String?
    package var checkpoints: [String] = []

    package init() {}
}

/// What libvirt stores of domains.
extension LibvirtConnection {
    /// The domains that have a stored definition, without saying whether they run.
    package func definedDomains() throws(LibvirtError) -> [KnownDomain] {
        let autostarted = Set(try autostarted().map(\.uuid))
        return try unsafe list(VIR_CONNECT_LIST_DOMAINS_PERSISTENT.rawValue) { domain in
            guard let uuid = unsafe LibvirtConnection.uuid(of: domain),
                let name = unsafe virDomainGetName(domain)
            else { return nil }
            var known = unsafe KnownDomain(name: String(cString: name), uuid: uuid, memoryMiB: 0)
            known.autostarts = autostarted.contains(uuid)
            return known
        }
    }

    /// The UUIDs of the domains that have a managed save image.
    package func savedUUIDs() throws(LibvirtError) -> [String] {
        try unsafe list(VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE.rawValue) {
            unsafe LibvirtConnection.uuid(of: $0)
        }
    }

    /// The corresponding C function is `virDomainDefineXML`.
    package func define(_ xml: String) throws(LibvirtError) {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainDefineXML(connection, xml) else {
            throw LibvirtError.last("define a domain")
        }
        unsafe virDomainFree(domain)
    }

    /// Removes what this host alone keeps of a domain, unless it runs.
    ///
    /// With other flags, libvirt deletes UEFI variables and TPM state that may be shared.
    package func undefine(_ uuid: String) throws(LibvirtError) {
        let flags =
            VIR_DOMAIN_UNDEFINE_MANAGED_SAVE.rawValue | VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA.rawValue
            | VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA.rawValue | VIR_DOMAIN_UNDEFINE_KEEP_NVRAM.rawValue
            | VIR_DOMAIN_UNDEFINE_KEEP_TPM.rawValue
        try unsafe call(uuid, "undefine") { domain in
            unsafe virDomainIsActive(domain) == 0 ? virDomainUndefineFlags(domain, flags) : 0
        }
    }

    /// The corresponding C function is `virDomainManagedSaveRemove`.
    package func removeManagedSave(_ uuid: String) throws(LibvirtError) {
        guard hasManagedSave(uuid) else { return }
        try unsafe call(uuid, "remove a managed save") { unsafe virDomainManagedSaveRemove($0, 0) }
    }

    /// The corresponding C function is `virDomainSetAutostart`.
    package func setAutostart(_ uuid: String, _ isOn: Bool) throws(LibvirtError) {
        try unsafe call(uuid, "autostart") { unsafe virDomainSetAutostart($0, isOn ? 1 : 0) }
    }

    /// The corresponding C function is `virDomainCreate`.
    package func start(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "start") { unsafe virDomainCreate($0) }
    }

    // MARK: Snapshots and checkpoints

    /// Reads the metadata; checkpoints come without their copy of the definition.
    package func history(of uuid: String) throws(LibvirtError) -> DomainHistory {
        var history = DomainHistory()
        try unsafe eachSnapshot(of: uuid) { snapshot in
            let text = unsafe virDomainSnapshotGetXMLDesc(snapshot, VIR_DOMAIN_SNAPSHOT_XML_SECURE.rawValue)
            guard let text = unsafe LibvirtConnection.consumeString(text) else { return -1 }
            history.snapshots.append(text)
            if unsafe virDomainSnapshotIsCurrent(snapshot, 0) == 1 {
                history.current = unsafe String(cString: virDomainSnapshotGetName(snapshot))
            }
            return 0
        }
        try unsafe each(of: uuid, virDomainListAllCheckpoints, virDomainCheckpointFree) { checkpoint in
            let text = unsafe virDomainCheckpointGetXMLDesc(
                checkpoint,
                VIR_DOMAIN_CHECKPOINT_XML_NO_DOMAIN.rawValue
            )
            guard let text = unsafe LibvirtConnection.consumeString(text) else { return -1 }
            history.checkpoints.append(text)
            return 0
        }
        // libvirt lists snapshots and checkpoints in any order.
        history.snapshots.sort()
        history.checkpoints.sort()
        return history
    }

    /// Removes the metadata of all snapshots, and leaves their data.
    package func forgetSnapshots(of uuid: String) throws(LibvirtError) {
        try unsafe eachSnapshot(of: uuid) {
            unsafe virDomainSnapshotDelete($0, VIR_DOMAIN_SNAPSHOT_DELETE_METADATA_ONLY.rawValue)
        }
    }

    /// Tells libvirt of a snapshot whose data exists; its parent must be known already.
    package func redefineSnapshot(_ xml: String, of uuid: String, isCurrent: Bool) throws(LibvirtError) {
        let flags =
            VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE.rawValue
            | (isCurrent ? VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT.rawValue : 0)
        try unsafe call(uuid, "redefine a snapshot") { domain in
            unsafe virDomainSnapshotCreateXML(domain, xml, flags).map { unsafe virDomainSnapshotFree($0) }
                ?? -1
        }
    }

    /// Tells libvirt of a checkpoint.
    ///
    /// Only a running domain can be asked whether its bitmaps are intact.
    package func redefineCheckpoint(_ xml: String, of uuid: String, validates: Bool) throws(LibvirtError) {
        let flags =
            VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE.rawValue
            | (validates ? VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE_VALIDATE.rawValue : 0)
        try unsafe call(uuid, "redefine a checkpoint") { domain in
            unsafe virDomainCheckpointCreateXML(domain, xml, flags).map { unsafe virDomainCheckpointFree($0) }
                ?? -1
        }
    }

    /// Deletes a checkpoint with what is left of its bitmaps, or else only its metadata.
    package func deleteCheckpoint(_ name: String, of uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "delete a checkpoint") { domain in
            guard let checkpoint = unsafe virDomainCheckpointLookupByName(domain, name, 0) else { return -1 }
            defer { unsafe virDomainCheckpointFree(checkpoint) }
            guard unsafe virDomainCheckpointDelete(checkpoint, 0) < 0 else { return 0 }
            return unsafe virDomainCheckpointDelete(
                checkpoint,
                VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY.rawValue
            )
        }
    }

    private func eachSnapshot(of uuid: String, _ body: (OpaquePointer) -> Int32) throws(LibvirtError) {
        try unsafe each(of: uuid, virDomainListAllSnapshots, virDomainSnapshotFree, body)
    }

    private func each(
        of uuid: String,
        _ listAll: (OpaquePointer?, UnsafeMutablePointer<UnsafeMutablePointer<OpaquePointer?>?>?, UInt32) ->
            Int32,
        _ release: (OpaquePointer?) -> Int32,
        _ body: (OpaquePointer) -> Int32
    ) throws(LibvirtError) {
        var failure: LibvirtError?
        try unsafe call(uuid, "list snapshots or checkpoints") { domain in
            var found: UnsafeMutablePointer<OpaquePointer?>?
            let count = unsafe listAll(domain, &found, 0)
            guard let list = unsafe found else { return count }
            // This function must free each of the `count` items, and then the list.
            defer { unsafe free(list) }
            for index in 0..<Int(count) {
                guard let item = unsafe list[index] else { continue }
                if failure == nil, unsafe body(item) < 0 {
                    failure = LibvirtError.last("use a snapshot or checkpoint")
                }
                _ = unsafe release(item)
            }
            return 0
        }
        if let failure { throw failure }
    }
}
