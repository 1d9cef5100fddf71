import Config
import LinuxPlatform
import MessageAuthentication
import NodeRuntime
import PoolChange
import PoolModel

/// The heartbeat sockets of a daemon without an engine, on which it answers `pool recover`.
///
/// The sockets close with this value, so that the engine can open them.
struct RecoveryListener: ~Copyable {
    private let endpoints: LiveValue<[NetworkEndpoint]>
    private let keys: LiveKeys
    private let mailbox: RecoveryMailbox?
    private var transport: LiveTransport?
    /// When the sockets open; a member that finds its statefile at once does not need them.
    private let opensAt: MonotonicInstant
    private var buffer = [UInt8](repeating: 0, count: 4096)

    init(_ settings: DaemonSettings, keys: LiveKeys, mailbox: RecoveryMailbox?) {
        endpoints = LiveValue(settings.endpoints(settings.pool?.names ?? []))
        // Hosts that boot together wait for each other's answers.
        opensAt = BootClock().now() + .milliseconds(settings.holdsNumber ? 500 : 0)
        self.keys = keys
        self.mailbox = mailbox
    }

    /// Answers what has arrived, and drops heartbeats; `poller` wakes for further datagrams.
    mutating func listen(_ poller: borrowing Poller) {
        guard mailbox != nil, BootClock().now() >= opensAt else { return }
        var open: LiveTransport
        if let present = transport.take() {
            open = present
        } else {
            guard let made = try? LiveTransport(endpoints, keys: keys, mailbox: mailbox, knocked: {}) else {
                return
            }
            try? poller.watch(made.descriptor)
            open = made
        }
        var bytes = buffer.mutableSpan
        for _ in 0..<256 { guard open.receive(into: &bytes) != nil else { break } }
        transport = consume open
    }
}
