import CBPF
package import LinuxPlatform

/// A network interface through which packets leave this host or its network namespace.
package struct Port: Hashable, Sendable {
    /// It is never given to another interface soon.
    package let index: Int32
    package let name: String

    /// The queues that send a packet as soon as the card takes it.
    private static let plainQueues: Set = [
        "noqueue", "noop", "pfifo_fast", "pfifo", "bfifo", "fq_codel", "fq", "fq_pie", "sfq", "mq", "clsact",
        "ingress",
    ]

    /// All ports, and the MAC addresses of the host itself with those of the ports first.
    package static func survey() throws(SystemError) -> (ports: [Port], addresses: [UInt64]) {
        let links = try unsafe list(hf_link()) { unsafe hf_links($0, $1) }
        let ports = links.filter {
            !$0.is_loopback && ($0.leads_elsewhere || ["", "veth"].contains(text($0.kind)))
        }
        let others = links.filter { !["tun", "macvtap", "ipvtap"].contains(text($0.kind)) }
        let addresses = (ports + others).map(\.address).reduce(into: [UInt64]()) {
            if $1 != 0, !$0.contains($1) { $0.append($1) }
        }
        return (ports.map { Port(index: $0.index, name: text($0.name)) }, addresses)
    }

    /// Those of `ports` that have a queue which can hold packets back, behind the gate.
    package static func shaping(among ports: [Port]) throws(SystemError) -> [Port] {
        let queues = try queues().filter { !plainQueues.contains(text($0.kind)) }
        return ports.filter { port in queues.contains { $0.port == port.index } }
    }

    /// Those of `ports` whose queues and rings are empty now.
    package static func empty(among ports: [Port]) throws(SystemError) -> [Port] {
        let queues = try queues().filter { $0.packet_count > 0 }
        return ports.filter { port in !queues.contains { $0.port == port.index } && port.areRingsEmpty }
    }

    /// A driver without byte queue limits does not say, and shows 0.
    private var areRingsEmpty: Bool {
        let folder = "/sys/class/net/\(name)/queues"
        return ((try? Folder.names(in: folder)) ?? []).allSatisfy {
            SmallFile.firstLine(of: "\(folder)/\($0)/byte_queue_limits/inflight") ?? "0" == "0"
        }
    }

    private static func queues() throws(SystemError) -> [hf_queue] {
        try unsafe list(hf_queue()) { unsafe hf_queues($0, $1) }
    }

    /// `read` fills in at most as many items as it is given room for.
    private static func list<Item>(_ blank: Item, _ read: (UnsafeMutablePointer<Item>, Int32) -> Int32)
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

    private static func text(_ characters: some BitwiseCopyable) -> String {
        unsafe withUnsafeBytes(of: characters) {
            unsafe String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
        }
    }
}
