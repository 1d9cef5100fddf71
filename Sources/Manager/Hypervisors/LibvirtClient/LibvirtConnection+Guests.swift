import CLibvirt

/// Definitions, and calls into running guests.
extension LibvirtConnection {
    package enum TextKind {
        /// Everything about the running domain, including its block jobs.
        case state
        /// The running domain, without what belongs to this run on this host.
        case live
        /// What libvirt itself would start next.
        case stored
    }

    /// The corresponding C function is `virDomainGetXMLDesc`.
    package func text(of uuid: String, _ kind: TextKind) throws(LibvirtError) -> String {
        var flags = VIR_DOMAIN_XML_SECURE.rawValue
        if kind != .state { flags |= VIR_DOMAIN_XML_MIGRATABLE.rawValue }
        if kind == .stored { flags |= VIR_DOMAIN_XML_INACTIVE.rawValue }
        var text: String?
        try unsafe call(uuid, "describe") { domain in
            text = unsafe LibvirtConnection.consumeString(virDomainGetXMLDesc(domain, flags))
            return text == nil ? -1 : 0
        }
        return text ?? ""
    }

    /// The targets of the disks that have an I/O error other than "no space"; empty if libvirt does not say.
    ///
    /// The corresponding C function is `virDomainGetDiskErrors`.
    func failedDisks(of uuid: String) -> [String] {
        var targets: [String] = []
        try? unsafe call(uuid, "list the disk errors of") { domain in
            var errors = unsafe [virDomainDiskError](repeating: virDomainDiskError(), count: 64)
            // libvirt fills at most 64 entries, whose names the caller frees.
            let count = unsafe virDomainGetDiskErrors(domain, &errors, 64, 0)
            for index in 0..<Int(max(count, 0)) {
                guard let target = unsafe LibvirtConnection.consumeString(errors[index].disk),
                    unsafe errors[index].error == VIR_DOMAIN_DISK_ERROR_UNSPEC.rawValue
                else { continue }
                targets.append(target)
            }
            return min(count, 0)
        }
        return targets
    }

    /// Checks a definition against this host's emulator, and starts nothing.
    ///
    /// The corresponding C function is `virConnectDomainXMLToNative`.
    package func validate(_ definition: XMLTree) throws(LibvirtError) {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        let xml = definition.withoutPassedCards.document
        guard
            unsafe LibvirtConnection.consumeString(
                virConnectDomainXMLToNative(connection, "qemu-argv", xml, 0)
            ) == nil
        else { return }
        throw LibvirtError.last("check a definition")
    }

    /// The name under which libvirt knows this UUID; nil if it does not.
    package func name(of uuid: String) -> String? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainLookupByUUIDString(connection, uuid) else { return nil }
        defer { unsafe virDomainFree(domain) }
        return unsafe String(cString: virDomainGetName(domain))
    }

    package func hasDomain(named name: String) -> Bool {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainLookupByName(connection, name) else { return false }
        unsafe virDomainFree(domain)
        return true
    }

    /// Where a volume is.
    ///
    /// A storage pool is refreshed if it does not list the volume, which another host made.
    package func path(ofVolume name: String, in poolName: String) throws(LibvirtError) -> String {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let pool = unsafe virStoragePoolLookupByName(connection, poolName) else {
            throw LibvirtError.last("look up a storage pool")
        }
        defer { unsafe virStoragePoolFree(pool) }
        var found = unsafe virStorageVolLookupByName(pool, name)
        if unsafe found == nil, unsafe virStoragePoolRefresh(pool, 0) == 0 {
            unsafe found = virStorageVolLookupByName(pool, name)
        }
        guard let volume = unsafe found else { throw LibvirtError.last("look up a volume") }
        defer { unsafe virStorageVolFree(volume) }
        return unsafe LibvirtConnection.consumeString(virStorageVolGetPath(volume)) ?? ""
    }

    /// The corresponding C function is `virStoragePoolGetXMLDesc`.
    package func text(ofPool name: String) -> String? {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let pool = unsafe virStoragePoolLookupByName(connection, name) else { return nil }
        defer { unsafe virStoragePoolFree(pool) }
        return unsafe LibvirtConnection.consumeString(virStoragePoolGetXMLDesc(pool, 0))
    }

    /// The corresponding C function is `virDomainHasManagedSaveImage`.
    package func hasManagedSave(_ uuid: String) -> Bool {
        unsafe number(of: uuid) { unsafe virDomainHasManagedSaveImage($0, 0) } == 1
    }

    /// What a call returns for a domain; 0 after an error.
    private func number(of uuid: String, _ body: (OpaquePointer) -> Int32) -> Int {
        var answer: Int32 = 0
        try? unsafe call(uuid, "ask") { domain in
            answer = unsafe body(domain)
            return answer
        }
        return Int(max(answer, 0))
    }

    /// The corresponding C function is `virDomainPMWakeup`.
    package func wake(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "wake") { unsafe virDomainPMWakeup($0, 0) }
    }

    /// Changes a device of the running domain.
    ///
    /// The corresponding C function is `virDomainUpdateDeviceFlags`.
    package func updateDevice(_ xml: String, of uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "change a device of") {
            unsafe virDomainUpdateDeviceFlags($0, xml, VIR_DOMAIN_AFFECT_LIVE.rawValue)
        }
    }

    /// Has QEMU send a frame from each of the guest's MAC addresses, as it does after a migration.
    func announceAddresses(of uuid: String) throws(LibvirtError) {
        let command = """
            {"execute": "announce-self", "arguments": {"initial": 50, "max": 2000, "rounds": 6, "step": 400}}
            """
        try monitorCommand(command, to: uuid, "announce the addresses of")
    }

    /// Sends a QMP command for which libvirt has no call, and returns QEMU's reply.
    ///
    /// libvirt marks the domain as tainted. The corresponding C function is `virDomainQemuMonitorCommand`.
    @discardableResult
    func monitorCommand(_ command: String, to uuid: String, _ attempt: String) throws(LibvirtError) -> String
    {
        var reply: String?
        try unsafe call(uuid, attempt) { domain in
            var answer: UnsafeMutablePointer<CChar>?
            defer { reply = unsafe LibvirtConnection.consumeString(answer) }
            return unsafe virDomainQemuMonitorCommand(domain, command, &answer, 0)
        }
        return reply ?? ""
    }

    /// The corresponding C function is `virDomainAbortJob`.
    package func abortJob(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "abort") { unsafe virDomainAbortJob($0) }
    }

    /// Whether the domain is active here, and has no outgoing migration.
    ///
    /// libvirt begins that job before it asks the destination. The corresponding C function is
    /// `virDomainGetJobStats`.
    func keepsRunning(_ uuid: String) throws(LibvirtError) -> Bool {
        guard try domains().contains(where: { $0.uuid == uuid }) else { return false }
        var kind: Int32 = 0
        var count: Int32 = 0
        var operation: Int32 = 0
        var parameters: virTypedParameterPtr?
        // libvirt allocates the list, and the one value is copied before it is freed.
        defer { unsafe virTypedParamsFree(parameters, count) }
        try unsafe call(uuid, "ask about the job of") {
            unsafe virDomainGetJobStats($0, &kind, &parameters, &count, 0)
        }
        unsafe virTypedParamsGetInt(parameters, count, VIR_DOMAIN_JOB_OPERATION, &operation)
        return operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT.rawValue
    }

    /// Asks the guest agent a question; libvirt waits up to 30 s for another caller's job to end.
    ///
    /// It is asked for the time, because a raw ping would taint the domain.
    package func askAgent(_ uuid: String) -> GuestAgentAnswer {
        var seconds: Int64 = 0
        var nanoseconds: UInt32 = 0
        do throws(LibvirtError) {
            try unsafe call(uuid, "ask the agent") { unsafe virDomainGetTime($0, &seconds, &nanoseconds, 0) }
            return .answered
        } catch {
            if error.kind == .busy { return .busy }
            // An agent refuses most commands while a backup has frozen its file systems. That is an answer
            // too.
            return error.description.contains("unable to execute QEMU agent command") ? .answered : .silent
        }
    }

    /// Copies and frees a text that libvirt has allocated.
    static func consumeString(_ text: UnsafeMutablePointer<CChar>?) -> String? {
        defer { unsafe free(text) }
        return unsafe text.map { unsafe String(cString: $0) }
    }
}
