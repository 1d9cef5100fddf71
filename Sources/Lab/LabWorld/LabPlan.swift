import FoundationEssentials
package import LabPlatform

/// How the hosts of a lab are isolated.
package enum LabMode: String, Codable, Sendable, CaseIterable {
    /// Each host has network and PID namespaces, a cgroup and links that can be unplugged; needs root.
    case netns
    /// Hosts are plain processes on 127.0.x.y addresses; needs /dev/fuse but not root.
    case loopback
}

/// What runs the guests of a lab.
package enum GuestDriver: String, Codable, Sendable, CaseIterable {
    /// Processes, started by the process driver.
    case process
    /// QEMU guests, started by a libvirtd on each host.
    case libvirt
}

/// One guest of the lab: a process that writes its identity and a rising counter to its shared disk.
package struct GuestPlan: Codable, Equatable, Sendable {
    package var name: String
    /// `restart`, `best-effort` or empty.
    package var restartPriority: String
    /// Which of the `restart` VMs starts first.
    package var order: Int
    package var memoryMebibytes: Int

    package init(name: String, restartPriority: String, order: Int = 0, memoryMebibytes: Int = 512) {
        self.name = name
        self.restartPriority = restartPriority
        self.order = order
        self.memoryMebibytes = memoryMebibytes
    }

    /// The three guests of the demo.
    package static let demonstration = [
        GuestPlan(name: "vm-db", restartPriority: "restart", order: 1),
        GuestPlan(name: "vm-web", restartPriority: "restart", order: 2),
        GuestPlan(name: "vm-batch", restartPriority: "best-effort"),
    ]
}

/// The settings of a lab, stored in its folder as `lab.json`.
package struct LabPlan: Codable, Equatable, Sendable {
    /// The lab's unique name on this machine: 1 to 12 lower-case letters and digits.
    package var id: String
    /// How hosts are isolated.
    package var mode = LabMode.netns
    /// What runs the guests.
    package var driver = GuestDriver.process
    /// 2 to 8.
    package var hostCount = 3
    /// `fast`, `default` or `conservative`.
    package var profile = "fast"
    /// How many networks carry heartbeats: 1 (mgmt) or 2 (mgmt and stor).
    package var heartbeatNetworkCount = 1
    /// Heartbeats over IPv6 (netns mode).
    package var usesIPv6 = false
    /// The switch is each host's ping target (netns mode).
    package var hasPingTarget = false
    /// From a reset to the start of the next boot.
    package var bootDelayMilliseconds = 1000
    /// `stay` or `fence`.
    package var onStorageLoss = "stay"
    /// `hold` or `tie-break`.
    package var onEvenPartition = "hold"
    /// FAULT-7 and FAULT-8 are turned off in a lab unless this is set.
    package var keepsLimits = false
    /// The hosts may use the gate, and the lab's guests claim to pass it; nil for false.
    package var usesGate: Bool?
    /// Weight of each host for the choice of the master; hosts beyond the list weigh 100.
    package var weights: [Int] = []
    /// How long after a reset in-flight writes may still land; zero drops them.
    package var lateWriteMilliseconds = 0
    /// The hosts are virtual machines, whose clocks cannot be compared.
    package var hostsHaveOwnClocks = false
    /// The folder with holdfastd, holdfast-manager, holdfast and the lab's own programs.
    package var binaries: String
    /// The lab's folder.
    package var directory: String
    /// The cgroup v2 folder of the lab; nil in loopback mode.
    package var cgroup: String?
    package var guests = GuestPlan.demonstration

    /// Where the statefile is.
    package var statefile = LabStatefile.file
    /// With a Ceph cluster, the disks of libvirt guests are RBD images.
    package var ceph: CephLayout?
    /// The program that plays dom0 and XAPI on each host, in place of daemon and manager.
    package var xapiStandIn: String?
    /// The hosts have no configuration and the statefile is empty, for `holdfast pool create`.
    package var isBare = false
    /// Further settings of the pool, as KEY=VALUE.
    package var poolSettings: [String]?
    /// Further settings of each host's own file, as KEY=VALUE, or HOST:KEY=VALUE for one host.
    package var hostSettings: [String]?

    static let profiles = ["fast", "default", "conservative"]

    package init(id: String, binaries: String, directory: String? = nil) {
        self.id = id
        self.binaries = binaries
        self.directory = directory ?? LabPlan.usualDirectory(id: id)
    }

    /// The default folder of a lab.
    ///
    /// It is short because socket paths have a length limit.
    package static func usualDirectory(id: String) -> String {
        Processes.isRoot ? "/run/holdfast-lab/\(id)" : "/tmp/holdfast-lab-\(Processes.userNumber)/\(id)"
    }

    /// The hosts' names: lab1, lab2, ...
    package var hostNames: [String] { (1...hostCount).map { "lab\($0)" } }

    /// How many hosts the statefile has room for; one row stays vacant, as in most real pools.
    var room: Int { hostCount + 1 }

    var heartbeatLinks: [LabLink] { Array(LabLink.allCases.prefix(heartbeatNetworkCount)) }

    /// A host's address for heartbeats.
    func address(_ host: Int, on link: LabLink) -> String {
        guard mode == .loopback else { return NetworkPlan(self).address(host, on: link) }
        // Two labs usually get different third bytes. If they collide, binding fails with a clear error.
        let third = 1 + id.utf8.reduce(UInt32(7)) { ($0 &* 31 &+ UInt32($1)) % 247 }
        return "127.\(10 + link.number).\(third).\(host)"
    }

    /// Throws if this plan cannot be built.
    ///
    /// The error names the value and the allowed range.
    package func check() throws(LabError) {
        let letters = id.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber) }
        guard (1...12).contains(id.count), letters else {
            throw LabError(
                "lab id '\(id)': it must be 1 to 12 lower-case letters and digits; it names namespaces"
            )
        }
        guard (2...(xapiStandIn == nil && !isBare ? 8 : 64)).contains(hostCount) else {
            throw LabError("--hosts \(hostCount): a lab has 2 to 8 hosts, or up to 64 with --xapi or --bare")
        }
        guard (1...2).contains(heartbeatNetworkCount) else {
            throw LabError("--heartbeat-networks \(heartbeatNetworkCount): 1 (mgmt) or 2 (mgmt and stor)")
        }
        if driver == .libvirt {
            guard mode == .netns else {
                throw LabError("--driver libvirt needs a network and a cgroup per host: use --mode netns")
            }
            if let obstacle = LibvirtHome.obstacle { throw LabError("--driver libvirt: \(obstacle)") }
        }
        guard mode == .netns || !(usesIPv6 || hasPingTarget) else {
            throw LabError("--ipv6 and --ping-target need cables and a switch of their own: --mode netns")
        }
        guard mode == .netns || statefile == .file else {
            throw LabError(
                "--statefile \(statefile.rawValue): loopback mode has no storage network and cannot "
                    + "attach devices; use --mode netns (root)"
            )
        }
        guard lateWriteMilliseconds == 0 || !statefile.hasServer else {
            throw LabError(
                "--late-writes needs the lab's own disk services; with --statefile \(statefile.rawValue) "
                    + "the lab cannot hold writes back"
            )
        }
        guard statefile != .ceph || ceph != nil else {
            throw LabError("--statefile ceph: this kind of lab has no Ceph cluster; use 'holdfast-lab up'")
        }
        guard ceph == nil || (mode == .netns && !usesIPv6 && lateWriteMilliseconds == 0 && xapiStandIn == nil)
        else {
            throw LabError(
                "a lab with Ceph needs --mode netns, and takes none of --ipv6, --late-writes and --xapi"
            )
        }
        guard LabPlan.profiles.contains(profile) else {
            throw LabError("--profile \(profile): choose fast, default or conservative")
        }
        guard ["stay", "fence"].contains(onStorageLoss) else {
            throw LabError("--on-storage-loss \(onStorageLoss): choose stay or fence")
        }
    }

    /// Reads the plan of the lab in this folder.
    package static func load(directory: String) throws(LabError) -> LabPlan {
        guard let text = FileTree.text(directory + "/lab.json") else {
            throw LabError("there is no lab in \(directory); 'holdfast-lab up' makes one")
        }
        return try LabJSON.decode(LabPlan.self, from: text)
    }
}

/// JSON coding for the lab's sockets and logs.
package enum LabJSON {
    /// The value as one line.
    package static func line<Value: Encodable>(_ value: Value) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let data = try? encoder.encode(value) else { return "{}" }
        return String(decoding: data, as: UTF8.self)
    }

    /// The value, pretty-printed.
    package static func pretty<Value: Encodable>(_ value: Value) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted]
        guard let data = try? encoder.encode(value) else { return "{}" }
        return String(decoding: data, as: UTF8.self)
    }

    package static func decode<Value: Decodable>(_ type: Value.Type, from text: String) throws(LabError)
        -> Value
    {
        do {
            return try JSONDecoder().decode(type, from: Data(text.utf8))
        } catch {
            throw LabError("cannot read \(type) from '\(text.prefix(200))': \(error)")
        }
    }
}
