import ManagerAPI

package struct DomainDisk: Sendable {
    package let tree: XMLTree

    package init(_ tree: XMLTree) { self.tree = tree }

    package var target: String { tree["target"]?.attributes["dev"] ?? "" }
    package var format: String? { (tree["driver"] ?? tree["format"])?.attributes["type"] }
    package var isRemovable: Bool { ["cdrom", "floppy"].contains(tree.attributes["device"]) }
    /// The VM starts without the disk.
    package var isOptional: Bool { startupPolicy.map { $0 == "optional" } ?? isRemovable }
    var startupPolicy: String? { source["startupPolicy"] }
    package var isWritable: Bool {
        tree["readonly"] == nil && tree["transient"] == nil && tree.attributes["device"] != "cdrom"
    }
    package var isShareable: Bool { tree["shareable"] != nil }
    /// The disk's file or device on the host.
    package var path: String? { source["file"] ?? source["dev"] ?? source["dir"] }
    package var volume: (pool: String, name: String)? { source["pool"].map { ($0, source["volume"] ?? "") } }
    /// The disk's path, and those of the backing images that the definition lists.
    package var chain: [String] { layers.compactMap(\.path) }

    /// A key that is equal for two definitions that name one disk in the same way; nil for an empty drive.
    package var identity: String? {
        if let path {
            let parts = path.split(separator: "/").reduce(into: [Substring]()) { parts, part in
                if part == ".." { _ = parts.popLast() } else if part != "." { parts.append(part) }
            }
            return "/" + parts.joined(separator: "/")
        }
        if let volume { return "volume \(volume.pool)/\(volume.name)" }
        let host = tree["source"]?["host"]?.attributes ?? [:]
        let server = ["name", "port", "socket"].compactMap { host[$0] }.joined(separator: ":")
        return source["protocol"].map { "\($0)://\(server)/\(source["name"] ?? "")" }
    }

    /// The disk's key in `GuestNeeds.disks`: as `identity`, but the same through every portal or monitor.
    package var name: String? {
        let image = source["name"] ?? ""
        switch source["protocol"] {
        case "iscsi":
            // A target's name is unique in the world, and its case does not count (RFC 7143, 4.2.7).
            let parts = image.lowercased().split(separator: "/")
            return "iscsi:///\(parts.first ?? "")/\(parts.dropFirst().first.flatMap { Int($0) } ?? 0)"
        case "rbd":
            // Two clusters can have an image of one name. Their secrets or files tell them apart.
            let secret = (tree["source"]?["auth"] ?? tree["auth"])?["secret"]?.attributes ?? [:]
            let cluster =
                secret["uuid"]?.lowercased() ?? secret["usage"]
                ?? tree["source"]?["config"]?.attributes["file"]
            return "rbd://\(cluster ?? "")/\(image)"
        case "nbd": return identity?.replacing(":10809/", with: "/")
        default: return identity
        }
    }

    /// The disk itself, and the backing images that the definition lists.
    package var layers: [DomainDisk] { [self] + (tree["backingStore"].map { DomainDisk($0).layers } ?? []) }

    /// The servers of a network disk, as `DiskServers` writes them.
    package var servers: String? { DiskServers.text(source["protocol"], tree["source"]) }

    private var source: [String: String] { tree["source"]?.attributes ?? [:] }
}

/// What a domain's devices need from the host.
extension DomainXML {
    private var devices: XMLTree { tree["devices"] ?? XMLTree("devices") }

    package var disks: [DomainDisk] { devices.all("disk").map(DomainDisk.init) }

    /// The host's files and devices without which the domain cannot start.
    package var storages: [String] {
        let boot = ["loader", "kernel", "initrd", "dtb"].compactMap { tree["os"]?[$0]?.text.trimmed }
        return neededLayers.compactMap(\.path) + boot.filter { $0.hasPrefix("/") }
    }

    /// The volumes of storage pools without which the domain cannot start.
    package var volumes: [DomainDisk] { neededLayers.filter { $0.volume != nil } }

    /// The servers of each network disk without which the domain cannot start.
    package var diskServers: [String] { neededLayers.compactMap(\.servers) }

    /// Whether the domain writes to a network disk, or to a volume, which may be one.
    package var hasNetworkDisk: Bool {
        disks.contains { $0.isWritable && $0.path == nil && $0.identity != nil }
    }

    var neededLayers: [DomainDisk] { disks.filter { !$0.isOptional }.flatMap(\.layers) }

    /// The bridges, networks and interfaces of the host that the domain is on.
    package var networks: [String] {
        // Leave out passed-through cards, which can have another name on each host.
        let shared = devices.all("interface").filter { HostDevice($0) == nil }
        return shared.compactMap { $0["source"]?.attributes }.compactMap {
            $0["network"] ?? $0["bridge"] ?? $0["dev"]
        }
    }

    /// As `GuestNeeds.probedSegments`.
    package var segments: [String] {
        devices.all("interface").filter { HostDevice($0) == nil }.flatMap { interface -> [String] in
            let source = interface["source"]?.attributes ?? [:]
            guard let network = source["network"] ?? source["bridge"] ?? source["dev"] else { return [] }
            let tagged = interface.vlanTags.map { NetworkSegment(network: network, vlan: $0) }
            return
                (tagged.isEmpty ? [NetworkSegment(network: network, portGroup: source["portgroup"])] : tagged)
                .map(\.name)
        }
    }

    /// The file of the UEFI variables; libvirt derives the default from the domain's name.
    var nvram: String? {
        guard let os = tree["os"], os["varstore"] == nil else { return nil }
        if let source = os["nvram"]?["source"] { return source.attributes["file"] }
        if let path = os["nvram"]?.text.trimmed, !path.isEmpty { return path }
        let loader = os["loader"]?.attributes ?? [:]
        let isUEFI =
            os.attributes["firmware"] == "efi" || loader["type"] == "pflash" && loader["readonly"] == "yes"
        return isUEFI && loader["stateless"] != "yes" ? "/var/lib/libvirt/qemu/nvram/\(name)_VARS.fd" : nil
    }

    /// What keeps the domain from migrating.
    ///
    /// A kind of device that is not known to migrate counts too.
    package var migrationBlockers: [String] {
        var found =
            ties.map { "passed-through device, \($0)" }
            + devices.children.filter { !DomainXML.mayMigrate($0) }.map { "<\($0.name)> device" }
        let arguments = tree["qemu:commandline"]?.children ?? []
        if arguments.contains(where: { $0.attributes["value"] == "-device" }) {
            found.append("device on QEMU's command line")
        }
        if tree["cpu"]?.attributes["migratable"] == "off" { found.append("CPU with migratable='off'") }
        if tree["launchSecurity"] != nil { found.append("<launchSecurity> element") }
        if devices.all("video").contains(where: {
            $0["model"]?["acceleration"]?.attributes["accel3d"] == "yes"
        }) {
            found.append("video card with 3D acceleration")
        }
        let hasFixedClock = tree["cpu"]?.all("feature").contains {
            $0.attributes["name"] == "invtsc" && $0.attributes["policy"] != "disable"
        }
        if hasFixedClock == true,
            tree["clock"]?.children.contains(where: { $0.attributes["frequency"] != nil }) != true
        {
            found.append("CPU with the feature invtsc")
        }
        return found
    }

    /// Whether the device may migrate; `StartChecks.virtiofsObstacle` judges shared directories for each
    /// host.
    private static func mayMigrate(_ device: XMLTree) -> Bool {
        migratable.contains(device.name) || device["driver"]?.attributes["type"] == "virtiofs"
            || device.name == "hostdev" && device["source"]?.attributes["missing"] == "yes"
    }

    private static let migratable: Set = [
        "emulator", "disk", "controller", "lease", "interface", "smartcard", "serial", "parallel", "console",
        "channel",
        "input", "tpm", "graphics", "sound", "audio", "video", "redirdev", "redirfilter", "hub", "watchdog",
        "memballoon",
        "rng", "nvram", "panic", "memory", "iommu", "vsock",
    ]

    /// The definition as it is given to libvirt, with the defaults that keep a guest's data and uptime.
    package func forStart(named name: String, isProtected: Bool) -> XMLTree {
        var tree = renamed(name).withPartialCPUCheck.withOptionalMedia(recorded: tree)
        tree["devices"]?.changeAll("tpm") { tpm in
            if tpm["backend"]?.attributes["type"] == "emulator" {
                tpm["backend"]?.attributes["persistent_state"] = "yes"
            }
        }
        tree["devices"]?.changeAll("disk") { disk in
            if isProtected, !DomainDisk(disk).isRemovable, disk["driver"]?.attributes["error_policy"] == nil,
                disk.attributes["type"] != "vhostuser"
            {
                var driver = disk["driver"] ?? XMLTree("driver")
                driver.attributes.merge(["error_policy": "stop", "rerror_policy": "stop"]) { own, _ in own }
                disk["driver"] = driver
            }
        }
        return tree
    }

    /// The definition under another name, with the same UEFI variables.
    package func renamed(_ newName: String) -> XMLTree {
        var tree = tree
        tree["name"]?.text = newName
        if newName != name { tree["os"]?["varstore"]?.attributes["path"] = varstore }
        if newName != name, let nvram, tree["os"]?["nvram"]?["source"] == nil {
            let attributes = tree["os"]?["nvram"]?.attributes ?? [:]
            tree["os"]?["nvram"] = XMLTree("nvram", attributes, text: nvram)
        }
        return tree
    }
}
