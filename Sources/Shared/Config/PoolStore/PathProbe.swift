package import LinuxPlatform
package import MessageAuthentication
import NodeRuntime
import PoolModel
import Synchronization

/// Tests heartbeat paths with probes, in both directions, before anything relies on them.
///
/// It also answers the probes of others, so hosts can test addresses on which no daemon listens yet.
package final class PathProbe: Sendable {
    private struct Ears: ~Copyable {
        var sockets: UDPTransport
        var authenticator: HMACAuthenticator
        /// The peers that have not answered, for each network.
        var silent: [HostSet]
    }

    private let endpoints: [NetworkEndpoint]
    private let ears: Mutex<Ears?>
    private let number = KernelRandom.bits64()

    /// Opens one socket for each of one to four networks; port 0 takes any free port.
    package init(_ endpoints: [NetworkEndpoint], keys: LiveValue<KeySet>) throws(SystemError) {
        let sockets = try UDPTransport(endpoints)
        for (endpoint, counters) in zip(endpoints, sockets.counters) where counters.figures.openError != 0 {
            throw SystemError(call: "bind", subject: "\(endpoint.bind)", code: counters.figures.openError)
        }
        self.endpoints = endpoints
        let silent = endpoints.map { $0.peers.keys.reduce(HostSet()) { $0.union(HostSet($1)) } }
        ears = Mutex(
            Ears(sockets: sockets, authenticator: HMACAuthenticator(following: keys), silent: silent)
        )
    }

    /// Takes what has arrived, and asks the silent peers again; with `knocks`, all peers.
    package func step(knocks: Bool = false) {
        ears.withLock { ears in
            guard var open = ears.take() else { return }
            var buffer = [UInt8](repeating: 0, count: Probe.byteCount)
            var bytes = buffer.mutableSpan
            for _ in 0..<1024 {
                guard let received = open.sockets.receive(into: &bytes) else { break }
                guard received.byteCount == Probe.byteCount,
                    let (kind, found) = Probe.read(bytes.span, &open.authenticator)
                else { continue }
                if kind == .question {
                    Probe.answer.write(found, to: &bytes, &open.authenticator)
                    open.sockets.reply(bytes.span, over: received.network)
                } else if found == number, let peer = received.addressOwner {
                    open.silent[received.network].remove(peer)
                }
            }
            Probe.question.write(number, to: &bytes, &open.authenticator)
            for (network, endpoint) in endpoints.enumerated() {
                for peer in endpoint.peers.keys where knocks || open.silent[network].contains(peer) {
                    _ = open.sockets.send(bytes.span, to: peer, over: network)
                }
            }
            ears = consume open
        }
    }

    /// The first path without an answer, as a sentence; nil if all work.
    ///
    /// `names` are the hosts by row.
    package func obstacle(names: [String]) -> String? {
        let silent = ears.withLock { $0?.silent } ?? []
        guard let network = silent.firstIndex(where: { !$0.isEmpty }) else { return nil }
        let endpoint = endpoints[network]
        let peers = silent[network].prefix(3).map {
            "\(names[$0.row]) (\(endpoint.peers[$0]?.description ?? ""))"
        }
        return "no answer comes from \(peers.joined(separator: ", ")) to \(endpoint.bind.host) on the network"
            + " \(endpoint.name); check the addresses, the routes, and that firewalls let this UDP port through"
    }

    /// Closes the sockets, so that the daemon can use their addresses.
    package func end() { ears.withLock { $0 = nil } }
}

extension NetworkEndpoint {
    /// This endpoint on any free port, because a daemon may be using the configured port.
    package var onFreePort: NetworkEndpoint {
        NetworkEndpoint(name: name, bind: SocketAddress(bytes: bind.bytes, port: 0) ?? bind, peers: peers)
    }
}
