import CCeph
import CephAccess
import FoundationEssentials
import Glibc

/// One client of a Ceph cluster.
///
/// Safety: the handle is never shut down, so it is valid until the process ends, and librados allows calls
/// from any thread. Strings and arrays are passed for the length of a call, with their own counts.
@safe
final class CephConnection: @unchecked Sendable {
    let login: CephLogin
    let handle: rados_t?

    /// These settings override ceph.conf, which is written for guests.
    private static let settings = [
        "admin_socket": "", "log_file": "", "log_to_stderr": "false", "err_to_stderr": "false",
        "ms_async_op_threads": "1", "client_mount_timeout": "10", "rados_mon_op_timeout": "10",
        // No timeout: a request that librados gives up may still land, and nobody would learn when.
        "rados_osd_op_timeout": "0",
        // Nobody tells a client that an OSD is down. It asks for the new map when a request is this old.
        "objecter_timeout": "0.5", "objecter_tick_interval": "0.5",
        // Leave a silent monitor after seconds instead of half a minute, and find a new quorum soon.
        "mon_client_ping_interval": "1", "mon_client_ping_timeout": "4",
        "mon_client_hunt_interval_max_multiple": "1",
    ]

    /// Connects; the corresponding C function is `rados_connect`.
    init(_ login: CephLogin) throws(CephError) {
        var made: rados_t? = nil
        var result = unsafe rados_create(&made, login.user)
        guard result == 0 else { throw CephError(connecting: login, code: -result) }
        if let path = login.configuration {
            result = unsafe rados_conf_read_file(made, path)
        } else {
            result = unsafe rados_conf_read_file(made, nil)
            if !login.monitors.isEmpty { result = 0 }
        }
        guard result == 0 else { throw .noConfiguration(login.configuration, code: -result) }
        var settings = CephConnection.settings
        if !login.monitors.isEmpty { settings["mon_host"] = login.monitors.joined(separator: ",") }
        settings["key"] = login.key
        for (name, value) in settings where unsafe rados_conf_set(made, name, value) != 0 {
            throw CephError(.login, "librados refuses its setting \(name)")
        }
        result = unsafe rados_connect(made)
        guard result == 0 else { throw CephError(connecting: login, code: -result) }
        self.login = login
        unsafe handle = made
    }

    /// Throws if `result` is a negative errno; `action` completes "cannot".
    func check(_ result: some BinaryInteger, _ action: @autoclosure () -> String, pool: String? = nil)
        throws(CephError)
    {
        guard result < 0 else { return }
        throw CephError(code: -Int32(result), action: action(), user: login.user, pool: pool)
    }

    /// A context that is valid until the process ends; the corresponding C function is `rados_ioctx_create`.
    func context(pool: String, namespace: String = "") throws(CephError) -> rados_ioctx_t? {
        var context: rados_ioctx_t? = nil
        let result = unsafe rados_ioctx_create(handle, pool, &context)
        guard result != -ENOENT else { throw .noPool(pool) }
        try check(result, "open the pool \(pool)", pool: pool)
        unsafe rados_ioctx_set_namespace(context, namespace)
        return unsafe context
    }

    /// The value that this client has for one of Ceph's settings.
    func setting(_ name: String) -> String? {
        var room = [CChar](repeating: 0, count: 256)
        guard unsafe rados_conf_get(handle, name, &room, 256) == 0 else { return nil }
        return String(decoding: room.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    /// This client's address as `IP:0/NONCE`; the corresponding C function is `rados_getaddrs`.
    func address() throws(CephError) -> String {
        var text: UnsafeMutablePointer<CChar>? = nil
        try check(unsafe rados_getaddrs(handle, &text), "learn its own address")
        // The text ends with 0, and belongs to the caller.
        defer { unsafe free(text) }
        return unsafe text.map { unsafe String(cString: $0) } ?? ""
    }

    // MARK: monitor commands

    /// Sends a command in JSON; `result` is 0 or a negative errno, and `status` is Ceph's sentence.
    ///
    /// The corresponding C functions are `rados_mon_command` and `rados_mgr_command`.
    func command(_ json: String, toManager: Bool = false) -> (result: Int32, output: String, status: String) {
        var output: UnsafeMutablePointer<CChar>? = nil
        var status: UnsafeMutablePointer<CChar>? = nil
        var (outputCount, statusCount) = (0, 0)
        let send = unsafe toManager ? rados_mgr_command : rados_mon_command
        let result = unsafe json.withCString { text in
            var list: UnsafePointer<CChar>? = unsafe text
            return unsafe send(handle, &list, 1, nil, 0, &output, &outputCount, &status, &statusCount)
        }
        // Each buffer has the stated length, and belongs to the caller.
        func consumeString(_ buffer: UnsafeMutablePointer<CChar>?, _ count: Int) -> String {
            defer { unsafe rados_buffer_free(buffer) }
            return unsafe String(decoding: UnsafeRawBufferPointer(start: buffer, count: count), as: UTF8.self)
        }
        return unsafe (result, consumeString(output, outputCount), consumeString(status, statusCount))
    }

    /// Decodes the output of a monitor command without arguments; `min_size` becomes `minSize`.
    func ask<Output: Decodable>(_ prefix: String, as type: Output.Type) throws(CephError) -> Output {
        let answer = command(#"{"prefix":"\#(prefix)","format":"json"}"#)
        try check(answer.result, "run 'ceph \(prefix)'")
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        do { return try decoder.decode(type, from: Data(answer.output.utf8)) } catch {
            throw CephError(.failed, "the output of 'ceph \(prefix)' cannot be read: \(error)")
        }
    }

    // MARK: the blocklist

    /// Whether `address` is `IP:PORT/NONCE`; without a nonce, an entry would hit every client of a host.
    static func isOneClient(_ address: String) -> Bool {
        let parts = address.split(separator: "/", omittingEmptySubsequences: false)
        return parts.count == 2 && UInt32(parts[1]) ?? 0 != 0
            && parts[0].allSatisfy { $0.isHexDigit || ".:[]v".contains($0) }
    }

    /// Blocklists one client; an OSD enforces that only once it has the new map (see `waitForLatestMap`).
    func blocklist(_ address: String, seconds: Int, pool: String? = nil) throws(CephError) {
        guard CephConnection.isOneClient(address) else {
            throw CephError(
                .failed,
                "'\(address)' is not the address of one client, so it is not blocklisted"
            )
        }
        try check(addToBlocklist(address, seconds: seconds), "blocklist the client \(address)", pool: pool)
    }

    /// Throws unless this user may blocklist a client; it adds no entry.
    func proveBlocklisting(pool: String? = nil) throws(CephError) {
        // A monitor checks the capabilities before it reads the address.
        let result = addToBlocklist("nobody/1", seconds: 1)
        if result != -EINVAL { try check(result, "blocklist a dead client", pool: pool) }
    }

    private func addToBlocklist(_ address: String, seconds: Int) -> Int32 {
        command(
            #"{"prefix":"osd blocklist","blocklistop":"add","addr":"\#(address)","expire":\#(seconds).0}"#
        )
        .result
    }

    /// Fetches the newest OSD map.
    ///
    /// Afterwards an OSD serves this client only once it knows every blocklist entry that was made until now.
    func waitForLatestMap() throws(CephError) {
        try check(unsafe rados_wait_for_latest_osdmap(handle), "fetch the OSD map")
    }
}
