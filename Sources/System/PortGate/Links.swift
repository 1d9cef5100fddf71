import CBPF
package import LinuxPlatform

/// The network interfaces of this host at one moment.
package struct Links {
    private let all: [hf_link]

    package init() throws(SystemError) { all = try Links.links(in: -1) }

    private static func links(in space: Int32) throws(SystemError) -> [hf_link] {
        try unsafe kernelList(of: hf_link()) { unsafe hf_links(space, $0, $1) }
    }

    /// Every interface, also those that cannot let a packet out.
    package var interfaces: [Port] { all.map(Port.init) }

    /// The interfaces through which packets leave this host.
    ///
    /// `containers` remembers by index whether a veth leads to a container; finding out is costly.
    package func ports(containers: inout [Int32: Bool]) -> [Port] {
        let known = exchange(&containers, with: [:])
        return all.filter { link in
            guard link.space >= 0 else { return link.isCard }
            guard text(link.kind) == "veth" else { return true }
            containers[link.index] = known[link.index] ?? Links.isContainer(behind: link)
            return containers[link.index] == false
        }
        .map(Port.init)
    }

    /// Whether every way out of the namespace at the other end of `veth` leads back to this namespace.
    ///
    /// Nil if the namespace or the veth is just ending.
    private static func isContainer(behind veth: hf_link) -> Bool? {
        let inner: [hf_link]
        do { inner = try links(in: veth.space) } catch { return error.name == "EINVAL" ? nil : false }
        return inner.first { $0.index == veth.peer }.map { back in
            inner.allSatisfy { $0.space < 0 ? !$0.isCard : $0.space == back.space }
        }
    }

    /// The taps of guests on bridges, with their MAC addresses.
    var taps: [(index: Int32, address: UInt64)] {
        all.filter { text($0.kind) == "tun" && $0.address != 0 }.map { ($0.index, $0.address) }
    }

    /// Whether each MAC address is the host's.
    ///
    /// A card that a guest has to itself takes the guest's address.
    var macAddresses: [UInt64: Bool] {
        Dictionary(all.map { ($0.address, text($0.kind) != "macvtap") }) { $0 && $1 }
    }
}

/// An IP address of this host.
package struct PortAddress {
    /// The address in the form of `SocketAddress.mapped`.
    package let bits: UInt128
    /// The address ends unless DHCP or a router renews it.
    package let isLeased: Bool

    package static func all() throws(SystemError) -> [PortAddress] {
        try unsafe kernelList(of: hf_port_address()) { unsafe hf_port_addresses($0, $1) }.map { found in
            let bits = unsafe withUnsafeBytes(of: found.bytes) {
                unsafe $0.reduce(0 as UInt128) { $0 << 8 | UInt128($1) }
            }
            return PortAddress(bits: bits, isLeased: found.is_leased)
        }
    }
}

extension SocketAddress {
    /// Whether a routing daemon has learnt the route to this address; false if there is no route now.
    package var needsRoutingDaemon: Bool {
        let origin = unsafe hf_route_origin(bytes, Int32(bytes.count))
        // By rtnetlink.h: up to 4 the kernel or an operator, 9 a router's advertisement, 16 DHCP. 196 is a
        // static route of FRR.
        return origin > 4 && ![9, 16, 196].contains(origin)
    }

    /// Makes the kernel ask anew for the MAC address of the next hop to this address.
    package func forgetNextHop() throws(SystemError) {
        let result = unsafe hf_forget_next_hop(bytes, Int32(bytes.count))
        guard result == 0 else {
            throw SystemError(call: "netlink", subject: "the neighbour \(host)", code: -result)
        }
    }
}

extension Port {
    fileprivate init(_ link: hf_link) { self.init(index: link.index, name: text(link.name)) }
}

extension hf_link {
    fileprivate var isCard: Bool { !is_loopback && text(kind).isEmpty }
}

/// Fetches a list from the kernel; `read` fills in at most as many items as it is given room for.
func kernelList<Item>(of blank: Item, _ read: (UnsafeMutablePointer<Item>, Int32) -> Int32)
    throws(SystemError) -> [Item]
{
    var count: Int32 = 64
    while true {
        let room = count + 16
        var items = Array(repeating: blank, count: Int(room))
        count = unsafe read(&items, room)
        guard count >= 0 else {
            throw SystemError(call: "netlink", subject: "the list of ports", code: -count)
        }
        if count <= room { return Array(items.prefix(Int(count))) }
    }
}

func text(_ characters: some BitwiseCopyable) -> String {
    unsafe withUnsafeBytes(of: characters) { unsafe String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
}
