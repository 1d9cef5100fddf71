import PoolModel

/// A datagram queued in a clogged link.
struct WaitingDatagram: BitwiseCopyable, Sendable {
    var datagram: Int
    var sender: HostIndex
    var receiver: HostIndex
}

/// A pending corruption of the next datagrams on a link.
struct Corruption: BitwiseCopyable, Sendable {
    var sender: Int
    var receiver: Int
    var count: Int
}

/// The heartbeat networks: which directions work.
struct NetworkFabric: Sendable {
    /// The unreachable receivers, per network and sender.
    private var cut: [[HostSet]]
    /// The receivers behind a clogged link, per sender.
    var clogged: [HostSet]
    /// The datagrams queued in clogged links, oldest first.
    var waiting: [WaitingDatagram] = []
    /// Links whose next datagrams are damaged.
    var corrupting: [Corruption] = []
    /// The send buffers of the hosts' sockets.
    var buffers: SendBuffers

    init(hostCount: Int, networkCount: Int, seed: UInt64) {
        cut = Array(repeating: Array(repeating: HostSet(), count: hostCount), count: networkCount)
        clogged = Array(repeating: HostSet(), count: hostCount)
        buffers = SendBuffers(hostCount: hostCount, networkCount: networkCount, seed: seed)
    }

    var networkCount: Int { cut.count }

    func isCut(_ network: Int, from sender: HostIndex, to receiver: HostIndex) -> Bool {
        cut[network][sender.row].contains(receiver)
    }

    /// The hosts that `sender` cannot reach over any network.
    func unreachable(from sender: HostIndex) -> HostSet {
        cut.reduce(HostSet(bits: .max)) { $0.intersection($1[sender.row]) }
    }

    /// Whether any direction to or from `host` is cut on any network.
    func hasCut(at host: HostIndex) -> Bool {
        cut.contains { rows in !rows[host.row].isEmpty || rows.contains { $0.contains(host) } }
    }

    mutating func setCut(_ network: Int, from sender: HostIndex, to receiver: HostIndex, _ isCut: Bool) {
        if isCut {
            cut[network][sender.row].insert(receiver)
        } else {
            cut[network][sender.row].remove(receiver)
        }
    }

    /// Cuts or repairs everything between `host` and all others on one network.
    mutating func setCut(_ network: Int, at host: HostIndex, _ isCut: Bool) {
        for row in cut[network].indices where row != host.row {
            setCut(network, from: host, to: HostIndex(row), isCut)
            setCut(network, from: HostIndex(row), to: host, isCut)
        }
    }
}
