import Config
import DaemonAPI
import Health
import LinuxPlatform
import NodeRuntime
import PoolModel
import PortGate
import Statefile

/// Follows the ports below the heartbeat addresses, and shows their carriers to the engine and in the status.
///
/// The follower has a thread of its own, because finding the ports may run a program.
final class LinkFollower {
    private let shared: DaemonSharedState
    private let links: SharedLinkState
    private let log: DaemonLog
    private var monitor: CarrierMonitor?
    /// The ports of each network, which are kept while the network's address is on no interface, as during a
    /// restart of the networking.
    private var ports: [[String]] = []
    private var isAllUp = true
    private var setUpWarnings: [Condition] = []
    /// A ping target that has not answered by this time causes a warning.
    private let pingTargetsDue: MonotonicInstant

    /// How often the ports are polled: netlink says nothing of Open vSwitch or of a bond's options.
    private static let interval = TimeSpan.seconds(5)

    /// The ports of NFS, iSCSI, Ceph's monitors, NVMe over TCP, NBD and GlusterFS.
    private static let storagePorts: Set<UInt16> = [2049, 3260, 3300, 6789, 4420, 10809, 24007]

    private init(shared: DaemonSharedState, links: SharedLinkState, log: DaemonLog) {
        self.shared = shared
        self.links = links
        self.log = log
        pingTargetsDue = BootClock().now() + shared.settings.timing.derived.firstPingWait
    }

    static func start(_ shared: DaemonSharedState, showingOn links: SharedLinkState, log: DaemonLog)
        throws(SystemError)
    {
        let poller = Handover(try Poller(waker: try Waker()))
        _ = try PlatformThread.start(name: "hf-links") {
            var poller = poller.consume()
            let follower = LinkFollower(shared: shared, links: links, log: log)
            while true {
                if let descriptor = follower.findPorts() { try? poller.watch(descriptor) }
                follower.show()
                poller.wait(until: BootClock().now() + interval)
                // Pause, because one change of the set-up brings many messages.
                BootClock().sleep(until: BootClock().now() + .milliseconds(50))
            }
        }
    }

    /// Returns the descriptor of a new monitor, if the ports have changed.
    private func findPorts() -> Int32? {
        // What netlink has said is read first, so that a later change wakes this thread again.
        if let allUp = monitor?.observe() { isAllUp = allUp }
        let (settings, own) = (shared.settings, try? OwnPorts())
        let networks = settings.heartbeat.networks
        let found = networks.enumerated().map { $1.ports(among: own) ?? ($0 < ports.count ? ports[$0] : []) }
        let interfaces = networks.compactMap { $0.interface(among: own) }
        setUpWarnings = Set(interfaces).sorted().flatMap { PhysicalPorts.hazards(below: $0) }.map(
            Condition.init
        )
        setUpWarnings += leasedAddresses(settings)
        for network in networks where own != nil && network.interface(among: own) == nil {
            guard network.bind.address.bytes.contains(where: { $0 != 0 }) else { continue }
            setUpWarnings.append(Condition(.addressMissing, ["address": "\(network.bind.address)"]))
        }
        if !interfaces.isEmpty, settings.machineProof == nil {
            setUpWarnings.append(Condition(.noMachineProof, ["reason": settings.missingMachineProof]))
        }
        guard exchange(&ports, with: found) != found || monitor?.descriptor == nil else { return nil }
        monitor = try? CarrierMonitor(networks: found)
        if let allUp = monitor?.observe() { isAllUp = allUp }
        return monitor?.descriptor
    }

    /// A warning for each address of the heartbeats or the storage that can end during an outage.
    private func leasedAddresses(_ settings: DaemonSettings) -> [Condition] {
        let leased = Set(((try? PortAddress.all()) ?? []).filter(\.isLeased).map(\.bits))
        guard !leased.isEmpty else { return [] }
        let connections = TCPConnection.all(in: TCPConnection.table() ?? "").compactMap(\.ends)
        let used =
            settings.heartbeat.networks.compactMap { SocketAddress($0.bind) }
            + settings.statefile.source.address.servers.compactMap(\.routeSource)
            + connections.filter { Self.storagePorts.contains($0.remote.port) }.map(\.local)
        return Set(used.filter { leased.contains($0.mapped) }.map(\.host)).sorted().map {
            Condition(.leasedAddress, ["address": $0])
        }
    }

    /// Updates the engine and the status, and logs each new warning.
    private func show() {
        guard let states = monitor?.states else { return }
        links.show(allUp: isAllUp, allDown: monitor?.areAllDown == true)
        let (settings, answers) = (shared.settings, shared.pingTargetAnswers)
        var remaining = states[...]
        var warnings = setUpWarnings
        for (index, (network, ports)) in zip(settings.heartbeat.networks, ports).enumerated() {
            var carriers: [String: Bool] = [:]
            for port in ports {
                let state = remaining.removeFirst()
                carriers[port] = state == .up
                if state == .missing {
                    warnings.append(SafetyWarnings.portMissing(port, network, settings.file))
                }
                if state == .unused {
                    warnings.append(SafetyWarnings.portUnused(port, network))
                }
            }
            shared.set(carriers: carriers, of: index)
            if let target = network.pingTarget, answers[index] == nil, BootClock().now() > pingTargetsDue {
                warnings.append(SafetyWarnings.pingTargetUnheard(target, network))
            }
        }
        if states.isEmpty, settings.heartbeat.networks.allSatisfy({ $0.pingTarget == nil }) {

            warnings.append(Condition(.noLinkEvidence))
        }
        for warning in shared.replacePassing(warnings, of: .links) { log.weakened(warning) }
    }
}

extension Condition {
    fileprivate init(_ hazard: PhysicalPorts.Hazard) {
        switch hazard {
        case .spanningTree(let bridge, let seconds):
            self.init(.bridgeSTP, ["bridge": bridge, "seconds": "\(seconds)"])
        case .slowLACP(let bond): self.init(.slowLACP, ["bond": bond])
        case .unmonitored(let bond): self.init(.bondUnmonitored, ["bond": bond])
        }
    }
}
