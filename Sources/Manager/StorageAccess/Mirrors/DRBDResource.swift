package import LinuxPlatform
package import ManagerAPI

/// This host's side of one mirror: a volume for the data, one for DRBD's metadata, and the device over them.
///
/// With metadata inside the data's volume, a crash while the volume grows would lose the metadata. Actions
/// may block.
package struct DRBDResource: Sendable {
    /// How the two sides find and recognise each other.
    package struct Ends: Sendable {
        let addresses: [SocketAddress]
        let secret: String

        package init(own: SocketAddress, peer: SocketAddress, secret: String) {
            (addresses, self.secret) = ([own, peer], secret)
        }
    }

    private let mirror: DiskMirror
    private let minor: String
    private var name: String { "holdfast-\(minor)" }
    private var folder: String { "\(DRBD.runFolder)/\(minor)" }
    private var volume: String { "/dev/\(mirror.layout.volumeGroup)/\(name)" }

    private static let fencing = "--fencing=resource-and-stonith"
    /// The disk options; they raise the resync rate, which DRBD's defaults cut to 250 KiB/s under load.
    private static let diskOptions = [
        fencing, "--on-io-error=detach", "--c-fill-target=1M", "--c-min-rate=20M", "--c-max-rate=1G",
    ]
    /// A dead peer is noticed within 7 s; the timeout is in tenths of a second.
    private static let linkOptions = [
        "--protocol=C", "--cram-hmac-alg=sha256", "--ping-int=3", "--ping-timeout=20", "--connect-int=3",
    ]

    package init(_ mirror: DiskMirror) {
        (self.mirror, minor) = (mirror, DRBD.minor(of: mirror.path).map(String.init) ?? "none")
    }

    private func device() throws -> MirrorDevice? {
        guard let all = DRBD.devices() else { throw ToolFailure("/proc/drbd cannot be read") }
        return all[mirror.path]
    }

    private func setup(_ arguments: String..., with more: [String] = []) throws {
        try ProgramRun.tool(DRBD.setup, arguments + more)
    }

    @discardableResult
    private func metadata(_ command: String...) throws -> String {
        try ProgramRun.tool(
            "/sbin/drbdmeta",
            [minor, "v08", volume + "-meta", "flex-external", "--force"] + command
        )
    }

    // MARK: The fence handler

    package func permit(_ isPermitted: Bool) throws {
        guard isPermitted else { return try SmallFile.remove(folder + "/permit") }
        try makeFolder()
        _ = try Descriptor.open(folder + "/permit", [.write, .create])
    }

    /// Whether the handler has seen a split brain since the last connection.
    package static func isSplit(_ path: String, _ device: MirrorDevice) -> Bool {
        let file = "\(DRBD.runFolder)/\(DRBD.minor(of: path) ?? 0)/split"
        if device.link == .connected { try? SmallFile.remove(file) }
        return device.link != .connected && SmallFile.exists(file)
    }

    /// Makes the kernel call the program at `handler`, which passes other resources on to drbdadm.
    package static func install(_ handler: String) throws {
        try DRBD.require()
        guard SmallFile.exists(handler) else {
            throw ToolFailure("\(handler) is missing; install Holdfast again")
        }
        try SmallFile.set("/sys/module/drbd/parameters/usermode_helper", to: handler)
    }

    private func makeFolder() throws {
        for path in ["/run/holdfast", DRBD.runFolder, folder] where !SmallFile.exists(path) {
            try Folder.make(path)
        }
    }

    // MARK: Volumes

    private func group() throws -> VolumeGroup {
        guard let group = try VolumeGroup.all().first(where: { $0.name == mirror.layout.volumeGroup }) else {
            throw ToolFailure("there is no volume group '\(mirror.layout.volumeGroup)'; see 'vgs'")
        }
        return group
    }

    /// Makes both volumes large enough, the metadata first, so that no crash leaves old metadata on blank
    /// data.
    private func provide(_ bytes: Int, in group: VolumeGroup, isBlank: Bool) throws {
        // DRBD's bitmap has one bit for 4 KiB.
        let metaBytes = (bytes >> 35 + 2) << 20
        let lacking = bytes + metaBytes - (group.volumes[name] ?? 0) - (group.volumes[name + "-meta"] ?? 0)
        guard lacking <= group.freeBytes else {
            throw ToolFailure(
                "the volume group '\(group.name)' has \(group.freeBytes >> 20) MiB free, and \(lacking >> 20 + 1) MiB"
                    + " are needed; add a disk with 'vgextend'"
            )
        }
        try group.provide(name + "-meta", bytes: metaBytes)
        if isBlank { try metadata("create-md") }
        try group.provide(name, bytes: bytes)
    }

    package func extend(to bytes: Int) throws { try provide(bytes, in: group(), isBlank: false) }

    package func resize() throws {
        if DRBD.bytes(of: mirror.path) ?? .max < mirror.bytes {
            try setup("resize", minor, "--size=\(mirror.bytes / 512)s")
        }
    }

    package func attach(mayCreate: Bool, discards: Bool = false) throws {
        // Take an abandoned device down first, because DRBD attaches no disk to it.
        if try discards || device()?.link == .off { try down() }
        if discards || !SmallFile.exists(volume) || !SmallFile.exists(volume + "-meta") {
            let group = try group()
            let isBlank = discards || group.volumes[name] == nil || group.volumes[name + "-meta"] == nil
            guard mayCreate || !isBlank else { throw ToolFailure("its volume \(volume) is missing") }
            try provide(mirror.bytes, in: group, isBlank: isBlank)
        }
        try makeFolder()
        if try device() == nil {
            try setup("new-resource", name)
            try setup("new-minor", name, minor, "0")
        }
        try metadata("apply-al")
        // The tool prints "last agreed size: 8790 KB (17580 sectors)", unless the volume is blank.
        let line = try metadata("show-gi").split(separator: "\n").first { $0.hasPrefix("last agreed size") }
        let agreed = line?.split(separator: "(").last.flatMap { Int($0.prefix(while: \.isNumber)) } ?? 0
        func attach(sectors: Int) throws {
            try setup(
                "attach",
                minor,
                volume,
                volume + "-meta",
                "flexible",
                "--size=\(sectors)s",
                with: Self.diskOptions
            )
        }
        // Never go below the agreed size: DRBD would cut the disk down to the size in an old export. Fall
        // back on the agreed size if DRBD refuses a size that its bitmap does not cover yet.
        do { try attach(sectors: max(agreed, mirror.bytes / 512)) } catch  where agreed > 0 {
            try attach(sectors: agreed)
        }
    }

    package func remove() throws {
        try down()
        // Without these tools, the host has never made the volumes.
        guard SmallFile.exists(DRBD.setup), SmallFile.exists("/sbin/lvm") else { return }
        for group in try VolumeGroup.all() where group.name == mirror.layout.volumeGroup {
            try [name, name + "-meta"].forEach(group.remove)
        }
    }

    private func down() throws { if try device() != nil { try setup("down", name) } }

    // MARK: The link

    /// DRBD names a link by its two addresses.
    private var link: [String] {
        SmallFile.firstLine(of: folder + "/link")?.split(separator: " ").map(String.init) ?? []
    }

    package func connect(_ ends: Ends) throws {
        let wanted = ends.addresses.map {
            $0.family == 4 ? "ipv4:\($0.host):\(mirror.port)" : "ipv6:[\($0.host)]:\(mirror.port)"
        }
        guard try wanted != link || device()?.link == .off else { return }
        try disconnect()
        try WholeFile.write([Array(wanted.joined(separator: " ").utf8)], as: "link", in: folder)
        try setup("connect", name, with: wanted + Self.linkOptions + ["--shared-secret=\(ends.secret)"])
    }

    private func disconnect() throws {
        if try device()?.link ?? .off != .off { try setup("disconnect", with: link + ["--force"]) }
    }

    package func skipFirstSync() throws {
        if try device()?.isBlankOnBothSides == true { try setup("new-current-uuid", minor, "--clear-bitmap") }
        // Disconnect, because a resync on this connection would end in a false split brain
        // (findings/drbd-skipped-sync-splits.sh).
        try setup("disconnect", with: link)
    }

    // MARK: Roles

    package func promote(besidePeer: Bool) throws {
        // Set both options again, because somebody may have changed them by hand.
        try setup("disk-options", minor, Self.fencing)
        try allowTwoPrimaries(besidePeer)
        try setup("primary", minor)
    }

    package func demote() throws {
        try setup("secondary", minor)
        try allowTwoPrimaries(false)
    }

    private func allowTwoPrimaries(_ isAllowed: Bool) throws {
        guard try device()?.link == .connected else { return }
        try setup("net-options", with: link + ["--allow-two-primaries=\(isAllowed ? "yes" : "no")"])
    }

    package func abandon() throws {
        try disconnect()
        if try device()?.disk ?? .diskless != .diskless { try setup("detach", minor, "--force") }
        // Resume I/O only without a disk, or the waiting writes would land on it ([MIRROR-4]).
        if let device = try device(), device.isFrozen, device.disk == .diskless {
            try setup("resume-io", minor)
        }
        try down()
    }

    package func force() throws {
        // Edit the metadata instead of using `primary --force`. That command would also accept a half-synced
        // copy, and begins two generations, which ends in a split brain.
        try down()
        try metadata("apply-al")
        // This sets only the flags "was up to date" and "peer is outdated".
        try metadata("set-gi", ":::::1::::1")
        try attach(mayCreate: false)
    }
}
