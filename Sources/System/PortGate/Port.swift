import CBPF
package import LinuxPlatform

/// A network interface through which packets leave this host or its network namespace.
package struct Port: Hashable, Sendable {
    /// The interface index, which the kernel does not reuse soon.
    package let index: Int32
    package let name: String

    /// The queues that send a packet as soon as the card takes it.
    private static let plainQueues: Set = [
        "noqueue", "noop", "pfifo_fast", "pfifo", "bfifo", "fq_codel", "fq", "fq_pie", "sfq", "mq", "clsact",
        "ingress",
    ]

    /// All network ports, except veth devices that lead to a container.
    package static func all() throws(SystemError) -> [Port] {
        var containers: [Int32: Bool] = [:]
        return try Links().ports(containers: &containers)
    }

    /// The `ports` that have a queue which can hold packets back, behind the gate.
    package static func shaping(among ports: [Port]) throws(SystemError) -> [Port] {
        let queues = try queues().filter { !plainQueues.contains(text($0.kind)) }
        return ports.filter { port in queues.contains { $0.port == port.index } }
    }

    /// The `ports` whose queues and rings are empty now.
    package static func empty(among ports: [Port]) throws(SystemError) -> [Port] {
        let queues = try queues().filter { $0.packet_count > 0 }
        return ports.filter { port in !queues.contains { $0.port == port.index } && port.areRingsEmpty }
    }

    /// Whether the card's send rings are empty; a driver without byte queue limits always shows them as
    /// empty.
    private var areRingsEmpty: Bool {
        let directory = "/sys/class/net/\(name)/queues"
        return ((try? Directory.names(in: directory)) ?? []).allSatisfy {
            SmallFile.firstLine(of: "\(directory)/\($0)/byte_queue_limits/inflight") ?? "0" == "0"
        }
    }

    private static func queues() throws(SystemError) -> [hf_queue] {
        try unsafe kernelList(of: hf_queue()) { unsafe hf_queues($0, $1) }
    }
}
