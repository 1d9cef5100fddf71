import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import StorageAccess

/// Looks whether this host has what domains need.
///
/// libvirt's own check of a definition sets nothing up, so it finds none of this. Every call may block.
struct HostProbe: Sendable {
    struct Outcome: Equatable, Sendable {
        var obstacle: HostObstacle?
        /// The interfaces that lead from a network or bridge to other hosts.
        var uplinks: [String] = []
        /// The probed network has no other host on it.
        var isLocal = false
        /// A secret's digest, or whatever else shows a change.
        var stamp: String?
    }

    let connection: LibvirtConnection
    private let keyedDigest: KeyedDigest?
    /// Empty if libvirt does not say.
    private let securityModels: [String]
    /// The emulator's user.
    let account: Account
    /// The settings of qemu.conf that fit on one line, without their quotation marks.
    private let settings: [String: String]
    private var changesOwners: Bool { settings["dynamic_ownership"] != "0" }
    let overlays = OverlayIndex()

    /// Reads the settings that change only with a restart of libvirt.
    init(_ connection: LibvirtConnection, keyedDigest: KeyedDigest?) {
        self.connection = connection
        self.keyedDigest = keyedDigest
        let models = (try? XMLTree(parsing: connection.capabilities()))?["host"]?.all("secmodel") ?? []
        securityModels = models.compactMap { $0["model"]?.text }
        let label = models.first { $0["model"]?.text == "dac" }?["baselabel"]?.text ?? ""
        let ids = label.split(separator: ":").compactMap { UInt32($0) }
        account = ids.count == 2 ? Account(user: ids[0], group: ids[1]) : Account(user: 0, group: 0)
        settings = HostProbe.lines("/etc/libvirt/qemu.conf").reduce(into: [:]) { all, line in
            let parts = line.prefix { $0 != "#" }.split(separator: "=", maxSplits: 1).map {
                String($0).trimmed
            }
            if parts.count == 2 { all[parts[0]] = parts[1].filter { $0 != "\"" && $0 != "'" } }
        }
    }

    /// Nil if libvirt has not said.
    var emulator: EmulatorSetup? {
        guard !securityModels.isEmpty else { return nil }
        return EmulatorSetup(
            user: account.user,
            group: account.group,
            changesOwners: changesOwners && securityModels.contains("dac"),
            securityDriver: securityModels.first { $0 != "dac" && $0 != "none" }
        )
    }

    func outcome(of need: HostNeed) -> Outcome {
        func lacking(_ isLacking: Bool, _ obstacle: HostObstacle) -> Outcome {
            Outcome(obstacle: isLacking ? obstacle : nil)
        }
        switch need {
        case .path(let path):
            let isMissing = DiskImages.isMissing(path) && !StartChecks.isVolume(path)
            // Note the inode, because a mount can put another directory at the path.
            let stamp = (try? FileStatus.of(path)).map { status in
                let below = status.kind == .block ? DiskFile.home(of: path)?.below : nil
                return "\(DiskFile.Key(status))" + (below?.joined() ?? "")
            }
            return Outcome(obstacle: isMissing ? .missingPath(path: path) : nil, stamp: stamp)
        case .disk(let path, let isWritten, let isRelabeled):
            return disk(path, isWritten: isWritten, isRelabeled: isRelabeled)
        case .overlays(let path):
            // Only note which overlays exist; the inspection judges them.
            return Outcome(
                stamp: DiskImages.overlays(of: path, among: overlays.candidates).map(\.path).joined()
            )
        case .directory(let path):
            let denial = HostProbe.denial(of: path, .write)?.name
            if denial == "EROFS" { return Outcome(obstacle: .readOnlyPath(path: path)) }
            return lacking(denial == "ENOENT", .missingPath(path: path))
        case .pipe(let path, let isRelabeled): return pipe(path, isRelabeled: isRelabeled)
        case .tapName(let name):
            return lacking(HostProbe.obstacle(ofLink: name) == nil, .interfaceExists(interface: name))
        // libvirt's validation checks the emulator, so only its modification time is noted here.
        case .emulator(let path): return Outcome(stamp: (try? FileStatus.of(path)).map { "\($0.modified)" })
        case .program(let name):
            return lacking(HostProbe.program(name) == nil, .missingProgram(program: name))
        case .vhostUser(let type):
            let name = type == "fs" ? "virtiofsd" : "vhost-user-\(type)"
            return lacking(HostProbe.vhostUserProgram(type: type) == nil, .missingProgram(program: name))
        case .storagePool(let name):
            return lacking(!connection.hasActivePool(name), .inactiveStoragePool(pool: name))
        case .network(let name, let portGroup): return network(name, portGroup: portGroup)
        case .bridge(let name):
            return Outcome(obstacle: HostProbe.obstacle(ofLink: name, isBridge: true), uplinks: [name])
        case .link(let name): return Outcome(obstacle: HostProbe.obstacle(ofLink: name), uplinks: [name])
        case .networkFilter(let name):
            return Outcome(obstacle: missingFilter(name).map { .missingFilter(filter: $0) })
        case .address(let address):
            return lacking(HostPorts.lacks(address: address), .missingAddress(address: address))
        case .port(let port): return lacking(HostPorts.isTaken(port), .portInUse(port: "\(port)"))
        case .secret(let name):
            do throws(LibvirtError) {
                let value = try connection.value(ofSecret: name)
                let digest = value.flatMap { keyedDigest?(Array("secret \(name) ".utf8) + $0) }
                return Outcome(stamp: digest ?? "")
            } catch { return Outcome(obstacle: .unreadableSecret(secret: name, error: error.description)) }
        // Only `NeedMonitor` knows the other domains, and the counters.
        case .claim, .counter: return Outcome()
        case .device(let device): return Outcome(obstacle: HostProbe.obstacle(of: device))
        case .processor(let number):
            let highest = DomainXML.highest(in: [SmallFile.firstLine(of: "/sys/devices/system/cpu/online")])
            return lacking(number > highest ?? .max, .missingProcessor(number: number))
        case .memoryNode(let number):
            let highest = DomainXML.highest(in: [SmallFile.firstLine(of: "/sys/devices/system/node/online")])
            return lacking(number > highest ?? 0, .missingMemoryNode(number: number))
        case .hugePages(let size, let total):
            let free = HostProbe.hugeMiB(size, "free")
            return lacking(free < total, .hugePages(freeMiB: free, neededMiB: total))
        case .securityModel(let name):
            let isLacking = !securityModels.isEmpty && !securityModels.contains(name)
            return lacking(isLacking, .missingSecurityDriver(driver: name))
        }
    }

    /// The first filter that libvirt lacks among this one and those that it refers to.
    private func missingFilter(_ name: String) -> String? {
        var (open, seen) = ([name], Set<String>())
        while let next = open.popLast() {
            guard seen.insert(next).inserted else { continue }
            do throws(LibvirtError) {
                guard let text = try connection.text(ofNetworkFilter: next) else { return next }
                open +=
                    (try? XMLTree(parsing: text))?.all("filterref").compactMap { $0.attributes["filter"] }
                    ?? []
            } catch {}
        }
        return nil
    }

    private func pipe(_ path: String, isRelabeled: Bool) -> Outcome {
        guard ![path, path + ".in"].allSatisfy(DiskImages.isMissing) else {
            return Outcome(obstacle: .missingPath(path: path))
        }
        // libvirt notes the owner in an attribute (findings/serial-pipe-needs-a-writable-folder.sh).
        let isWritten = isRelabeled && changesOwners && settings["remember_owner"] != "0"
        return isWritten ? outcome(of: .directory(DiskImages.directory(of: path))) : Outcome()
    }

    private func disk(_ path: String, isWritten: Bool, isRelabeled: Bool) -> Outcome {
        // Skip missing disks, which another check reports, and logical volumes, which a start activates.
        guard let status = try? FileStatus.of(path), !DiskPlace.path(path).isExclusive else {
            return Outcome()
        }
        let flag = "/sys/dev/block/\(status.device.major):\(status.device.minor)/ro"
        let obstacle: HostObstacle? =
            isWritten && status.kind == .block && SmallFile.firstLine(of: flag) == "1"
            ? .readOnlyDevice(path: path)
            : refusal(of: path, isWritten: isWritten, isRelabeled: isRelabeled)
        // Note the inode, because a mount can put another file at the path.
        return Outcome(obstacle: obstacle, stamp: "\(DiskFile.Key(status))")
    }

    /// Why access is denied, ignoring directories that `ProtectSystem` makes read-only for this process
    /// alone.
    private static func denial(of path: String, _ use: Account.Use, to account: Account? = nil)
        -> SystemError?
    {
        let error = (account ?? Account(user: 0, group: 0)).refusal(toUse: path, use)
        guard error?.name == "EROFS" else { return error }
        let top = Directory.resolved(path).split(separator: "/").first
        return ["usr", "etc", "boot", "efi"].contains(top) ? nil : error
    }

    /// Why the emulator could not open the file; nil if it could.
    func refusal(of path: String, isWritten: Bool, isRelabeled: Bool) -> HostObstacle? {
        guard let error = HostProbe.denial(of: path, isWritten ? .write : .read, to: account) else {
            return nil
        }
        // Allow for libvirt's change of the file's owner, which needs root's access and skips the
        // directories.
        if changesOwners, isRelabeled, account.refusal(toUse: path, .reach) == nil,
            HostProbe.denial(of: path, .write) == nil
        {
            return nil
        }
        return .accessDenied(
            path: path,
            user: account.user,
            access: isWritten ? "write" : "read",
            error: SystemError.text(of: error.code)
        )
    }

    private func network(_ name: String, portGroup: String?) -> Outcome {
        guard let state = connection.network(name), state.isActive,
            let tree = try? XMLTree(parsing: state.text)
        else { return Outcome(obstacle: .inactiveNetwork(network: name)) }
        let (groups, bridge) = (tree.all("portgroup"), tree["bridge"]?.attributes["name"])
        let cards = tree["forward"]?.children.compactMap { $0.attributes["dev"] } ?? []
        let isOwn = tree.isHostOnlyNetwork
        var outcome = Outcome(uplinks: isOwn ? [] : bridge.map { [$0] } ?? cards)
        outcome.isLocal = isOwn
        let isPlain = ([tree] + groups).allSatisfy { $0["virtualport"] == nil }
        let obstacle =
            bridge.map { HostProbe.obstacle(ofLink: $0, isBridge: isPlain) }
            ?? cards.lazy.compactMap { HostProbe.obstacle(ofLink: $0) }.first
        outcome.obstacle = obstacle.map { .incompleteNetwork(network: name, cause: $0) }
        if let portGroup, !groups.contains(where: { $0.attributes["name"] == portGroup }) {
            outcome.obstacle = .missingPortGroup(network: name, group: portGroup)
        }
        return outcome
    }

    private static func obstacle(ofLink name: String, isBridge: Bool = false) -> HostObstacle? {
        guard SmallFile.exists("/sys/class/net/\(name)") else { return .missingInterface(interface: name) }
        return isBridge && !SmallFile.exists("/sys/class/net/\(name)/bridge")
            ? .missingBridge(bridge: name) : nil
    }

    private static func obstacle(of device: HostDevice) -> HostObstacle? {
        func hasUSB(_ files: [String], _ numbers: [Int], radix: Int) -> Bool {
            ((try? Directory.names(in: "/sys/bus/usb/devices")) ?? []).contains { name in
                let texts = files.compactMap { SmallFile.firstLine(of: "/sys/bus/usb/devices/\(name)/\($0)") }
                return texts.map { Int($0, radix: radix) } == numbers
            }
        }
        let isThere =
            switch device {
            case .pci: SmallFile.exists("/sys/bus/pci/devices/\(device)")
            case .usbProduct(let ids): hasUSB(["idVendor", "idProduct"], ids, radix: 16)
            case .usbPlace(let numbers): hasUSB(["busnum", "devnum"], numbers, radix: 10)
            case .scsi: SmallFile.exists("/sys/bus/scsi/devices/\("\(device)".dropFirst("scsi:".count))")
            case .mediated(let uuid): SmallFile.exists("/sys/bus/mdev/devices/\(uuid)")
            case .file(let path): SmallFile.exists(path)
            case .link(let name): obstacle(ofLink: name) == nil
            case .other: true
            }
        guard isThere else { return .missingDevice(device: "\(device)") }
        guard case .pci = device, !SmallFile.exists("/sys/bus/pci/devices/\(device)/iommu_group") else {
            return nil
        }
        return .noIOMMU(device: "\(device)")
    }

    /// The free and total amount of a limited resource; nil if this host does not count it.
    func stock(of need: HostNeed) -> (name: String, free: Int, total: Int)? {
        if case .hugePages(let size, _) = need {
            let free = HostProbe.hugeMiB(size, "free") - HostProbe.hugeMiB(size, "resv")
            return (GuestNeeds.hugePages(sizeMiB: size), max(free, 0), HostProbe.hugeMiB(size, "nr"))
        }
        guard case .network(let name, _) = need,
            let forward = connection.network(name).flatMap({ try? XMLTree(parsing: $0.text) })?["forward"],
            ["hostdev", "passthrough"].contains(forward.attributes["mode"])
        else { return nil }
        let cards = forward.all("interface") + forward.all("address")
        let free = cards.count { $0.attributes["connections"] ?? "0" == "0" }
        return cards.isEmpty ? nil : (GuestNeeds.cards(ofNetwork: name), free, cards.count)
    }

    /// Where libvirt would find a program.
    static func program(_ name: String) -> String? {
        ["/usr/sbin", "/usr/bin", "/sbin", "/bin", "/usr/local/sbin", "/usr/local/bin", "/usr/libexec"]
            .map { $0 + "/" + name }.first(where: SmallFile.exists)
    }

    /// The program of the first description with this type (QEMU's docs/interop/vhost-user.json).
    static func vhostUserProgram(type: String) -> String? {
        struct Description: Decodable { let type, binary: String }
        let paths = ["/etc/qemu/vhost-user", "/usr/share/qemu/vhost-user"].flatMap { directory in
            ((try? Directory.names(in: directory)) ?? []).sorted().map { directory + "/" + $0 }
        }
        return paths.compactMap {
            try? JSONDecoder().decode(Description.self, from: Data(SmallFile.read($0)))
        }
        .first { $0.type == type && SmallFile.exists($0.binary) }?.binary
    }

    /// The memory in huge pages of this size, by one of the kernel's counters, such as `free`.
    private static func hugeMiB(_ size: Int, _ counter: String) -> Int {
        let line = lines("/proc/meminfo").first { $0.hasPrefix("Hugepagesize:") }
        let kibibytes = size == 0 ? line.flatMap { Int($0.filter(\.isNumber)) } ?? 0 : size << 10
        let path = "/sys/kernel/mm/hugepages/hugepages-\(kibibytes)kB/\(counter)_hugepages"
        return (SmallFile.firstLine(of: path).flatMap { Int($0) } ?? 0) * kibibytes / 1024
    }

    static func lines(_ path: String) -> [String] {
        ((try? SmallFile.read(path, limit: 16 << 20)) ?? []).split(separator: 10).map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}
