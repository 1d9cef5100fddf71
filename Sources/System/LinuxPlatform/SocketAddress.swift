import CLinux

/// A numeric IPv4 or IPv6 address with a UDP port.
///
/// Names are not allowed, because a fencing daemon must not wait for DNS.
package struct SocketAddress: Hashable, Sendable, CustomStringConvertible {
    /// 4 or 6.
    package let family: Int
    /// The address in network order; IPv4 in the first four bytes.
    package let bytes: [UInt8]
    package let port: UInt16
    /// The interface index of a link-local IPv6 address, else 0.
    package let scope: UInt32
    /// The interface name of a link-local IPv6 address.
    ///
    /// The index changes when the interface is recreated, so it is looked up whenever a socket is opened.
    package let zone: String?

    /// The address in network order, 4 or 16 bytes.
    package init?(bytes: [UInt8], port: UInt16, scope: UInt32 = 0, zone: String? = nil) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        family = bytes.count == 4 ? 4 : 6
        self.bytes = bytes
        self.port = port
        self.scope = scope
        self.zone = zone
    }

    /// The address of these 128 bits, an IPv4 one as `::ffff:a.b.c.d`, with port 0; nil for 0.
    package init?(mapped bits: UInt128) {
        guard bits != 0 else { return nil }
        let all = (0..<16).map { UInt8(truncatingIfNeeded: bits >> UInt128(120 - 8 * $0)) }
        self.init(bytes: bits >> 32 == 0xFFFF ? Array(all.suffix(4)) : all, port: 0)
    }

    /// The address as 128 bits, an IPv4 one as `::ffff:a.b.c.d`.
    package var mapped: UInt128 {
        let bits = bytes.reduce(0 as UInt128) { $0 << 8 | UInt128($1) }
        return family == 4 ? 0xFFFF << 32 | bits : bits
    }

    init(_ native: hf_address) {
        family = Int(native.family)
        port = native.port
        scope = native.scope
        zone = nil
        // The 16 bytes of the tuple are initialised.
        bytes = unsafe withUnsafeBytes(of: native.bytes) { raw in
            unsafe Array(raw.prefix(native.family == 4 ? 4 : 16))
        }
    }

    /// Whether address and port are equal, regardless of the interface.
    package func isSameEndpoint(as other: SocketAddress) -> Bool {
        bytes == other.bytes && port == other.port
    }

    /// Parses `10.77.0.2`, `10.77.0.2:694`, `fd00::2`, `[fd00::2]:694` or `fe80::1%eth0`.
    package init?(_ text: String, defaultPort: UInt16) {
        var host = text
        var port = defaultPort
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { return nil }
            host = String(text[text.index(after: text.startIndex)..<end])
            let rest = text[text.index(after: end)...]
            if !rest.isEmpty {
                guard rest.hasPrefix(":"), let number = UInt16(rest.dropFirst()) else { return nil }
                port = number
            }
        } else if let colon = text.lastIndex(of: ":"), text.firstIndex(of: ":") == colon {
            guard let number = UInt16(text[text.index(after: colon)...]) else { return nil }
            host = String(text[..<colon])
            port = number
        }
        var found = hf_address()
        // Reads the text up to its 0 and fills in `found`.
        guard unsafe hf_address_parse(host, &found) == 0 else { return nil }
        found.port = port
        self.init(found)
    }

    /// The C form of the address; the zone is looked up now, and is 0 if the interface does not exist.
    var native: hf_address {
        var address = hf_address()
        address.family = Int32(family)
        address.port = port
        address.scope = zone.map { UInt32(clamping: SocketAddress.index(of: $0)) } ?? scope
        // At most 16 bytes are copied into the 16 bytes of the tuple.
        unsafe withUnsafeMutableBytes(of: &address.bytes) { raw in
            for (index, byte) in bytes.enumerated() where index < 16 { unsafe raw[index] = byte }
        }
        return address
    }

    /// The index of an interface; negative if it does not exist.
    ///
    /// The corresponding C function is `if_nametoindex`.
    static func index(of port: String) -> Int32 { unsafe hf_link_index(port) }

    /// The address without its UDP port: `10.77.0.2`, `fd00::2`, `fe80::2%eth0`.
    package var host: String {
        var address = native
        let text = unsafe withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64) { room in
            // Writes at most 64 characters, NUL-terminated. Every address fits.
            unsafe hf_address_text(&address, room.baseAddress, room.count) == 0
                ? String(decoding: UnsafeRawBufferPointer(room).prefix { $0 != 0 }, as: UTF8.self) : "?"
        }
        return text + (zone.map { "%" + $0 } ?? "")
    }

    /// `10.77.0.2:694` or `[fd00::2]:694`.
    package var description: String { family == 4 ? "\(host):\(port)" : "[\(host)]:\(port)" }
}
