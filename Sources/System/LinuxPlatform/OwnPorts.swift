import CLinux

/// A snapshot of this host's ports (network interfaces) and their addresses, for ordinary threads.
package struct OwnPorts: Sendable {
    /// The names of all ports, in the kernel's order.
    package private(set) var names: [String] = []
    /// Every address, with the port that has it.
    package private(set) var addresses: [(port: String, family: Int32, bytes: [UInt8])] = []

    /// Takes the snapshot.
    ///
    /// The corresponding C function is `getifaddrs`.
    package init() throws(SystemError) {
        var list = [hf_own_address](repeating: hf_own_address(), count: 256)
        var count = try OwnPorts.read(&list)
        while count > list.count {
            list = Array(repeating: hf_own_address(), count: count + 64)
            count = try OwnPorts.read(&list)
        }
        for entry in list.prefix(count) {
            // Both tuples have 16 initialised bytes.
            let name = unsafe withUnsafeBytes(of: entry.name) { raw in
                unsafe String(decoding: raw.prefix { $0 != 0 }, as: UTF8.self)
            }
            if !names.contains(name) { names.append(name) }
            let byteCount = entry.address.family == 4 ? 4 : 16
            guard entry.address.family != 0 else { continue }
            let bytes = unsafe withUnsafeBytes(of: entry.address.bytes) { raw in
                unsafe Array(raw.prefix(byteCount))
            }
            addresses.append((name, entry.address.family, bytes))
        }
    }

    private static func read(_ list: inout [hf_own_address]) throws(SystemError) -> Int {
        let count = unsafe list.withUnsafeMutableBufferPointer { room in
            // At most `count` entries are written.
            unsafe hf_own_addresses(room.baseAddress, Int32(room.count))
        }
        guard count >= 0 else { throw SystemError("getifaddrs", "this host", result: count) }
        return Int(count)
    }

    /// The port that has this address of 4 or 16 bytes; `zone` limits the search to one port.
    ///
    /// All of 127.0.0.0/8 belongs to the loopback port, which lists one of them.
    package func port(having bytes: [UInt8], zone: String? = nil) -> String? {
        if bytes.count == 4, bytes[0] == 127 { return "lo" }
        return addresses.first { $0.bytes == bytes && (zone == nil || zone == $0.port) }?.port
    }

    /// Every address as text.
    package var hosts: [String] { addresses.compactMap { SocketAddress(bytes: $0.bytes, port: 0)?.host } }

    /// Every address of the same kind, IPv4 or IPv6, for messages: `10.77.0.1 (eth0)`.
    package func list(ofByteCount byteCount: Int) -> [String] {
        addresses.filter { $0.bytes.count == byteCount }.compactMap { entry in
            SocketAddress(bytes: entry.bytes, port: 0).map { "\($0.host) (\(entry.port))" }
        }
    }
}
