import CLinux

/// The state of one physical port, according to the kernel.
package enum PortState: UInt8, BitwiseCopyable, Sendable {
    /// This host has no port with this name.
    case missing
    /// The port has never had a carrier, so it is no evidence about the network.
    ///
    /// For example, it has no cable or was never turned on.
    case unused
    /// The port had a carrier and has none now, or was turned off.
    case down
    /// The port has a carrier.
    case up
}

/// Watches the physical ports below the heartbeat networks through netlink ([FAULT-3]).
///
/// A network is broken when one of its ports has lost its carrier and no other has one. In a bond, one port
/// is enough. Missing and unused ports are ignored.
///
/// The kernel reports a lost carrier at once, so nothing is polled. Netlink belongs to this network
/// namespace, whereas /sys/class/net may show another one. The monitor's owner watches `descriptor`.
package struct CarrierMonitor: ~Copyable {
    private struct Port {
        var network: Int
        var name: InlineArray<16, UInt8>
        /// The interface index; 0 while the port does not exist.
        var index: Int32 = 0
        var state = PortState.missing
        /// Whether the kernel has listed the port since the last request for all ports.
        var isConfirmed = false
    }

    private static let packetBytes = 32 << 10
    private static let changeLimit = 64

    private let socket: Descriptor
    private let networkCount: Int
    private var ports: [Port]
    private var packet: [UInt8]
    private var changes: [hf_link_change]
    private var reported: Bool?
    /// Whether every network is broken ([FAULT-11]).
    package private(set) var areAllDown = false
    /// Whether the first list of all ports is complete; until then a missing port may still be listed.
    private var isComplete = false
    /// Whether the kernel dropped messages, so that the list in flight may lack a port.
    private var hasGap = false

    /// Watches the ports below each network, by their names.
    ///
    /// Names are cut at 15 bytes.
    package init(networks: [[String]]) throws(SystemError) {
        let number = hf_link_watch_open()
        guard number >= 0 else { throw SystemError("socket", "netlink route", result: number) }
        let socket = Descriptor(owning: number)
        let result = hf_link_watch_request(number)
        guard result == 0 else { throw SystemError("send", "netlink route", result: result) }
        self.socket = socket
        networkCount = networks.count
        ports = networks.enumerated().flatMap { network, names in
            names.map { name in
                var bytes = InlineArray<16, UInt8>(repeating: 0)
                for (index, byte) in name.utf8.prefix(15).enumerated() { bytes[index] = byte }
                return Port(network: network, name: bytes)
            }
        }
        packet = Array(repeating: 0, count: CarrierMonitor.packetBytes)
        changes = Array(repeating: hf_link_change(), count: CarrierMonitor.changeLimit)
    }

    /// Readable when links or addresses have changed.
    package var descriptor: Int32 { socket.number }

    /// The ports' states once all are known, in the order in which they were named; nil before.
    package var states: [PortState]? { isComplete ? ports.map(\.state) : nil }

    /// Reads the kernel's messages and returns whether all networks are healthy, or nil if that is unchanged.
    package mutating func observe() -> Bool? {
        for _ in 0..<64 {
            let count = unsafe packet.withUnsafeMutableBytes { room in
                unsafe changes.withUnsafeMutableBufferPointer { list in
                    // Both buffers are written within the counts given.
                    unsafe hf_link_watch_next(
                        socket.number,
                        room.baseAddress,
                        room.count,
                        list.baseAddress,
                        Int32(list.count)
                    )
                }
            }
            if hf_is_again(Int(count)) { break }
            if count < 0 {
                hasGap = true
                _ = hf_link_watch_request(socket.number)
                continue
            }
            for index in 0..<Int(count) { handle(changes[index]) }
        }
        guard isComplete else { return nil }
        let broken = brokenCount
        areAllDown = broken > 0 && broken == networkCount
        let now = broken == 0
        guard now != reported else { return nil }
        reported = now
        return now
    }

    private var brokenCount: Int {
        var count = 0
        for network in 0..<networkCount {
            var (isDown, isUp) = (false, false)
            for place in ports.indices where ports[place].network == network {
                if ports[place].state == .down { isDown = true }
                if ports[place].state == .up { isUp = true }
            }
            if isDown && !isUp { count += 1 }
        }
        return count
    }

    private mutating func handle(_ change: hf_link_change) {
        guard change.index != 0 else { return endAnswer() }
        for place in ports.indices {
            if CarrierMonitor.isSame(ports[place].name, change) {
                record(change, at: place)
            } else if ports[place].index == change.index {
                // The port was renamed.
                forget(place)
            }
        }
    }

    /// Forgets the ports that a complete list did not include.
    private mutating func endAnswer() {
        if hasGap {
            hasGap = false
            _ = hf_link_watch_request(socket.number)
        } else {
            for place in ports.indices where !ports[place].isConfirmed { forget(place) }
            isComplete = true
        }
        for place in ports.indices { ports[place].isConfirmed = false }
    }

    private mutating func forget(_ place: Int) {
        ports[place].index = 0
        ports[place].state = .missing
    }

    private mutating func record(_ change: hf_link_change, at place: Int) {
        // The removal of an old port may be reported after the creation of a new one with the same name.
        if change.removed {
            if ports[place].index == change.index { forget(place) }
            return
        }
        let isSamePort = ports[place].index == change.index
        let hadCarrier = change.carrier_ups > 0 || (isSamePort && ports[place].state != .unused)
        ports[place].index = change.index
        ports[place].isConfirmed = true
        if change.is_up && change.has_carrier {
            ports[place].state = .up
        } else {
            ports[place].state = hadCarrier ? .down : .unused
        }
    }

    private static func isSame(_ name: InlineArray<16, UInt8>, _ change: hf_link_change) -> Bool {
        // The 16 characters of the tuple are initialised.
        unsafe withUnsafeBytes(of: change.name) { raw in
            for index in 0..<16 where unsafe raw[index] != name[index] { return false }
            return true
        }
    }
}
