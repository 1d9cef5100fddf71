import Config
import HeartbeatWire
import LinuxPlatform
import MessageAuthentication
import PoolModel
import StatefileLayout

/// Listens for heartbeats with the configuration's addresses and keys.
///
/// The running daemon still receives all of them (`DatagramTap`). A peer's source address is also its
/// listening address, because a daemon sends from its bound socket.
struct HeartbeatHearing {
    /// The source address of each host's heartbeats, per network.
    private(set) var sources: [[String: SocketAddress]]
    /// The error of each network on which listening failed.
    private(set) var errors: [Int: SystemError] = [:]

    /// Wraps a tap so that an array can hold it.
    private final class Ear {
        let tap: DatagramTap
        init(_ address: SocketAddress) throws(SystemError) { tap = try DatagramTap(address) }
    }

    /// Listens until every peer was heard over every network, `timeout` at most.
    init(
        _ networks: [HeartbeatNetwork],
        _ header: StatefileHeader,
        own: HostIndex,
        keys: LiveKeys,
        timeout: TimeSpan
    ) throws(SystemError) {
        sources = networks.map { _ in [:] }
        let codec = HeartbeatCodec(generation: header.generation, hostCount: header.hostNames.count)
        var verifier = HeartbeatVerifier(codec: codec, own: own, nonce: RunNonce(KernelRandom.bits64()))
        var authenticator = HMACAuthenticator(following: keys)
        var heartbeat = Heartbeat(sender: own, incarnation: .none)
        var buffer = [UInt8](repeating: 0, count: codec.largestBytes + 1)
        var ears: [(network: Int, ear: Ear)] = []
        var poller = try Poller(waker: try Waker())
        for (index, network) in networks.enumerated() {
            guard let address = SocketAddress(network.bind) else { continue }
            do throws(SystemError) {
                let ear = try Ear(address)
                try poller.watch(ear.tap.descriptor)
                ears.append((index, ear))
            } catch {
                errors[index] = error
            }
        }
        let end = BootClock().now() + timeout
        while BootClock().now() < end, ears.contains(where: { isAnybodyUnheard($0.network, networks) }) {
            poller.wait(until: end)
            for (network, ear) in ears {
                while true {
                    var room = buffer.mutableSpan
                    guard let (byteCount, from) = ear.tap.next(into: &room) else { break }
                    let datagram = buffer.span.extracting(0..<min(byteCount, buffer.count))
                    switch verifier.admit(
                        datagram,
                        from: nil,
                        into: &heartbeat,
                        authenticator: &authenticator
                    ) {
                    case .accepted: sources[network][header.hostNames[heartbeat.sender.row]] = from
                    case .duplicate(let host): sources[network][header.hostNames[host.row]] = from
                    case .rejected: break
                    }
                }
            }
        }
    }

    private func isAnybodyUnheard(_ network: Int, _ networks: [HeartbeatNetwork]) -> Bool {
        networks[network].peers.keys.contains { sources[network][$0] == nil }
    }
}
