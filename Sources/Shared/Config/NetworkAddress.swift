/// A numeric IPv4 or IPv6 address; names are not resolved, because fencing must not wait for DNS.
package struct NetworkAddress: Hashable, Sendable, CustomStringConvertible {
    /// 4 or 16 bytes in network order.
    package let bytes: [UInt8]
    /// The local interface of a link-local address: `eth0` in `fe80::1%eth0` (RFC 4007).
    package private(set) var zone: String?

    /// Whether the address is an IPv6 address.
    package var isIPv6: Bool { bytes.count == 16 }

    /// Whether the address is 0.0.0.0 or ::.
    package var isUnspecified: Bool { bytes.allSatisfy { $0 == 0 } }

    /// Whether the address is valid on one link only: fe80::/10.
    package var isLinkLocal: Bool { isIPv6 && bytes[0] == 0xFE && bytes[1] & 0xC0 == 0x80 }

    /// Whether the address is multicast or broadcast: 224.0.0.0/4, ff00::/8, 255.255.255.255.
    var isGroup: Bool {
        isIPv6 ? bytes[0] == 0xFF : bytes[0] & 0xF0 == 0xE0 || bytes == [255, 255, 255, 255]
    }

    /// The IPv4 address inside a mapped address such as `::ffff:10.0.0.1`, which IPv6-only sockets reject.
    var mappedVersion4: NetworkAddress? {
        let prefix: [UInt8] = Array(repeating: 0, count: 10) + [0xFF, 0xFF]
        guard isIPv6, bytes.starts(with: prefix) else { return nil }
        return NetworkAddress(bytes[12...].map { "\($0)" }.joined(separator: "."))
    }

    /// Parses an address with an optional `%interface` suffix; nil if it is invalid.
    package init?(withZone text: String) {
        guard let mark = text.firstIndex(of: "%") else {
            self.init(text)
            return
        }
        self.init(String(text[..<mark]))
        let name = text[text.index(after: mark)...]
        // The kernel's rules for interface names.
        guard isIPv6, (1...15).contains(name.utf8.count) else { return nil }
        guard !name.contains(where: { "/:%".contains($0) || $0.isWhitespace }) else { return nil }
        zone = String(name)
    }

    /// A copy of the address with `port` as its zone.
    func behind(_ port: String?) -> NetworkAddress {
        var address = self
        address.zone = port
        return address
    }

    /// Parses a numeric address without a zone; nil if it is invalid.
    package init?(_ text: String) {
        guard let bytes = NetworkAddress.version4(text) ?? NetworkAddress.version6(text) else {
            return nil
        }
        self.bytes = bytes
    }

    private static func version4(_ text: some StringProtocol) -> [UInt8]? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 4 else { return nil }
        var bytes: [UInt8] = []
        for part in parts {
            guard (1...3).contains(part.count), part.allSatisfy({ "0"..."9" ~= $0 }) else { return nil }
            guard part.count == 1 || part.first != "0", let byte = UInt8(part) else { return nil }
            bytes.append(byte)
        }
        return bytes
    }

    private static func version6(_ text: String) -> [UInt8]? {
        guard let gap = firstGap(in: text) else {
            guard let bytes = groups(text), bytes.count == 16 else { return nil }
            return bytes
        }
        guard let head = groups(gap.head, mayEndInVersion4: false), let tail = groups(gap.tail) else {
            return nil
        }
        guard head.count + tail.count <= 14 else { return nil }
        return head + [UInt8](repeating: 0, count: 16 - head.count - tail.count) + tail
    }

    private static func firstGap(in text: String) -> (head: String, tail: String)? {
        var before = ""
        var rest = Substring(text)
        while let character = rest.first {
            if rest.hasPrefix("::") { return (before, String(rest.dropFirst(2))) }
            before.append(character)
            rest = rest.dropFirst()
        }
        return nil
    }

    private static func groups(_ text: String, mayEndInVersion4: Bool = true) -> [UInt8]? {
        guard !text.isEmpty else { return [] }
        var bytes: [UInt8] = []
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        for (index, part) in parts.enumerated() {
            if mayEndInVersion4, index == parts.count - 1, let tail = version4(part) {
                bytes += tail
                continue
            }
            guard (1...4).contains(part.count), part.allSatisfy(\.isHexDigit) else { return nil }
            guard part.allSatisfy(\.isASCII), let group = UInt16(part, radix: 16) else { return nil }
            bytes += [UInt8(group >> 8), UInt8(group & 0xff)]
        }
        return bytes.count <= 16 ? bytes : nil
    }

    /// The address as text; IPv6 zeros are not compressed.
    package var description: String {
        guard isIPv6 else { return bytes.map { "\($0)" }.joined(separator: ".") }
        let groups = stride(from: 0, to: 16, by: 2).map { UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]) }
        return groups.map { String($0, radix: 16) }.joined(separator: ":") + (zone.map { "%" + $0 } ?? "")
    }
}

/// An address with a UDP port.
package struct AddressAndPort: Hashable, Sendable, CustomStringConvertible {
    package var address: NetworkAddress
    package var port: UInt16

    package init(address: NetworkAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    /// `10.0.0.1`, `10.0.0.1:694`, `fd00::2`, `[fd00::2]:694` or `fe80::2%eth0`; nil for anything else.
    init?(_ text: String, defaultPort: UInt16) {
        if let address = NetworkAddress(withZone: text) {
            self.init(address: address, port: defaultPort)
            return
        }
        guard let colon = text.lastIndex(of: ":") else { return nil }
        guard let port = UInt16(text[text.index(after: colon)...]), port != 0 else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = host.dropFirst().dropLast()
            guard let address = NetworkAddress(withZone: String(host)), address.isIPv6 else { return nil }
            self.init(address: address, port: port)
        } else {
            guard let address = NetworkAddress(String(host)), !address.isIPv6 else { return nil }
            self.init(address: address, port: port)
        }
    }

    /// `10.0.0.1:694`, `[fd00:0:0:0:0:0:0:2]:694`.
    package var description: String { address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)" }
}
