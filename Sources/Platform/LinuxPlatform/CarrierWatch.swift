import CLinux
import NodeRuntime

/// What the kernel says of one physical port.
package enum PortState: UInt8, BitwiseCopyable, Sendable {
    /// This host has no port of this name: nothing can be said.
    case missing
    /// It has had no carrier since it exists, as one without a cable or one that was never turned on: its
    /// silence says nothing about the network.
    case unused
    /// It had a carrier and has none now, or was turned off.
    case down
    /// It has a carrier.
    case up
}

/// Whether the physical ports below the heartbeat networks are well ([FAULT-3]), told by netlink.
///
/// A network is broken when a port below it has lost its carrier and no other port below it has one: of a
/// bond one port is enough. A port that is missing or was never used is no evidence, neither way. The kernel
/// reports a lost carrier at once; nothing is polled and nothing costs while nothing changes. Netlink belongs
/// to the network namespace, where /sys/class/net may show another one's. Owned by the engine thread, which
/// watches `descriptor`; after `init` nothing allocates and nothing blocks.
package struct CarrierWatch: LinkPort, ~Copyable {
    private struct Port {
        var network: Int
        var name: InlineArray<16, UInt8>
        /// The kernel's number of the port; 0 while there is none.
        var index: Int32 = 0
        var state = PortState.missing
        /// Named since the state of all ports was asked for.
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
    /// The first answer about all ports is complete: before that a port may only not be named yet.
    private var isComplete = false
    /// The kernel dropped some of what it told: an answer under way may lack a port.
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
        packet = Array(repeating: 0, count: CarrierWatch.packetBytes)
        changes = Array(repeating: hf_link_change(), count: CarrierWatch.changeLimit)
    }

    /// Readable when links changed.
    package var descriptor: Int32 { socket.number }

    /// The ports' states once all are known, in the order in which they were named; nil before.
    package var states: [PortState]? { isComplete ? ports.map(\.state) : nil }

    /// Takes what the kernel told; whether all networks are well when that changed since the last call, else
    /// nil.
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
            for index in 0..<Int(count) { take(changes[index]) }
        }
        guard isComplete else { return nil }
        let now = areAllWell
        guard now != reported else { return nil }
        reported = now
        return now
    }

    private var areAllWell: Bool {
        for network in 0..<networkCount {
            var (isDown, isUp) = (false, false)
            for place in ports.indices where ports[place].network == network {
                if ports[place].state == .down { isDown = true }
                if ports[place].state == .up { isUp = true }
            }
            if isDown && !isUp { return false }
        }
        return true
    }

    private mutating func take(_ change: hf_link_change) {
        guard change.index != 0 else { return endAnswer() }
        for place in ports.indices {
            if CarrierWatch.isSame(ports[place].name, change) {
                note(change, at: place)
            } else if ports[place].index == change.index {
                // It has another name now.
                forget(place)
            }
        }
    }

    /// Ports that a whole answer did not name are gone.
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

    private mutating func note(_ change: hf_link_change, at place: Int) {
        // The end of a former port of this name may be told after the beginning of the present one.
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
