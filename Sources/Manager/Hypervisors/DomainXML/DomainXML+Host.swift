/// One thing that a domain needs of its host, and that is cheap to look for.
package enum HostNeed: Hashable, Sendable {
    /// A file, directory or socket that must exist.
    case path(String)
    /// The emulator must be able to open the disk. With `isRelabeled`, libvirt may change its owner for that.
    case disk(String, isWritten: Bool, isRelabeled: Bool)
    /// Overlays of this disk can hold the start.
    case overlays(of: String)
    /// A directory in which the emulator makes a file or socket.
    case directory(String)
    /// One file, or two with the endings `.in` and `.out`.
    case pipe(String, isRelabeled: Bool)
    case emulator(String)
    /// A program that libvirt looks for by its name.
    case program(String)
    /// A program that libvirt finds by its description for QEMU, such as virtiofsd for the type `fs`.
    case vhostUser(type: String)
    case storagePool(String)
    case network(String, portGroup: String?)
    case bridge(String)
    case link(String)
    /// No interface may have this name yet.
    case tapName(String)
    case networkFilter(String)
    /// An IP address of the host.
    case address(String)
    case port(ListeningPort)
    /// By UUID, or as `USAGE-TYPE NAME`.
    case secret(String)
    case device(HostDevice)
    case processor(Int)
    case memoryNode(Int)
    /// A size of 0 is the host's default.
    case hugePages(sizeMiB: Int, totalMiB: Int)
    case securityModel(String)
    /// A storage counter of `DiskHomes.File`, in this host's directory of the image.
    case counter(directory: String, id: String)
    /// One of `DomainXML.claims`, which no other domain on the host may have.
    case claim(String)

    /// What only one domain can have; nil if domains can share it.
    package var claim: String? {
        if case .claim(let text) = self { return text }
        if case .device(let device) = self { return "the device \(device)" }
        if case .port(let port) = self { return "\(port)" }
        return if case .tapName(let name) = self { "the tap device \(name)" } else { nil }
    }
}

/// A fixed port on which the emulator listens.
package struct ListeningPort: Hashable, Sendable, CustomStringConvertible {
    package let number: Int
    /// Nil if the definition does not name an address.
    package let address: String?
    package let isUDP: Bool

    init?(_ number: String?, on address: String?, isUDP: Bool = false) {
        guard let number = number.flatMap({ Int($0) }), number > 0 else { return nil }
        self.number = number
        self.address = address
        self.isUDP = isUDP
    }

    package var description: String { "the \(isUDP ? "UDP" : "TCP") port \(number)" }
}

/// What a domain needs of its host besides memory and the content of its disks.
extension DomainXML {
    var allDevices: [XMLTree] { tree["devices"]?.children ?? [] }
    private var interfaces: [XMLTree] { allDevices.filter { $0.name == "interface" } }
    var consoles: [XMLTree] { allDevices.filter { $0.name == "graphics" } }

    /// The elements that can have the type and the source of a character device.
    var characterEnds: [XMLTree] {
        let names: Set = ["serial", "parallel", "console", "channel", "smartcard", "redirdev"]
        return allDevices.compactMap { $0.name == "rng" ? $0["backend"] : names.contains($0.name) ? $0 : nil }
    }

    /// All needs except access to the disks, whose paths depend on the host.
    package var hostNeeds: [HostNeed] {
        var needs = volumes.compactMap(\.volume).map { HostNeed.storagePool($0.pool) }
        needs += ties.map(HostNeed.device) + pathNeeds + networkNeeds + helpers
        needs += secrets.map(HostNeed.secret) + ports.map(HostNeed.port) + claims.map(HostNeed.claim)
        needs += allDevices.filter { $0.name == "emulator" }.map { .emulator($0.text.trimmed) }
        let pins = (tree.all("vcpu") + (tree["cputune"]?.children ?? [])).map { $0.attributes["cpuset"] }
        if let cpu = DomainXML.highest(in: pins) { needs.append(.processor(cpu)) }
        let nodes =
            (tree["numatune"]?.children ?? []).map { $0.attributes["nodeset"] }
            + allDevices.map { $0["source"]?["nodemask"]?.text }
        if let node = DomainXML.highest(in: nodes) { needs.append(.memoryNode(node)) }
        if let hugePageMiB { needs.append(.hugePages(sizeMiB: hugePageMiB, totalMiB: memoryMiB)) }
        let labels = tree.all("seclabel").map(\.attributes).filter { $0["type"] != "none" }
        return needs + labels.compactMap { $0["model"] }.filter { $0 != "none" }.map(HostNeed.securityModel)
    }

    /// The highest number in lists such as `0-3,^2,8`.
    package static func highest(in lists: [String?]) -> Int? {
        lists.flatMap { $0?.split { $0 == "," || $0 == "-" } ?? [] }.compactMap { Int(String($0).trimmed) }
            .max()
    }

    /// Files and directories that must exist at the domain's start, apart from `storages`.
    private var pathNeeds: [HostNeed] {
        var files: [String?] = tree.all("sysinfo").flatMap(\.children).map { $0.attributes["file"] }
        files += ((tree["os"]?["acpi"]?.children ?? []) + (tree["os"]?.all("shim") ?? [])).map(\.text.trimmed)
        files += (tree["blkiotune"]?.children ?? []).map { $0["path"]?.text.trimmed }
        // The emulator makes these, in a directory that must exist.
        var made: [String?] = consoles.map { $0["listen"]?.attributes["socket"] ?? $0.attributes["socket"] }
        for device in allDevices {
            let source = device["source"]?.attributes ?? [:]
            files += ["script", "binary", "server"].map { device[$0]?.attributes["path"] }
            files += [device["rom"]?.attributes["file"], device["gl"]?.attributes["rendernode"]]
            files.append(device["model"]?["acceleration"]?.attributes["rendernode"])
            made += [device["log"]?.attributes["file"], device["path"]?.text.trimmed]
            switch device.name {
            case "filesystem": files.append(source["socket"])
            case "lease": files.append(device["target"]?.attributes["path"])
            case "rng": files.append(device["backend"]?.text.trimmed)
            // libvirt looks there even for an optional device.
            case "hostdev" where device.attributes["type"] == "usb": files.append("/sys/bus/usb/devices")
            case "vsock": files.append("/dev/vhost-vsock")
            case "tpm" where device["backend"]?.attributes["type"] == "external":
                files.append(device["backend"]?["source"]?.attributes["path"])
            default: break
            }
        }
        for source in neededLayers.compactMap({ $0.tree["source"] }) {
            files += [source["config"]?.attributes["file"], source["knownHosts"]?.attributes["path"]]
            files += [source["identity"]?.attributes["keyfile"], source["host"]?.attributes["socket"]]
            files.append(source["dataStore"].flatMap { DomainDisk($0).path })
        }
        files += (sharedData + argumentPaths.opened).map { $0 }
        made += argumentPaths.made.map { $0 }
        var pipes: [HostNeed] = []
        for end in characterEnds + allDevices.filter({ $0.attributes["type"] == "vhostuser" }) {
            guard let source = end["source"], let path = source.attributes["path"] else { continue }
            let listens = ["bind", "server"].contains(source.attributes["mode"])
            switch end.attributes["type"] {
            case "pipe":
                pipes.append(.pipe(path, isRelabeled: !source.forbidsRelabeling && !tree.forbidsRelabeling))
            case "file": made.append(path)
            case "unix" where listens, "vhostuser" where listens: made.append(path)
            case "unix" where source["reconnect"]?.attributes["enabled"] == "yes": break
            case "unix", "vhostuser": files.append(path)
            default: break
            }
        }
        let directories = made.compactMap(\.self).map {
            String($0[..<($0.lastIndex(of: "/") ?? $0.startIndex)])
        }
        // Leave out the directories that libvirt makes itself.
        let own = [
            "/run/libvirt/", "/var/run/libvirt/", "/var/lib/libvirt/qemu/channel",
            "/var/lib/libvirt/qemu/domain-",
        ]
        return files.compactMap(\.self).filter { $0.hasPrefix("/") }.map(HostNeed.path) + pipes
            + directories.filter { $0.hasPrefix("/") && !own.contains(where: $0.hasPrefix) }.map(
                HostNeed.directory
            )
    }

    /// Whether the domain's UEFI variables exist already, so that no template is needed.
    package func hasVariablesFile(isMissing: (String) -> Bool) -> Bool {
        (varstore ?? nvram).map { !isMissing($0) } ?? true
    }

    /// The file from which libvirt makes the domain's UEFI variables, if the definition names one.
    package var variablesTemplate: [String] {
        ["nvram", "varstore"].compactMap { tree["os"]?[$0]?.attributes["template"] }
    }

    private var networkNeeds: [HostNeed] {
        var needs: [HostNeed?] = []
        for interface in interfaces {
            let (source, target) = (interface["source"]?.attributes ?? [:], interface["target"]?.attributes)
            switch interface.attributes["type"] {
            case "network":
                needs.append(source["network"].map { .network($0, portGroup: source["portgroup"]) })
            // For Open vSwitch, need only a link: its bridge looks like any other interface.
            case "bridge":
                needs.append(
                    source["bridge"].map { interface["virtualport"] == nil ? .bridge($0) : .link($0) }
                )
            case "direct": needs.append(source["dev"].map(HostNeed.link))
            case "ethernet" where target?["managed"] == "no": needs.append(target?["dev"].map(HostNeed.link))
            default: break
            }
            if target?["managed"] != "no" { needs.append(interface.tapName.map(HostNeed.tapName)) }
            needs.append(interface["filterref"]?.attributes["filter"].map(HostNeed.networkFilter))
        }
        needs += consoles.map { $0["listen"]?.attributes["network"].map { .network($0, portGroup: nil) } }
        let addresses = Set((consoles.map(\.consoleAddress) + ports.map(\.address)).compactMap(\.self))
        return needs.compactMap(\.self) + addresses.sorted().map(HostNeed.address)
    }

    /// The secrets without which the domain cannot start, as in `HostNeed.secret`.
    package var secrets: [String] {
        var names = allDevices.map { $0["backend"]?["encryption"]?.attributes["secret"]?.lowercased() }
        let owners = neededLayers.map(\.tree) + allDevices.filter { $0.name == "hostdev" }
        for holder in owners.flatMap({ $0.children + ($0["source"]?.children ?? []) }) {
            names += holder.all("secret").map(\.attributes).map { secret in
                let type = holder.name == "encryption" ? "volume" : secret["type"] ?? ""
                return secret["uuid"]?.lowercased() ?? secret["usage"].map { "\(type) \($0)" }
            }
        }
        return Set(names.compactMap(\.self)).sorted()
    }

    private var ports: [ListeningPort] {
        var ports: [ListeningPort?] = consoles.flatMap(\.consolePorts)
        for end in characterEnds {
            let (type, sources) = (end.attributes["type"], end.all("source").map(\.attributes))
            ports += sources.filter { $0["mode"] == "bind" }.map {
                ListeningPort($0["service"], on: $0["host"], isUDP: type == "udp")
            }
        }
        for interface in interfaces {
            if let own = interface["source"]?.attributes, interface.attributes["type"] == "server" {
                ports.append(ListeningPort(own["port"], on: own["address"]))
            }
            if let own = interface["source"]?["local"]?.attributes, interface.attributes["type"] == "udp" {
                ports.append(ListeningPort(own["port"], on: own["address"], isUDP: true))
            }
            for forward in interface.all("portForward") {
                let (address, isUDP) = (forward.attributes["address"], forward.attributes["proto"] == "udp")
                ports += forward.all("range").map(\.attributes).filter { $0["exclude"] != "yes" }.map {
                    ListeningPort($0["start"], on: address, isUDP: isUDP)
                }
            }
        }
        return ports.compactMap(\.self)
    }

    /// What only one domain on a host can have, sorted.
    package var claims: [String] {
        var claims = ports.map(\.description)
        for cid in allDevices.compactMap({ $0["cid"]?.attributes }) where cid["auto"] != "yes" {
            if let address = cid["address"] { claims.append("the vsock address \(address)") }
        }
        for interface in interfaces {
            if interface.attributes["type"] == "direct", let mac = interface.macAddress {
                claims.append("the macvtap address \(mac)")
            }
            if let claim = interface.tapName.map(HostNeed.tapName)?.claim { claims.append(claim) }
        }
        return Set(claims).sorted()
    }

    package var macAddresses: [String] { interfaces.compactMap(\.macAddress) }
}

/// An `<interface>` or `<graphics>` element.
extension XMLTree {
    /// The tap's fixed name; nil for a name of the kind that libvirt generates, and so replaces.
    fileprivate var tapName: String? {
        self["target"]?.attributes["dev"].flatMap {
            ["vnet", "macvtap", "macvlan"].contains(where: $0.hasPrefix) ? nil : $0
        }
    }

    fileprivate var consoleAddress: String? {
        self["listen"].map { $0.attributes["type"] == "address" ? $0.attributes["address"] : nil }
            ?? attributes["listen"]
    }

    var consolePorts: [ListeningPort] {
        guard !["socket", "none"].contains(self["listen"]?.attributes["type"]), attributes["socket"] == nil
        else { return [] }
        let keys = ["websocket"] + (attributes["autoport"] == "yes" ? [] : ["port", "tlsPort"])
        return keys.compactMap { ListeningPort(attributes[$0], on: consoleAddress) }
    }
}

extension XMLTree {
    var macAddress: String? { self["mac"]?.attributes["address"]?.lowercased() }
}
