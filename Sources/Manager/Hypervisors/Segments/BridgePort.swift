import LinuxPlatform
import ManagerAPI
import PoolModel

/// Where a guest's tap would be attached on this host: a bridge, and perhaps a VLAN.
///
/// The calls that run a program may block for some seconds.
struct BridgePort: Hashable, Sendable {
    let bridge: String
    let vlan: Int?

    /// The ports for `segment`, whose name is that of libvirt's `network` or else of an interface.
    ///
    /// A trunk has one port for each VLAN. A network that ends at this host has none.
    static func all(of segment: NetworkSegment, network: XMLTree?) throws(ProbeError) -> [BridgePort] {
        guard let network else { return [BridgePort(bridge: segment.network, vlan: segment.vlan)] }
        guard !network.isHostOnlyNetwork else { return [] }
        guard let bridge = network["bridge"]?.attributes["name"] else { throw .noBridge(segment.network) }
        let group = network.all("portgroup").map { ($0.attributes, $0.vlanTags) }.first { attributes, _ in
            segment.portGroup.map { attributes["name"] == $0 } ?? (attributes["default"] == "yes")
        }
        let choices = [segment.vlan.map { [$0] } ?? [], group?.1 ?? [], network.vlanTags]
        return choices.first { !$0.isEmpty }?.map { BridgePort(bridge: bridge, vlan: $0) }
            ?? [BridgePort(bridge: bridge, vlan: nil)]
    }

    private static func value(_ file: String, of link: String) -> String? {
        SmallFile.firstLine(of: "/sys/class/net/\(link)/\(file)")
    }

    private var isLinuxBridge: Bool { SmallFile.exists("/sys/class/net/\(bridge)/bridge") }

    var mtu: Int { Self.value("mtu", of: bridge).flatMap { Int($0) } ?? 1500 }

    /// The MTU that a tap needs, because a bridge adopts the lowest MTU of its ports.
    private var tapMTU: Int {
        PhysicalPorts.below(bridge).compactMap { Self.value("mtu", of: $0).flatMap { Int($0) } }.reduce(
            mtu,
            max
        )
    }

    /// Attaches a new tap.
    ///
    /// Its own MAC address is above that of any guest's tap, because a bridge adopts the lowest one.
    func attach(_ tap: String, address: [UInt8]) throws(ProbeError) {
        let isLinuxBridge = isLinuxBridge
        guard isLinuxBridge || (try? Self.run("ovs-vsctl", "--timeout=4 br-exists", bridge)) != nil else {
            throw .noBridge(bridge)
        }
        let own = "fe:ff" + address.suffix(4).map { ":" + String($0, radix: 16) }.joined()
        try Self.run("ip", "link set dev \(tap) address \(own) mtu \(min(tapMTU, 65_000))")
        // This fails without IPv6.
        _ = try? Self.run("ip", "link set dev \(tap) addrgenmode none")
        if isLinuxBridge {
            try Self.run("ip", "link set dev \(tap) master", bridge)
            if let vlan {
                let usual = Self.value("bridge/default_pvid", of: bridge) ?? "0"
                if usual != "0" { try Self.run("bridge", "vlan del dev \(tap) vid \(usual)") }
                try Self.run("bridge", "vlan add dev \(tap) vid \(vlan) pvid untagged")
            }
        } else {
            let words = "--timeout=4 --if-exists del-port \(tap) -- add-port"
            let settings = (vlan.map { ["tag=\($0)"] } ?? []) + ["other_config:transient=true"]
            try Self.run("ovs-vsctl", words, then: [bridge, tap] + settings)
        }
        try Self.run("ip", "link set dev \(tap) up")
    }

    /// Removes what a tap leaves behind in the database of Open vSwitch.
    func detach(_ tap: String) {
        if !isLinuxBridge { _ = try? Self.run("ovs-vsctl", "--timeout=4 --if-exists del-port \(tap)") }
    }

    /// Whether the tap is still on the bridge; Open vSwitch is asked only if `isInDoubt`.
    func holds(_ tap: String, isInDoubt: Bool) -> Bool {
        guard Self.value("carrier", of: tap) == "1" else { return false }
        if isLinuxBridge { return SmallFile.exists("/sys/class/net/\(bridge)/brif/\(tap)") }
        return !isInDoubt || (try? Self.run("ovs-vsctl", "--timeout=4 port-to-br \(tap)")) != nil
    }

    /// Whether STP still keeps the tap listening or learning.
    func delays(_ tap: String) -> Bool { ["1", "2"].contains(Self.value("brport/state", of: tap)) }

    /// Raises the tap's MTU if the operator has raised that of the bridge's uplink.
    func adjustMTU(of tap: String) {
        let wanted = min(tapMTU, 65_000)
        guard Self.value("mtu", of: tap) != "\(wanted)" else { return }
        _ = try? Self.run("ip", "link set dev \(tap) mtu \(wanted)")
    }

    private static func run(_ name: String, _ words: String, _ last: String) throws(ProbeError) {
        try run(name, words, then: [last])
    }

    /// `words` are split at blanks, and `arguments` are not.
    private static func run(_ name: String, _ words: String, then arguments: [String] = []) throws(ProbeError)
    {
        guard let path = HostProbe.program(name) else { throw .noProgram(name) }
        let run: ProgramRun
        do throws(SystemError) {
            let all = words.split(separator: " ").map(String.init) + arguments
            run = try ProgramRun(path, all, deadline: BootClock().now() + .seconds(5))
        } catch { throw .system(error) }
        guard run.ending == .exited(status: 0) else { throw .refused(program: name, output: run.output) }
    }
}

/// Why this host cannot probe a segment.
enum ProbeError: Error, CustomStringConvertible {
    case noBridge(String)
    case noProgram(String)
    case refused(program: String, output: String)
    case system(SystemError)

    var description: String {
        switch self {
        case .noBridge(let name): "\(name) is no bridge; macvtap and passed-through cards cannot be probed"
        case .noProgram(let name): "the program \(name) is not installed"
        case .refused(let name, let output): "\(name): \(output.prefix { $0 != "\n" }.prefix(200))"
        case .system(let error): error.description
        }
    }
}

extension XMLTree {
    /// Whether this `<network>` has a bridge of libvirt's own, which has no cable.
    var isHostOnlyNetwork: Bool {
        [nil, "nat", "route", "open"].contains(self["forward"]?.attributes["mode"])
    }

    /// The VLANs of this interface, network or port group, sorted.
    var vlanTags: [Int] {
        (self["vlan"]?.all("tag") ?? []).compactMap { Int($0.attributes["id"] ?? "") }.sorted()
    }
}
