import FoundationEssentials
package import LabPlatform

/// One guest of the lab, which writes its identity and a rising counter to its shared disk.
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

    /// The guests whose disks each lab has from its start.
    package static let usual = [
        GuestPlan(name: "vm-db", restartPriority: "restart", order: 1),
        GuestPlan(name: "vm-web", restartPriority: "restart", order: 2),
        GuestPlan(name: "vm-batch", restartPriority: "best-effort"),
    ]
}

/// The settings of a lab, stored in its directory as `lab.json`.
package struct LabPlan: Codable, Equatable, Sendable {
    /// The lab's unique name on this machine: 1 to 12 lower-case letters and digits.
    package var id: String
    /// 2 to 64.
    package var hostCount = 3
    /// The time from a reset to the start of the next boot.
    package var bootDelayMilliseconds = 1000
    /// How long after a reset in-flight writes may still land; zero drops them.
    package var lateWriteMilliseconds = 0
    /// The guests are emulated PCs: their records have no time, and they migrate while they run.
    package var guestsAreEmulated = false
    /// The directory with holdfastd, holdfast-manager, holdfast and the lab's own programs.
    package var binaries: String
    /// The lab's directory.
    package var directory: String
    /// The cgroup v2 directory of the lab; nil in unit tests, which boot no host.
    package var cgroup: String?
    package var guests = GuestPlan.usual

    /// Where the statefile is.
    package var statefile = LabStatefile.nfs
    /// With a Ceph cluster, the disks of libvirt guests are RBD images.
    package var ceph: CephLayout?
    /// The program that plays dom0 and XAPI on each host, in place of daemon and manager.
    package var xapiStandIn: String?

    package init(id: String, binaries: String, directory: String? = nil) {
        self.id = id
        self.binaries = binaries
        self.directory = directory ?? LabPlan.usualDirectory(id: id)
    }

    /// The default directory of a lab.
    ///
    /// The path is short because socket paths have a length limit.
    package static func usualDirectory(id: String) -> String {
        "/run/holdfast-lab/\(id)"
    }

    /// The hosts' names: lab1, lab2, ...
    package var hostNames: [String] { (1...hostCount).map { "lab\($0)" } }

    /// How many hosts the statefile has room for; one row stays vacant, as in most real pools.
    var room: Int { hostCount + 1 }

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
        guard (2...64).contains(hostCount) else {
            throw LabError("--hosts \(hostCount): a lab has 2 to 64 hosts")
        }
        guard xapiStandIn == nil || !statefile.hasServer else {
            throw LabError("--xapi needs --statefile file or block")
        }
        guard lateWriteMilliseconds == 0 || !statefile.hasServer else {
            throw LabError(
                "--late-writes needs the lab's own disk services; with --statefile \(statefile.rawValue) "
                    + "the lab cannot hold writes back"
            )
        }
        guard ceph == nil || (lateWriteMilliseconds == 0 && xapiStandIn == nil) else {
            throw LabError("a lab with Ceph takes neither --late-writes nor --xapi")
        }
    }

    /// Reads the plan of the lab in this directory.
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
