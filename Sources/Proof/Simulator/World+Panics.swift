import HeartbeatWire
import LivesetEngine
import NodeRuntime
package import PoolModel

/// Kernels that report their own failure over netconsole, and those who imitate them ([FAULT-10]).
extension World {
    /// The kernel reports a panic and stops; the host stays down until it is powered on.
    package func panic(_ host: Int) {
        oops(host)
        powerOff(host)
    }

    /// The kernel reports a failure, and runs on.
    package func oops(_ host: Int) {
        guard let run = nonce(of: host) else { return }
        let sender = hosts[host].index
        for peer in all.without(sender) {
            for network in 0..<fabric.networkCount where !fabric.isCut(network, from: sender, to: peer) {
                sendConsoleLine(of: host, run: run, to: peer.row, over: network)
            }
        }
    }

    /// The present daemon run of a host; nil if its daemon is down.
    package func nonce(of host: Int) -> RunNonce? { hosts[host].run?.engineLoop.status().incarnation.nonce }

    /// Sends a console line from the port of `run`: that of an ended run is a replay, any other a forgery.
    package func sendConsoleLine(of host: Int, run: RunNonce, to receiver: Int, over network: Int = 0) {
        var authenticator = authenticator(of: hosts[host])
        let sender = hosts[host].index
        let port = PanicGate.port(
            of: run,
            from: sender,
            to: HostIndex(receiver),
            authenticator: &authenticator
        )
        let line = Array("Kernel panic - not syncing\n".utf8)
        let datagram = datagrams.add(line.span, over: network, from: sender, isGenuine: false)
        datagrams.setPort(of: datagram, to: port)
        queue.schedule(.deliver, at: arrivalTime(), host: receiver, item: datagram)
    }
}
