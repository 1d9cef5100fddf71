import CLibvirt
private import Glibc
import ManagerAPI
import Synchronization

/// A connection to libvirt; any thread may call it, and each call waits for libvirt.
///
/// If libvirtd is silent for `timeoutSeconds`, the connection and all pending calls fail. Only opening a
/// socket can wait longer: as long as libvirtd hangs. Each call looks up its domain by uuid, so the sockets
/// are the only libvirt objects that outlive a call.
@safe package final class LibvirtConnection: @unchecked Sendable {
    private let uri: String
    /// The first socket, which also gets the events.
    private let main: OpaquePointer
    /// The addresses of the sockets that no call uses.
    ///
    /// Calls do not share a socket: libvirt 9.0's client library has crashed on that, and libvirtd serves
    /// only five calls of a socket at a time.
    private let idle: Mutex<[UInt]>
    private static let idleLimit = 3

    /// How long libvirtd may be silent.
    package static let timeoutSeconds = 15
    private static let keepaliveInterval: Int32 = 3
    private static let keepaliveCount: UInt32 = 4

    /// Connects, for a few questions.
    ///
    /// The corresponding C function is `virConnectOpen`.
    package init(uri: String) throws(LibvirtError) {
        try LibvirtEvents.begin()
        self.uri = uri
        unsafe main = try LibvirtConnection.open(uri)
        idle = unsafe Mutex([UInt(bitPattern: main)])
    }

    private static func open(_ uri: String) throws(LibvirtError) -> OpaquePointer {
        guard let connection = unsafe virConnectOpen(uri) else {
            throw LibvirtError.last("connect to \(uri)")
        }
        // Ignore a failure: the test driver has no keepalive, but it is no daemon and cannot hang.
        _ = unsafe virConnectSetKeepAlive(connection, keepaliveInterval, keepaliveCount)
        return unsafe connection
    }

    /// A socket for one call; if the main socket has broken, that is returned, so that the call fails.
    func borrow() -> OpaquePointer {
        while isAlive {
            let address = idle.withLock { $0.popLast() }
            let spare = unsafe address.flatMap { unsafe OpaquePointer(bitPattern: $0) }
            guard let socket = unsafe spare ?? (try? LibvirtConnection.open(uri)) else { break }
            if isAlive, unsafe virConnectIsAlive(socket) == 1 { return unsafe socket }
            if unsafe socket != main { unsafe virConnectClose(socket) }
            if address == nil { break }
        }
        return unsafe main
    }

    func giveBack(_ socket: OpaquePointer) {
        let (address, isMain) = unsafe (UInt(bitPattern: socket), socket == main)
        let isKept = idle.withLock { idle in
            guard isMain || idle.count < LibvirtConnection.idleLimit else { return false }
            if !idle.contains(address) { idle.append(address) }
            return true
        }
        if !isKept { unsafe virConnectClose(socket) }
    }

    /// Connects; `changed` is called on a thread of libvirt's for each change of a domain's incarnation.
    package convenience init(
        uri: String,
        changed: @escaping @Sendable (DomainEvent) -> Void
    ) throws(LibvirtError) {
        try self.init(uri: uri)
        let listener = unsafe Unmanaged.passRetained(DomainListener(changed))
        let number = unsafe hf_libvirt_watch(
            main,
            DomainListener.callback,
            listener.toOpaque(),
            DomainListener.release
        )
        guard number >= 0 else {
            // The registration failed, so release the listener here. `deinit` closes the connection.
            unsafe listener.release()
            throw LibvirtError.last("watch domains")
        }
        for id in [
            VIR_DOMAIN_EVENT_ID_DEVICE_ADDED, VIR_DOMAIN_EVENT_ID_DEVICE_REMOVED,
            VIR_DOMAIN_EVENT_ID_BLOCK_JOB_2, VIR_DOMAIN_EVENT_ID_IO_ERROR_REASON,
        ] {
            // Each registration holds the listener once.
            unsafe hf_libvirt_watch_also(
                main,
                id,
                DomainListener.callback,
                listener.retain().toOpaque(),
                DomainListener.release
            )
        }
        unsafe hf_libvirt_watch_power(
            main,
            DomainListener.callback,
            listener.retain().toOpaque(),
            DomainListener.release
        )
    }

    deinit {
        for address in Set(idle.withLock { $0 } + [unsafe UInt(bitPattern: main)]) {
            unsafe virConnectClose(OpaquePointer(bitPattern: address))
        }
    }

    /// Whether libvirtd still answers, as far as is known.
    package var isAlive: Bool { unsafe virConnectIsAlive(main) == 1 }

    // MARK: Listing

    /// The active domains, including incoming ones.
    ///
    /// `known` spares the questions about a domain, by its UUID, name and id. The corresponding C function is
    /// `virConnectListAllDomains`.
    package func domains(known: (String, String, Int32) -> LibvirtDomain? = { _, _, _ in nil })
        throws(LibvirtError) -> [LibvirtDomain]
    {
        try unsafe list(VIR_CONNECT_LIST_DOMAINS_ACTIVE.rawValue) { domain in
            guard let uuid = unsafe LibvirtConnection.uuid(of: domain),
                let name = unsafe virDomainGetName(domain)
            else { return nil }
            return unsafe known(uuid, String(cString: name), Int32(bitPattern: virDomainGetID(domain)))
                ?? LibvirtConnection.describe(domain)
        }.sorted { $0.uuid < $1.uuid }
    }

    /// Nil unless the domain is active.
    func domain(_ uuid: String) throws(LibvirtError) -> LibvirtDomain? {
        var found: LibvirtDomain?
        try unsafe call(uuid, "ask for the state") { domain in
            found = unsafe LibvirtConnection.describe(domain)
            return unsafe found != nil || virDomainIsActive(domain) == 0 ? 0 : -1
        }
        return found
    }

    /// The definitions that libvirt would start by itself.
    package func autostarted() throws(LibvirtError) -> [AutostartedDomain] {
        let flags = VIR_CONNECT_LIST_DOMAINS_PERSISTENT.rawValue | VIR_CONNECT_LIST_DOMAINS_AUTOSTART.rawValue
        return try unsafe list(flags) { domain in
            guard let uuid = unsafe LibvirtConnection.uuid(of: domain),
                let name = unsafe virDomainGetName(domain)
            else { return nil }
            return unsafe AutostartedDomain(name: String(cString: name), uuid: uuid)
        }
    }

    /// The UUIDs of all domains, running or not.
    package func allUUIDs() throws(LibvirtError) -> [String] {
        try unsafe list(0) { unsafe LibvirtConnection.uuid(of: $0) }
    }

    /// The list leaves out a test VM, which is no guest.
    func list<Item>(_ flags: UInt32, _ take: (OpaquePointer) -> Item?) throws(LibvirtError) -> [Item] {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        var found: UnsafeMutablePointer<virDomainPtr?>?
        let count = unsafe virConnectListAllDomains(connection, &found, flags)
        guard count >= 0, let list = unsafe found else { throw LibvirtError.last("list domains") }
        // This function must free each of the `count` domains, and then the list.
        defer { unsafe free(list) }
        var items: [Item] = []
        for index in 0..<Int(count) {
            guard let domain = unsafe list[index] else { continue }
            if unsafe !LibvirtConnection.isTestVM(domain), let item = unsafe take(domain) {
                items.append(item)
            }
            unsafe virDomainFree(domain)
        }
        return items
    }

    /// The domain; nil when it ended meanwhile.
    private static func describe(_ domain: OpaquePointer) -> LibvirtDomain? {
        guard let uuid = unsafe uuid(of: domain), let name = unsafe virDomainGetName(domain) else {
            return nil
        }
        var state: Int32 = 0
        var reason: Int32 = 0
        guard unsafe virDomainGetState(domain, &state, &reason, 0) == 0 else { return nil }
        let known: LibvirtDomain.State
        switch virDomainState(rawValue: UInt32(bitPattern: state)) {
        case VIR_DOMAIN_PAUSED, VIR_DOMAIN_PMSUSPENDED: known = .paused
        case VIR_DOMAIN_SHUTDOWN: known = .shuttingDown
        case VIR_DOMAIN_CRASHED: known = .crashed
        case VIR_DOMAIN_SHUTOFF: return nil
        default: known = .running
        }
        let isIncoming = known == .paused && reason == Int32(VIR_DOMAIN_PAUSED_MIGRATION.rawValue)
        var described = unsafe LibvirtDomain(
            name: String(cString: name),
            uuid: uuid,
            id: Int32(bitPattern: virDomainGetID(domain)),
            state: known,
            isIncoming: isIncoming,
            memoryMiB: Int(virDomainGetMaxMemory(domain) / 1024)
        )
        described.isPersistent = unsafe virDomainIsPersistent(domain) == 1
        described.migration = migration(state: state, reason: reason)
        if state == VIR_DOMAIN_PMSUSPENDED.rawValue {
            described.pause = .asleep
        } else if known == .paused {
            if reason == VIR_DOMAIN_PAUSED_IOERROR.rawValue { described.pause = .diskError }
            if reason == VIR_DOMAIN_PAUSED_USER.rawValue { described.pause = .person }
        }
        return described
    }

    private static func migration(state: Int32, reason: Int32) -> Guest.Migration? {
        switch (UInt32(bitPattern: state), UInt32(bitPattern: reason)) {
        case (VIR_DOMAIN_PAUSED.rawValue, VIR_DOMAIN_PAUSED_MIGRATION.rawValue): .paused
        case (VIR_DOMAIN_PAUSED.rawValue, VIR_DOMAIN_PAUSED_POSTCOPY.rawValue),
            (VIR_DOMAIN_RUNNING.rawValue, VIR_DOMAIN_RUNNING_POSTCOPY.rawValue):
            .postCopy
        case (VIR_DOMAIN_PAUSED.rawValue, VIR_DOMAIN_PAUSED_POSTCOPY_FAILED.rawValue),
            (VIR_DOMAIN_RUNNING.rawValue, VIR_DOMAIN_RUNNING_POSTCOPY_FAILED.rawValue):
            .postCopyInterrupted
        default: nil
        }
    }

    static func uuid(of domain: OpaquePointer) -> String? {
        // libvirt writes 36 characters and a zero byte: VIR_UUID_STRING_BUFLEN is 37.
        var text = [CChar](repeating: 0, count: 37)
        guard unsafe virDomainGetUUIDString(domain, &text) == 0 else { return nil }
        return String(decoding: text.prefix(36).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    // MARK: Doing

    /// Starts a domain paused, with this XML for one run.
    ///
    /// A stored definition stays as it is.
    ///
    /// The corresponding C function is `virDomainCreateXML`.
    package func createPaused(_ xml: String) throws(LibvirtError) -> LibvirtDomain {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainCreateXML(connection, xml, VIR_DOMAIN_START_PAUSED.rawValue) else {
            throw LibvirtError.last("create a domain")
        }
        defer { unsafe virDomainFree(domain) }
        guard let described = unsafe LibvirtConnection.describe(domain) else {
            throw LibvirtError(.connection, "it ended as soon as it was there")
        }
        return described
    }

    /// Resumes a paused domain.
    ///
    /// The corresponding C function is `virDomainResume`.
    package func resume(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "resume") { unsafe virDomainResume($0) }
    }

    /// Presses the power button.
    ///
    /// The corresponding C function is `virDomainShutdown`.
    package func shutDown(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "shut down") { unsafe virDomainShutdown($0) }
    }

    /// Ends the domain at once.
    ///
    /// The corresponding C function is `virDomainDestroy`.
    package func destroy(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "destroy") { unsafe virDomainDestroy($0) }
    }

    /// Migrates a running domain to another host's libvirtd, where it arrives paused.
    ///
    /// On return the domain has left or still runs here. After an error it may also be paused here. `resume`
    /// is then safe, because the destination's copy was never resumed. The corresponding C function is
    /// `virDomainMigrateToURI3`.
    package func migrate(_ uuid: String, to uri: String, as definition: String? = nil) throws(LibvirtError) {
        var flags =
            VIR_MIGRATE_LIVE.rawValue | VIR_MIGRATE_PEER2PEER.rawValue | VIR_MIGRATE_PAUSED.rawValue
            | VIR_MIGRATE_ABORT_ON_ERROR.rawValue | VIR_MIGRATE_AUTO_CONVERGE.rawValue
        // In the tunnel the guest's memory is encrypted, and needs neither a further port nor a name in DNS.
        if uri.hasPrefix(SSHKeys.uriPrefix) { flags |= VIR_MIGRATE_TUNNELLED.rawValue }
        var parameters: virTypedParameterPtr?
        var count: Int32 = 0
        var room: Int32 = 0
        // libvirt copies the text into a list that this function must free.
        defer { unsafe virTypedParamsFree(parameters, count) }
        if let definition {
            unsafe virTypedParamsAddString(&parameters, &count, &room, VIR_MIGRATE_PARAM_DEST_XML, definition)
        }
        try unsafe call(uuid, "migrate") {
            unsafe virDomainMigrateToURI3($0, uri, parameters, UInt32(count), flags)
        }
    }

    func call(_ uuid: String, _ attempt: String, _ body: (OpaquePointer) -> Int32) throws(LibvirtError) {
        let connection = unsafe borrow()
        defer { unsafe giveBack(connection) }
        guard let domain = unsafe virDomainLookupByUUIDString(connection, uuid) else {
            throw LibvirtError.last("look up \(uuid)")
        }
        let outcome = unsafe body(domain)
        // Read the error now, because the thread's next call replaces it.
        let error = outcome < 0 ? LibvirtError.last(attempt) : nil
        unsafe virDomainFree(domain)
        if let error { throw error }
    }
}
