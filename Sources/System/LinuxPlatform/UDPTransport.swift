import CLinux
package import NodeRuntime
package import PoolModel
import Synchronization

/// One heartbeat network of this host.
package struct NetworkEndpoint: Sendable {
    /// The network's name in the configuration.
    package var name: String
    /// This host's address on the network, and the port.
    package var bind: SocketAddress
    /// The peers' addresses on the network; a peer without an address is not reached over it.
    package var peers: [HostIndex: SocketAddress]

    package init(name: String, bind: SocketAddress, peers: [HostIndex: SocketAddress]) {
        self.name = name
        self.bind = bind
        self.peers = peers
    }
}

/// What happened on one heartbeat network since the start.
package struct NetworkFigures: BitwiseCopyable, Sendable, Equatable {
    /// Datagrams that the kernel accepted.
    package var sent = 0
    /// Datagrams dropped because the socket's buffer was full.
    package var full = 0
    /// Datagrams that had no path: the interface was down, the address was gone or there was no route.
    package var unreachable = 0
    /// Datagrams that failed otherwise.
    package var failed = 0
    package var received = 0
    package var receiveErrors = 0
    /// errno of the last send, 0 when it succeeded.
    package var lastSendError: Int32 = 0
    /// The errno of the failed open; 0 while the socket is open.
    package var openError: Int32 = 0
    /// The size of the socket's send buffer in bytes (`SendRoom`); 0 until the socket opens.
    package var sendRoom = 0
}

/// Counts what happens on one heartbeat network; written by the engine thread, read by any.
package final class NetworkCounters: Sendable {
    let sent = Atomic<Int>(0)
    let full = Atomic<Int>(0)
    let unreachable = Atomic<Int>(0)
    let failed = Atomic<Int>(0)
    let received = Atomic<Int>(0)
    let receiveErrors = Atomic<Int>(0)
    let lastSendError = Atomic<Int32>(0)
    let openError = Atomic<Int32>(0)
    let sendRoom = Atomic<Int>(0)

    init() {}

    /// The counts at this moment.
    package var figures: NetworkFigures {
        NetworkFigures(
            sent: sent.load(ordering: .relaxed),
            full: full.load(ordering: .relaxed),
            unreachable: unreachable.load(ordering: .relaxed),
            failed: failed.load(ordering: .relaxed),
            received: received.load(ordering: .relaxed),
            receiveErrors: receiveErrors.load(ordering: .relaxed),
            lastSendError: lastSendError.load(ordering: .relaxed),
            openError: openError.load(ordering: .relaxed),
            sendRoom: sendRoom.load(ordering: .relaxed)
        )
    }
}

/// Heartbeats over UDP, IPv4 and IPv6, over 1..4 networks (section 11).
///
/// No error is fatal after `init`. A socket can bind before its address is configured (IP_FREEBIND). A
/// network that cannot be opened is retried every second. A failed send is counted, and the next heartbeat
/// tries again. The engine thread owns the transport. After `init`, nothing allocates or blocks.
///
/// On a network of privileged ports, the kernel drops datagrams from other ports. So an account without
/// privileges can neither take the port nor fill the socket's buffer, on any host (decision 0320).
///
/// Dead peers do not affect the others. The send buffer has room for the datagrams queued for them
/// (`SendRoom`). The sockets are not connected, so a send never fails with the ICMP error of an earlier one.
package struct UDPTransport: HeartbeatTransport, ~Copyable {
    private struct Network {
        var number: Int32
        /// The interface of a link-local address; its index is looked up on each open.
        let zone: String?
        var bind: hf_address
        var peers: [hf_address]
        var lastTry: MonotonicInstant

        /// Whether no host has an unprivileged port here; this host may have any free one.
        var isPrivileged: Bool {
            bind.port <= UDPTransport.freePrivilegedPorts.upperBound
                && peers.allSatisfy { $0.port <= UDPTransport.freePrivilegedPorts.upperBound }
                && (bind.port > 0 || peers.contains { $0.port > 0 })
        }
    }

    private let epoll: Descriptor
    private let sendRoom: Int32
    private var networks: [Network]
    private var nextToRead = 0
    /// Where the last datagram came from.
    private var lastSender = hf_address()
    /// How many networks are configured.
    package private(set) var networkCount: Int
    /// One per network, in the order of the configuration.
    package let counters: [NetworkCounters]

    /// Where a free port is looked for if the peers admit only privileged ones; the default port is below.
    private static let freePrivilegedPorts: ClosedRange<UInt16> = 700...1023
    /// Large enough for the heartbeats of hundreds of hosts.
    private static let receiveBufferBytes: Int32 = 1 << 21

    /// Opens one socket per network.
    ///
    /// A failure is recorded in `counters[n].openError` and retried. Tests and measurements may pass a
    /// smaller `sendRoom`. `room` is the number of networks that `follow` may bring.
    package init(
        _ endpoints: [NetworkEndpoint],
        sendRoom: Int = SendRoom.ofSocket,
        room: Int = 0
    ) throws(SystemError) {
        precondition(!endpoints.isEmpty, "there is at least one heartbeat network")
        precondition(endpoints.count <= 4, "there are at most four heartbeat networks")
        let number = hf_epoll_create()
        guard number >= 0 else { throw SystemError("epoll_create1", "heartbeat sockets", result: number) }
        epoll = Descriptor(owning: number)
        self.sendRoom = Int32(clamping: sendRoom)
        networkCount = endpoints.count
        let all = endpoints + Array(repeating: endpoints[0], count: max(0, room - endpoints.count))
        counters = all.map { _ in NetworkCounters() }
        networks = all.map { endpoint in
            var peers = [hf_address](repeating: hf_address(), count: HostIndex.limit)
            for (host, address) in endpoint.peers { peers[host.row] = address.native }
            return Network(
                number: -1,
                zone: endpoint.bind.zone,
                bind: endpoint.bind.native,
                peers: peers,
                lastTry: .distantPast
            )
        }
        for network in 0..<networkCount { open(network, now: BootClock().now()) }
    }

    deinit {
        for network in networks where network.number >= 0 { _ = hf_close(network.number) }
    }

    /// Readable when a datagram waits on any network; for the engine thread's poller.
    package var descriptor: Int32 { epoll.number }

    /// Switches to other networks and addresses, none of them link-local; an unchanged socket stays open.
    package mutating func reconfigure(_ endpoints: [NetworkEndpoint]) {
        precondition(endpoints.count <= networks.count, "a transport has room for its networks")
        // Close first, because a network may move to another position.
        for network in networks.indices where networks[network].number >= 0 {
            if network < endpoints.count, Self.isSame(networks[network].bind, endpoints[network].bind.native)
            {
                continue
            }
            _ = hf_close(networks[network].number)
            networks[network].number = -1
        }
        networkCount = endpoints.count
        for network in 0..<networkCount {
            networks[network].bind = endpoints[network].bind.native
            for row in 0..<HostIndex.limit {
                networks[network].peers[row] =
                    endpoints[network].peers[HostIndex(row)]?.native ?? hf_address()
            }
            if networks[network].number < 0 { open(network, now: BootClock().now()) } else { filter(network) }
        }
    }

    /// Sends one datagram back to the sender of the last one, which came over `network`.
    package mutating func reply(_ bytes: Span<UInt8>, over network: Int) {
        let number = networks[network].number
        // The span's bytes are read, not kept; the address is copied by the kernel.
        _ = unsafe bytes.withUnsafeBufferPointer { buffer in
            unsafe hf_udp_send(number, buffer.baseAddress, buffer.count, &lastSender)
        }
    }

    /// The port that a network's socket is bound to; nil while it is not open.
    ///
    /// For tests that bind to port 0.
    package func boundPort(of network: Int) -> UInt16? {
        let port = hf_udp_port(networks[network].number)
        return port > 0 ? UInt16(clamping: port) : nil
    }

    /// Sets a peer's address after the start.
    ///
    /// For tests.
    package mutating func setAddress(of peer: HostIndex, on network: Int, to address: SocketAddress) {
        networks[network].peers[peer.row] = address.native
    }

    /// Sends one datagram.
    ///
    /// The corresponding C function is `sendto`.
    package mutating func send(_ bytes: Span<UInt8>, to peer: HostIndex, over network: Int) -> SendOutcome {
        guard networks[network].peers[peer.row].family != 0 else { return .noAddress }
        if networks[network].number < 0 {
            let now = BootClock().now()
            guard now - networks[network].lastTry >= .seconds(1) else {
                return count(.unreachable, network, code: 0)
            }
            open(network, now: now)
            guard networks[network].number >= 0 else { return count(.unreachable, network, code: 0) }
        }
        let number = networks[network].number
        // The span's bytes are read, not kept; the address is copied by the kernel.
        let result = unsafe bytes.withUnsafeBufferPointer { buffer in
            unsafe hf_udp_send(number, buffer.baseAddress, buffer.count, &networks[network].peers[peer.row])
        }
        if result == bytes.count { return count(.sent, network, code: 0) }
        if hf_is_again(result) { return count(.full, network, code: Int32(-result)) }
        let code = result < 0 ? Int32(truncatingIfNeeded: -result) : 0
        guard UDPTransport.isNoRoute(code) else { return count(.failed, network, code: code) }
        reopenIfPortIsNew(network)
        return count(.unreachable, network, code: code)
    }

    /// Reopens the socket if its interface was recreated, because the old interface index no longer works.
    private mutating func reopenIfPortIsNew(_ network: Int) {
        guard let zone = networks[network].zone else { return }
        let now = BootClock().now()
        guard now - networks[network].lastTry >= .seconds(1) else { return }
        networks[network].lastTry = now
        let index = SocketAddress.index(of: zone)
        guard index > 0, UInt32(index) != networks[network].bind.scope else { return }
        _ = hf_close(networks[network].number)
        networks[network].number = -1
        open(network, now: now)
    }

    /// Sets the scope of the local and peer addresses to the current interface index.
    private mutating func lookUpZone(_ network: Int) -> Int32 {
        guard let zone = networks[network].zone else { return 0 }
        let index = SocketAddress.index(of: zone)
        guard index > 0 else { return index }
        networks[network].bind.scope = UInt32(index)
        for row in networks[network].peers.indices { networks[network].peers[row].scope = UInt32(index) }
        return 0
    }

    /// Receives the next datagram, polling the networks in turn.
    ///
    /// The corresponding C function is `recvfrom`.
    package mutating func receive(into bytes: inout MutableSpan<UInt8>) -> ReceivedDatagram? {
        for _ in 0..<networks.count {
            let network = nextToRead
            nextToRead = (nextToRead + 1) % networks.count
            let number = networks[network].number
            guard number >= 0 else { continue }
            var from = hf_address()
            // At most `count` bytes are written into the span's memory.
            let result = unsafe bytes.withUnsafeMutableBufferPointer { buffer in
                unsafe hf_udp_receive(number, buffer.baseAddress, buffer.count, &from)
            }
            if result >= 0 {
                counters[network].received.add(1, ordering: .relaxed)
                lastSender = from
                let sender = owner(of: from, on: network)
                return ReceivedDatagram(byteCount: result, network: network, addressOwner: sender)
            }
            if !hf_is_again(result) { counters[network].receiveErrors.add(1, ordering: .relaxed) }
        }
        return nil
    }

    /// The host that is configured with this address and port on the network.
    private func owner(of from: hf_address, on network: Int) -> HostIndex? {
        for row in 0..<HostIndex.limit where Self.isSame(networks[network].peers[row], from) {
            return HostIndex(row)
        }
        return nil
    }

    private static func isSame(_ one: hf_address, _ other: hf_address) -> Bool {
        guard one.family == other.family, one.port == other.port else { return false }
        return unsafe withUnsafeBytes(of: one.bytes) { left in
            unsafe withUnsafeBytes(of: other.bytes) { right in
                // Both tuples have 16 initialised bytes.
                for index in 0..<16 where unsafe left[index] != right[index] { return false }
                return true
            }
        }
    }

    private mutating func open(_ network: Int, now: MonotonicInstant) {
        networks[network].lastTry = now
        let failure = lookUpZone(network)
        let number = failure < 0 ? failure : bind(network, now: now)
        guard number >= 0 else {
            counters[network].openError.store(-number, ordering: .relaxed)
            return
        }
        counters[network].openError.store(0, ordering: .relaxed)
        counters[network].sendRoom.store(Int(hf_udp_send_buffer(number)), ordering: .relaxed)
        networks[network].number = number
        filter(network)
        _ = hf_epoll_add(epoll.number, number, UInt64(network), true, false)
    }

    /// Returns the socket, or the negated errno.
    private func bind(_ network: Int, now: MonotonicInstant) -> Int32 {
        var address = networks[network].bind
        let ports = UDPTransport.freePrivilegedPorts
        let searches = address.port == 0 && networks[network].isPrivileged
        var number: Int32 = 0
        for step in 0..<(searches ? ports.count : 1) {
            // Begin anywhere, so that a new socket does not get the late replies to the last one.
            let offset = (Int(now.nanoseconds.magnitude >> 10) + step) % ports.count
            if searches { address.port = ports.lowerBound + UInt16(offset) }
            // The address is read only.
            number = unsafe hf_udp_open(&address, UDPTransport.receiveBufferBytes, sendRoom)
            // 98 is EADDRINUSE.
            if number != -98 { break }
        }
        return number
    }

    /// Ignores an error: without the filter, the message codes still keep foreign datagrams out.
    private func filter(_ network: Int) {
        let highest = networks[network].isPrivileged ? UDPTransport.freePrivilegedPorts.upperBound : .max
        _ = hf_udp_admit_ports_up_to(networks[network].number, UInt32(highest))
    }

    private func count(_ outcome: SendOutcome, _ network: Int, code: Int32) -> SendOutcome {
        counters[network].lastSendError.store(code, ordering: .relaxed)
        switch outcome {
        case .sent: counters[network].sent.add(1, ordering: .relaxed)
        case .full: counters[network].full.add(1, ordering: .relaxed)
        case .unreachable: counters[network].unreachable.add(1, ordering: .relaxed)
        case .failed: counters[network].failed.add(1, ordering: .relaxed)
        case .noAddress: break
        }
        return outcome
    }

    /// ENETUNREACH, EHOSTUNREACH, ENETDOWN, EADDRNOTAVAIL, ENODEV, ENONET, ECONNREFUSED, and EINVAL, which
    /// IPv4 gives for a source address that is not configured at the moment.
    private static func isNoRoute(_ code: Int32) -> Bool {
        switch code {
        case 101, 113, 100, 99, 19, 64, 111, 22: true
        default: false
        }
    }
}
