import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Finds out which hosts each network segment of the pool's VMs reaches from this host (decision 0330).
///
/// It keeps a tap without an address on each bridge and VLAN. One thread sets the taps up, and may wait for
/// libvirt and for programs. Another one sends and answers frames, and waits for nothing else.
final class SegmentMonitor: Sendable {
    /// One of a segment's taps; only a trunk has several.
    private struct Key: Hashable {
        let segment: String
        let index: Int

        var text: String { "\(segment) \(index)" }
    }

    private struct Tap {
        let device: TapDevice
        let port: BridgePort
        var exchange: SegmentExchange
        var isWatched = false
    }

    private struct SharedState {
        var plan = SegmentPlan()
        var taps: [Key: Tap] = [:]
        /// By segment: its ports, or why there are none.
        var ports: [String: Result<[BridgePort], ProbeError>] = [:]
        var probedAt: MonotonicInstant?
        var isClosed = false
    }

    private let shared = Mutex(SharedState())
    private let setup = Prober<Bool, Never>(name: "hf-taps")
    private let waker: Waker
    private let monitor: LibvirtMonitor
    private let digest: KeyedDigest
    /// Differs between hosts, and stays the same on each, so that switches always see the same address.
    private let hostName: String
    private let clock = BootClock()

    /// The frames that are read in one second; a guest can send any number.
    private static let frameLimit = 10_000

    init(monitor: LibvirtMonitor, hostName: String, digest: KeyedDigest?) throws(SystemError) {
        self.monitor = monitor
        self.hostName = hostName
        self.digest = digest ?? { _ in "" }
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-segments") { [self] in exchangeFrames() }
        setup.track([true: ""])
        setup.start { [self] _, report in report(true, nil, reconcileTaps()) }
    }

    func close() {
        setup.close()
        shared.withLock { ($0.isClosed, $0.taps) = (true, [:]) }
        waker.wake()
    }

    func track(_ plan: SegmentPlan) {
        if shared.withLock({ exchange(&$0.plan, with: plan) }) != plan { setup.hurry([true]) }
    }

    /// Leaves out a segment about which nothing is known yet.
    func add(to checks: inout DriverChecks) {
        setup.poll()
        let now = clock.now()
        shared.withLock { shared in
            checks.probedAt = shared.probedAt
            for name in shared.plan.off { checks.segments[name] = .off }
            for (name, ports) in shared.ports where shared.plan.probed.contains(name) {
                switch ports {
                case .failure(let error): checks.segments[name] = .unavailable(error: error.description)
                case .success([]): checks.segments[name] = .local
                case .success(let ports):
                    let all = ports.indices.map {
                        shared.taps[Key(segment: name, index: $0)]?.exchange.reach(now: now) ?? (0, 0, false)
                    }
                    let (full, small, isSettled) = all.reduce((UInt64.max, UInt64.max, true)) {
                        ($0.0 & $1.0, $0.1 & $1.1, $0.2 && $1.2)
                    }
                    guard isSettled || full != 0 else { continue }
                    checks.segments[name] = .probed(full: full, small: small, isSettled: isSettled)
                }
            }
        }
    }

    // MARK: Setting taps up

    /// Makes the taps match the plan and the host's bridges, and returns when that is due again.
    private func reconcileTaps() -> TimeSpan {
        let (plan, former) = shared.withLock { ($0.plan, $0.ports) }
        var (found, wanted) = ([String: Result<[BridgePort], ProbeError>](), Set<Key>())
        let connection = monitor.connection
        for name in plan.probed.sorted() {
            let segment = NetworkSegment(name: name)
            let network = connection?.network(segment.network).flatMap { try? XMLTree(parsing: $0.text) }
            // Without libvirt, the name of a network would be mistaken for that of a bridge.
            let ports =
                connection?.isAlive == true
                ? Result { () throws(ProbeError) in try BridgePort.all(of: segment, network: network) }
                : former[name]
            found[name] = ports?.flatMap { ports in
                Result { () throws(ProbeError) in
                    for (index, port) in ports.enumerated() {
                        try keepTap(Key(segment: name, index: index), on: port, host: plan.host)
                        wanted.insert(Key(segment: name, index: index))
                    }
                    return ports
                }
            }
        }
        for key in shared.withLock({ Set($0.taps.keys) }).subtracting(wanted) { removeTap(key) }
        let isWaiting = shared.withLock { [found] shared in
            shared.ports = found
            return shared.taps.values.contains { $0.exchange.forwardingSince == nil }
        }
        waker.wake()
        return isWaiting || found.count < plan.probed.count ? .seconds(1) : SegmentExchange.interval
    }

    private func keepTap(_ key: Key, on port: BridgePort, host: Int) throws(ProbeError) {
        let hash = TestFailoverTimes.hash("\(key.text) \(hostName)")
        let name = "hfprobe" + String(hash | 1 << 63, radix: 16).suffix(8)
        let known = shared.withLock { $0.taps[key].map { ($0.port, $0.exchange) } }
        if let (former, exchange) = known, former == port, exchange.host == host,
            port.holds(name, isInDoubt: exchange.reach(now: clock.now()).small == 0)
        {
            port.adjustMTU(of: name)
        } else {
            removeTap(key)
            let address = [0xFE, 0x48] + (0..<4).map { UInt8(truncatingIfNeeded: hash >> ($0 * 8 + 16)) }
            let device: TapDevice
            do throws(SystemError) { device = try TapDevice(name: name, port: ProbeFrame.port) } catch {
                throw .system(error)
            }
            try port.attach(name, address: address)
            let tap = Tap(device: device, port: port, exchange: SegmentExchange(host: host, address: address))
            shared.withLock { if !$0.isClosed { $0.taps[key] = tap } }
        }
        let (mtu, isDelayed, now) = (port.mtu, port.delays(name), clock.now())
        shared.withLock { shared in
            let since = shared.taps[key]?.exchange.forwardingSince ?? now
            shared.taps[key]?.exchange.fullSize = min(max(mtu, ProbeFrame.smallSize), 65_000)
            shared.taps[key]?.exchange.forwardingSince = isDelayed ? nil : since
        }
    }

    private func removeTap(_ key: Key) {
        guard let tap = shared.withLock({ $0.taps.removeValue(forKey: key) }) else { return }
        tap.port.detach(tap.device.name)
    }

    // MARK: Sending and answering

    private func exchangeFrames() {
        guard var poller = try? Poller(waker: waker) else { return }
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        var budget = (frames: 0, until: MonotonicInstant.distantPast)
        while !shared.withLock({ $0.isClosed }) {
            let now = clock.now()
            if now >= budget.until { budget = (Self.frameLimit, now + .seconds(1)) }
            var dueAt = now + SegmentExchange.interval
            for key in shared.withLock({ Array($0.taps.keys) }) {
                shared.withLock { shared in
                    guard var tap = shared.taps.removeValue(forKey: key) else { return }
                    if !tap.isWatched { tap.isWatched = (try? poller.watch(tap.device.descriptor)) != nil }
                    // A tap that somebody has deleted is dropped here, and set up again.
                    guard let count = try? serve(&tap, key, &buffer) else { return }
                    budget.frames -= count
                    dueAt = min(dueAt, tap.exchange.dueAt)
                    shared.taps[key] = tap
                }
            }
            shared.withLock { shared in
                if now - (shared.probedAt ?? .distantPast) >= SegmentExchange.interval {
                    shared.probedAt = now
                }
            }
            if budget.frames <= 0 { clock.sleep(until: budget.until) }
            poller.wait(until: dueAt)
        }
    }

    /// Begins a round if one is due, answers some frames, and returns how many it has read.
    private func serve(_ tap: inout Tap, _ key: Key, _ buffer: inout [UInt8]) throws(SystemError) -> Int {
        let now = clock.now()
        var sendings =
            tap.exchange.dueAt <= now ? [tap.exchange.beginRound(nonce: KernelRandom.bits64(), now: now)] : []
        var count = 0
        while count < 256, let length = try tap.device.receive(into: &buffer) {
            count += 1
            guard let frame = ProbeFrame(buffer.prefix(length), segment: key.text, digest) else { continue }
            sendings += tap.exchange.receive(frame, now: now)
        }
        for (frame, destination) in sendings {
            tap.device.send(frame.bytes(to: destination, segment: key.text, digest))
        }
        return count
    }
}
