import LinuxPlatform
import PoolModel
import Synchronization

/// Watches the libvirt of another host, on a thread of its own (decision 0103).
///
/// It changes nothing there. It lists the domains after each event, and every second while it polls.
final class PeerMonitor: Sendable {
    /// What a running domain looked like, at or after `listedAt`.
    struct Seen: Sendable {
        let texts: DomainTexts
        let listedAt: MonotonicInstant
    }

    private struct SharedState {
        /// By UUID; a domain stays for a while after its end, or its host's.
        var domains: [String: Seen] = [:]
        /// By UUID: when a domain migrated away that has not been listed since.
        var departures: [String: MonotonicInstant] = [:]
        var eventAt = MonotonicInstant.distantPast
        var polls = false
        var isClosed = false
    }

    private let uri: String
    private let shared = Mutex(SharedState())
    private let waker: Waker
    private let clock = BootClock()

    private static let pollInterval = TimeSpan.seconds(1)
    /// How long the monitor polls after an event, because only a list after the owner's last report counts.
    private static let echo = TimeSpan.seconds(3)
    private static let restInterval = TimeSpan.seconds(5)
    private static let retryInterval = TimeSpan.seconds(60)
    private static let memory = TimeSpan.seconds(600)

    init(uri: String) throws(SystemError) {
        self.uri = uri
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-virt-peer") { [self] in run() }
    }

    func seen(_ uuid: String) -> Seen? { shared.withLock { $0.domains[uuid] } }

    func hasLeft(_ uuid: String, after instant: MonotonicInstant) -> Bool {
        shared.withLock { $0.departures[uuid] ?? .distantPast > instant }
    }

    func set(polls: Bool) {
        if shared.withLock({ exchange(&$0.polls, with: polls) }) != polls { waker.wake() }
    }

    func close() {
        shared.withLock { $0.isClosed = true }
        waker.wake()
    }

    private func run() {
        var pause = PeerMonitor.pollInterval
        while !shared.withLock({ $0.isClosed }) {
            // Ignore a failure here; `holdfast pool check` reports a libvirt that cannot be reached.
            if let connection = try? LibvirtConnection(uri: uri, changed: { [weak self] in self?.heard($0) }),
                (try? list(connection)) != nil
            {
                try? poll(connection)
                pause = PeerMonitor.pollInterval
            }
            let polls = shared.withLock { $0.polls }
            _ = waker.wait(until: clock.now() + (polls ? min(pause, PeerMonitor.restInterval) : pause))
            pause = min(pause + pause, PeerMonitor.retryInterval)
        }
    }

    private func poll(_ connection: LibvirtConnection) throws(LibvirtError) {
        var isBusy: Bool { shared.withLock { $0.polls || clock.now() - $0.eventAt < PeerMonitor.echo } }
        while connection.isAlive, !shared.withLock({ $0.isClosed }) {
            _ = waker.wait(
                until: clock.now() + (isBusy ? PeerMonitor.pollInterval : PeerMonitor.restInterval)
            )
            if isBusy { try list(connection) }
        }
    }

    private func heard(_ event: DomainEvent) {
        // Ignore disk errors: a failing disk sends events without end, and changes no definition.
        if case .diskError = event { return }
        if case .diskPause = event { return }
        let now = clock.now()
        shared.withLock { $0.eventAt = now }
        if case .ended(let ending) = event {
            shared.withLock { $0.departures[ending.uuid] = ending.how == .migrated ? now : nil }
        }
        waker.wake()
    }

    private func list(_ connection: LibvirtConnection) throws(LibvirtError) {
        let begun = clock.now()
        var found: [String: Seen] = [:]
        for uuid in try connection.domains().map(\.uuid) {
            guard let state = try? connection.text(of: uuid, .state) else { continue }
            let former = seen(uuid)?.texts
            let live = former?.state == state ? former?.live : try? connection.text(of: uuid, .live)
            found[uuid] = live.map { Seen(texts: DomainTexts(state: state, live: $0), listedAt: begun) }
        }
        // List again: a domain that has just ended answers with its stored definition, which may be stale.
        let active = Set(try connection.domains().map(\.uuid))
        shared.withLock { shared in
            let departures = shared.departures.filter { $0.value > begun || !active.contains($0.key) }
            shared.departures = departures
            shared.domains = shared.domains.filter { begun - $0.value.listedAt < PeerMonitor.memory }
            shared.domains.merge(found.filter { active.contains($0.key) }) { $1 }
        }
    }
}
