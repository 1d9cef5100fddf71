import Config
import LinuxPlatform

/// An address of this host that could carry heartbeats.
struct OwnAddress {
    let interface: String
    let address: NetworkAddress

    /// This host's addresses, except loopback and link-local ones, in the kernel's order.
    static func all() throws(CommandFailure) -> [OwnAddress] {
        let ports: OwnPorts
        do throws(SystemError) { ports = try OwnPorts() } catch { throw CommandFailure(.refused, "\(error)") }
        return ports.addresses.compactMap { entry in
            guard let text = SocketAddress(bytes: entry.bytes, port: 0)?.host,
                let address = NetworkAddress(text),
                !address.isLinkLocal, entry.port != "lo"
            else { return nil }
            return OwnAddress(interface: entry.port, address: address)
        }
    }

    /// One address of each interface that has a physical port below it; IPv4 where it has both.
    static func proposed(among all: [OwnAddress]) -> [OwnAddress] {
        var seen: Set<String> = []
        let ordered = all.filter { !$0.address.isIPv6 } + all.filter(\.address.isIPv6)
        return Array(
            ordered.filter {
                !PhysicalPorts.below($0.interface).isEmpty && seen.insert($0.interface).inserted
            }.prefix(4)
        )
    }

    /// The address in a network such as 10.0.0.0/24; a plain address stands for itself.
    static func inside(_ network: String, among all: [OwnAddress]) throws(CommandFailure) -> OwnAddress {
        let parts = network.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2, let base = NetworkAddress(parts[0]),
            let length = parts.count == 2 ? Int(parts[1]) : base.bytes.count * 8,
            (1...base.bytes.count * 8).contains(length)
        else {
            throw CommandFailure(
                .usage,
                "'\(network)' is neither an address nor a network such as 10.0.0.0/24"
            )
        }
        // Every address of 127.0.0.0/8 is this host's own. Hosts that share one machine use them.
        if parts.count == 1, !base.isIPv6, base.bytes[0] == 127 {
            return OwnAddress(interface: "lo", address: base)
        }
        guard let found = all.first(where: { $0.commonBits(base) >= length }) else {
            throw CommandFailure(.usage, "this host has no address in \(network); it has \(list(all))")
        }
        return found
    }

    /// The address that shares the longest prefix with one of `others`; nil if none shares a byte.
    static func nearest(to others: [NetworkAddress], among all: [OwnAddress]) -> OwnAddress? {
        let scored = all.map { own in (own, others.map(own.commonBits).max() ?? 0) }.filter { $0.1 >= 8 }
        return scored.max { $0.1 < $1.1 }?.0
    }

    static func list(_ all: [OwnAddress]) -> String {
        all.isEmpty ? "none" : all.map { "\($0.address) (\($0.interface))" }.joined(separator: ", ")
    }

    private func commonBits(_ other: NetworkAddress) -> Int {
        guard other.bytes.count == address.bytes.count else { return 0 }
        var bits = 0
        for (left, right) in zip(address.bytes, other.bytes) {
            bits += (left ^ right).leadingZeroBitCount
            if left != right { break }
        }
        return bits
    }
}
