import LinuxPlatform

/// This host's addresses and listening sockets.
///
/// It reads the kernel's lists, because a test with `bind` could make a start fail.
enum HostPorts {
    /// False for a name, which only the emulator resolves.
    static func lacks(address: String) -> Bool {
        guard let bytes = bytes(of: address), bytes.contains(where: { $0 != 0 }), let own = try? OwnPorts()
        else { return false }
        return own.port(having: bytes) == nil
    }

    /// Whether a socket listens on the port, at an address that overlaps.
    static func isTaken(_ port: ListeningPort) -> Bool {
        let wanted = port.address.flatMap(bytes).flatMap { $0.allSatisfy { $0 == 0 } ? nil : $0 }
        let (table, listening) = port.isUDP ? ("udp", "07") : ("tcp", "0A")
        return [table, table + "6"].flatMap { HostProbe.lines("/proc/self/net/" + $0) }.contains { line in
            // A line begins with `0: 0100007F:170D 00000000:0000 0A`.
            let fields = line.utf8.split(maxSplits: 6) { $0 == 32 || $0 == 58 }.map { String(Substring($0)) }
            guard fields.count > 5, fields[5] == listening, Int(fields[2], radix: 16) == port.number else {
                return false
            }
            return wanted.map { fields[1].allSatisfy { $0 == "0" } || words(fields[1]) == $0 } ?? true
        }
    }

    /// The kernel prints each four bytes of an address as a number in the processor's byte order.
    private static func words(_ text: String) -> [UInt8] {
        stride(from: 0, to: text.count, by: 8).flatMap { offset in
            let word = (UInt32(text.dropFirst(offset).prefix(8), radix: 16) ?? 0).littleEndian
            return (0..<4).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
        }
    }

    private static func bytes(of address: String) -> [UInt8]? {
        SocketAddress(address, defaultPort: 1)?.bytes
    }
}

extension DomainXML {
    /// The domain with automatic ports in place of console ports that are taken, and the taken ports.
    func yieldingConsolePorts() -> (domain: DomainXML, taken: [ListeningPort]) {
        var (tree, taken) = (tree, [ListeningPort]())
        tree["devices"]?.changeAll("graphics") { console in
            let ports = console.consolePorts.filter(HostPorts.isTaken)
            guard !ports.isEmpty else { return }
            taken += ports
            console.attributes["autoport"] = "yes"
            for key in ["port", "tlsPort", "websocket"] where console.attributes[key] != nil {
                console.attributes[key] = "-1"
            }
        }
        return (taken.isEmpty ? self : (try? DomainXML(tree.document)) ?? self, taken)
    }
}
