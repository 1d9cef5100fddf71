import CLinux
import PoolModel
import Synchronization

/// Finds the physical ports below a network interface, through bonds, bridges, VLANs and Open vSwitch.
package enum PhysicalPorts {
    /// A setting of a bridge or bond that turns a short fault of a link into a long one.
    package enum Hazard: Hashable, Sendable {
        /// The bridge blocks a port for twice its forward delay after each return of the link.
        case spanningTree(bridge: String, seconds: Int)
        case slowLACP(bond: String)
        case unmonitored(bond: String)
    }

    /// The ports below `interface`, or the interface itself if nothing is below it.
    ///
    /// The ports of guests on a bridge do not count. `root` is the kernel's list of interfaces.
    package static func below(_ interface: String, root: String = "/sys/class/net") -> [String] {
        let ports = stack(interface, root).filter(\.isLeaf).map(\.name).filter { name in
            name != "lo" && SmallFile.exists("\(root)/\(name)")
                && !SmallFile.exists("\(root)/\(name)/tun_flags")
                && !SmallFile.exists("\(root)/\(name)/bridge")
                && !(name.hasPrefix("vif")
                    && SmallFile.firstLine(of: "\(root)/\(name)/device/devtype") == "vif")
        }
        let cards = ports.filter { SmallFile.exists("\(root)/\($0)/device") }
        return Set(cards.isEmpty ? ports : cards).sorted()
    }

    /// The hazards of the kernel's bridges and bonds from `interface` downwards.
    package static func hazards(below interface: String, root: String = "/sys/class/net") -> [Hazard] {
        stack(interface, root).flatMap { name, _ -> [Hazard] in
            func value(_ file: String) -> String? { SmallFile.firstLine(of: "\(root)/\(name)/\(file)") }
            // With `stp_state` 2, a program such as mstpd runs rapid STP. The delay is in hundredths of a
            // second.
            let seconds = value("bridge/stp_state") == "1" ? Int(value("bridge/forward_delay") ?? "") : nil
            let isLACP = value("bonding/mode")?.hasPrefix("802.3ad") == true
            return [
                seconds.map { .spanningTree(bridge: name, seconds: $0 / 50) },
                isLACP && value("bonding/lacp_rate")?.hasPrefix("slow") == true ? .slowLACP(bond: name) : nil,
                isUnmonitored("\(root)/\(name)") ? .unmonitored(bond: name) : nil,
            ].compactMap(\.self)
        }
    }

    /// The MAC address that the card has from its maker, in hexadecimal; nil for a virtual port.
    package static func permanentAddress(of port: String) -> String? {
        let address = unsafe hf_permanent_address(port)
        return address == 0 ? nil : String(address, radix: 16)
    }

    /// `interface` and all that is below it.
    private static func stack(_ interface: String, _ root: String, depth: Int = 8) -> [(
        name: String, isLeaf: Bool
    )] {
        let lower = depth == 0 ? [] : lower(interface, root)
        return [(interface, lower.isEmpty)] + lower.flatMap { stack($0, root, depth: depth - 1) }
    }

    private static func lower(_ interface: String, _ root: String) -> [String] {
        let path = "\(root)/\(interface)"
        // Only the active card of an unmonitored bond counts, because the bond never turns to the others.
        if isUnmonitored(path), let active = SmallFile.firstLine(of: path + "/bonding/active_slave"),
            !active.isEmpty
        {
            return [active]
        }
        let names = (try? Directory.names(in: path)) ?? []
        let lower = names.filter { $0.hasPrefix("lower_") }.map { String($0.dropFirst("lower_".count)) }
        return lower.isEmpty && !names.contains("device") ? OpenVSwitch.uplinks(of: interface, root) : lower
    }

    private static func isUnmonitored(_ path: String) -> Bool {
        ["miimon", "arp_interval"].allSatisfy { SmallFile.firstLine(of: "\(path)/bonding/\($0)") == "0" }
    }
}

/// Asks Open vSwitch, whose bridges the kernel does not show.
private enum OpenVSwitch {
    private static let program = "/usr/bin/ovs-vsctl"
    private static let database = "/run/openvswitch/db.sock"
    /// How long an answer is reused.
    private static let answerLifetime = TimeSpan.seconds(5)
    private static let known = Mutex(Answer())

    private struct Answer {
        var at = MonotonicInstant.distantPast
        /// The interfaces that existed before the question; it says nothing of a newer one.
        var interfaces: Set<String> = []
        /// By internal port: the system's interfaces on its bridge.
        var uplinks: [String: [String]] = [:]
    }

    /// The system's interfaces on the bridge of an internal port; while Open vSwitch does not answer, its
    /// last answer counts.
    static func uplinks(of port: String, _ root: String) -> [String] {
        known.withLock { known in
            let now = BootClock().now()
            if now - known.at > answerLifetime || !known.interfaces.contains(port),
                SmallFile.exists(database)
            {
                let interfaces = Set(((try? Directory.names(in: root)) ?? []) + [port])
                known = Answer(at: now, interfaces: interfaces, uplinks: survey() ?? known.uplinks)
            }
            return known.uplinks[port] ?? []
        }
    }

    private static func survey() -> [String: [String]]? {
        guard let bridges = table("Bridge", "ports"), let ports = table("Port", "_uuid,interfaces"),
            let interfaces = table("Interface", "_uuid,name,type")
        else { return nil }
        var uplinks: [String: [String]] = [:]
        for bridge in bridges {
            let ids = Set(ports.filter { bridge.contains($0[0]) }.flatMap { $0.dropFirst() })
            let own = interfaces.filter { $0.count > 1 && ids.contains($0[0]) }
            let system = own.filter { $0.count == 2 || $0[2] == "system" }.map { $0[1] }
            for row in own where row.count > 2 && row[2] == "internal" { uplinks[row[1]] = system }
        }
        return uplinks
    }

    /// The words of each row; an empty cell has none.
    private static func table(_ name: String, _ columns: String) -> [[String]]? {
        let options = [
            "--timeout=1", "--format=table", "--data=bare", "--no-headings", "--columns=" + columns,
        ]
        let run = try? ProgramRun(
            program,
            options + ["list", name],
            deadline: BootClock().now() + .seconds(2)
        )
        guard let run, run.ending == .exited(status: 0) else { return nil }
        return run.output.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }.filter {
            !$0.isEmpty
        }
    }
}

extension OwnPorts {
    /// The interfaces over which this host reaches `servers`.
    package func interfaces(towards servers: [SocketAddress]) -> [String] {
        servers.compactMap { $0.routeSource.flatMap { port(having: $0.bytes) } }
    }
}

extension PhysicalPorts.Hazard: CustomStringConvertible {
    package var description: String {
        switch self {
        case .spanningTree(let bridge, let seconds):
            "the bridge \(bridge) runs STP, and blocks a link for \(seconds) s each time it comes back"
        case .slowLACP(let bond): "the bond \(bond) uses slow LACP"
        case .unmonitored(let bond): "the bond \(bond) does not monitor its links"
        }
    }
}
