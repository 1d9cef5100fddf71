package import LinuxPlatform
package import ManagerAPI
import PoolModel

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

    /// An action has zeroed a part of a volume, and has to be repeated.
    package struct Unfinished: Error {}

    private let mirror: DiskMirror
    private let minor: String
    private var name: String { "holdfast-\(minor)" }
    private var directory: String { "\(DRBD.runDirectory)/\(minor)" }
    /// The name of the data's volume until it has been zeroed.
    private var draft: String { name + "-new" }
    private var volume: String { "/dev/\(mirror.layout.volumeGroup)/\(name)" }

    private static let fencing = "--fencing=resource-and-stonith"
    /// The activity log, in extents of 4 MiB; a write outside them waits for a write of metadata first.
    ///
    /// After a crash, a resync compares all extents that were written, up to these 128 GiB.
    private static let largeLog = "--al-extents=32768"
    private static let diskOptions = [fencing, largeLog, "--on-io-error=detach"]

    package init(_ mirror: DiskMirror) {
        (self.mirror, minor) = (mirror, DRBD.minor(of: mirror.path).map(String.init) ?? "none")
    }

    private func device() throws -> MirrorDevice? {
        guard let all = DRBD.status() else { throw ToolFailure("/proc/drbd cannot be read") }
        return all[mirror.path]?.device
    }

    private func setup(_ arguments: String..., with more: [String] = []) throws {
        try DRBDCalls.reserveLock(ofMinor: minor)
        try ProgramRun.tool(DRBD.setup, arguments + more)
    }

    @discardableResult
    private func metadata(_ command: String...) throws -> String {
        try DRBDCalls.reserveLock(ofMinor: minor)
        return try ProgramRun.tool(
            "/sbin/drbdmeta",
            [minor, "v08", volume + "-meta", "flex-external", "--force"] + command
        )
    }

    // MARK: The fence handler

    package func permit(_ isPermitted: Bool) throws {
        guard isPermitted else { return try SmallFile.remove(directory + "/permit") }
        try makeDirectory()
        _ = try Descriptor.open(directory + "/permit", [.write, .create])
    }

    /// Whether the handler has seen a split brain since the last connection.
    package static func isSplit(_ path: String, _ device: MirrorDevice) -> Bool {
        let file = "\(DRBD.runDirectory)/\(DRBD.minor(of: path) ?? 0)/split"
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

    private func makeDirectory() throws {
        for path in ["/run/holdfast", DRBD.runDirectory, directory] where !SmallFile.exists(path) {
            try Directory.make(path)
        }
    }

    // MARK: Volumes

    private func group() throws -> VolumeGroup {
        guard let group = try VolumeGroup.all().first(where: { $0.name == mirror.layout.volumeGroup }) else {
            throw ToolFailure("there is no volume group '\(mirror.layout.volumeGroup)'; see 'vgs'")
        }
        return group
    }

    /// Makes the metadata's volume large enough, if the group has room for the data too.
    private func provideMetadata(for bytes: Int, in group: VolumeGroup) throws {
        // DRBD's bitmap has one bit for 4 KiB.
        let metaBytes = (bytes >> 35 + 2) << 20
        let lacking = [name, draft, name + "-meta"].reduce(bytes + metaBytes) {
            $0 - (group.volumes[$1] ?? 0)
        }
        guard lacking <= group.freeBytes else {
            throw ToolFailure(
                "the volume group '\(group.name)' has \(group.freeBytes >> 20) MiB free, and \(lacking >> 20 + 1) MiB"
                    + " are needed; add a disk with 'vgextend'"
            )
        }
        try group.provide(name + "-meta", bytes: metaBytes)
    }

    /// Makes or activates both volumes, the metadata first, so that no crash leaves it old on blank data.
    private func provide(in group: VolumeGroup, isBlank: Bool) throws {
        try provideMetadata(for: mirror.bytes, in: group)
        // With the default stripe, DRBD would silently cut the activity log down to 6,433 extents.
        if isBlank { try metadata("create-md", "--al-stripes=1", "--al-stripe-size-kB=256") }
        guard group.volumes[name] == nil else { return try group.provide(name, bytes: 0) }
        if group.volumes[draft] == nil { try SmallFile.remove(directory + "/zeroed") }
        try group.provide(draft, bytes: mirror.bytes)
        // Round down, because a disk with large sectors zeroes only whole ones.
        try zero(volume + "-new", from: mirror.initialBytes / 4096 * 4096)
        try group.rename(draft, to: name)
    }

    package func extend(to bytes: Int) throws {
        let group = try group()
        guard let present = group.volumes[name], group.volumes[name + "-meta"] != nil else {
            throw ToolFailure("its volume \(volume) is missing")
        }
        if present < bytes {
            try provideMetadata(for: bytes, in: group)
            try group.provide(name, bytes: bytes)
        }
        // The record may be older than the device, and the guest owns all of the device.
        try zero(volume, from: max(mirror.bytes, DRBD.bytes(of: mirror.path) ?? 0))
    }

    /// Zeroes the rest of a volume, which may hold a deleted volume's data ([MIRROR-10]).
    ///
    /// It works in slices, so that a failover does not wait for it.
    private func zero(_ path: String, from start: Int) throws {
        let done = SmallFile.firstLine(of: directory + "/zeroed").flatMap { Int($0) } ?? 0
        guard let next = try VolumeGroup.zero(path, from: max(start, done)) else {
            return try SmallFile.remove(directory + "/zeroed")
        }
        try WholeFile.write([Array("\(next)".utf8)], as: "zeroed", in: directory)
        throw Unfinished()
    }

    package func resize() throws {
        if DRBD.bytes(of: mirror.path) ?? .max < mirror.bytes {
            try setup("resize", minor, "--size=\(mirror.bytes / 512)s")
        }
    }

    package func attach(mayCreate: Bool, discards: Bool = false) throws {
        // Take an abandoned device down first, because DRBD attaches no disk to it.
        if try discards || device()?.link == .off { try down() }
        try makeDirectory()
        if discards || !SmallFile.exists(volume) || !SmallFile.exists(volume + "-meta") {
            let group = try group()
            let isBlank = discards || group.volumes[name] == nil || group.volumes[name + "-meta"] == nil
            guard mayCreate || !isBlank else { throw ToolFailure("its volume \(volume) is missing") }
            try provide(in: group, isBlank: isBlank)
        }
        if let wanted = mirror.sectorBytes, case let found = try VolumeGroup.sectorBytes(of: volume),
            found != wanted
        {
            throw ToolFailure(
                "its volume \(volume) has sectors of \(found) bytes, and the mirror has \(wanted); make the volume"
                    + " group again on a disk with that logical sector size ('lsblk -t')"
            )
        }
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

    package func tune(_ tuning: MirrorTuning) throws {
        // A change of its size empties the activity log. Otherwise the first crash after a move of disks
        // would compare the whole disk.
        let log = tuning.isFilling ? "--al-extents=1237" : Self.largeLog
        // A resync keeps the requests of 50 ms under way. With fewer, latency limits it; the guest's
        // writes would queue behind more.
        let rate = tuning.resyncRate
        let rates = ["--resync-rate=\(rate)M", "--c-max-rate=\(rate)M", "--c-fill-target=\(rate * 50)K"]
        // While the guest uses this disk, the resync slows down to `c-min-rate`.
        try setup("disk-options", minor, log, "--c-min-rate=\(rate * 600)K", with: rates)
    }

    package func pauseResync(_ isPaused: Bool) throws {
        try setup(isPaused ? "pause-sync" : "resume-sync", minor)
    }

    package func remove() throws {
        try down()
        // Without these tools, the host has never made the volumes.
        guard SmallFile.exists(DRBD.setup), SmallFile.exists("/sbin/lvm") else { return }
        for group in try VolumeGroup.all() where group.name == mirror.layout.volumeGroup {
            try [name, draft, name + "-meta"].forEach(group.remove)
        }
    }

    private func down() throws { if try device() != nil { try setup("down", name) } }

    // MARK: The link

    /// The link's two addresses, the key with which it was set up, and the key of its present secret.
    private static func linkFacts(in directory: String) -> [String] {
        SmallFile.firstLine(of: directory + "/link")?.split(separator: " ").map(String.init) ?? []
    }

    /// DRBD names a link by its two addresses.
    private var link: [String] {
        Self.linkFacts(in: directory).prefix(2).map { ($0.hasPrefix("[") ? "ipv6:" : "ipv4:") + $0 }
    }

    package static func formerKey(of path: String, present key: String) -> MirrorDevice.FormerKey? {
        let keys = linkFacts(in: "\(DRBD.runDirectory)/\(DRBD.minor(of: path) ?? 0)").dropFirst(2)
        return keys.allSatisfy { $0 == key } ? nil : keys.last == key ? .connection : .secret
    }

    private func store(_ facts: [String]) throws {
        try WholeFile.write([Array(facts.joined(separator: " ").utf8)], as: "link", in: directory)
    }

    private func setSecret(_ secret: String, isNew: Bool) throws {
        let ends = Self.linkFacts(in: directory).prefix(2).compactMap { SocketAddress($0, defaultPort: 0) }
        guard ends.count == 2 else { throw ToolFailure("\(directory)/link names no addresses") }
        let result = BoundedCall.within(.seconds(30)) {
            Result { try DRBDCalls.link(name, own: ends[0], peer: ends[1], secret: secret, isNew: isNew) }
        }
        guard let result else { throw ToolFailure("DRBD has not set up the link within 30 s; see 'dmesg'") }
        try result.get()
    }

    package func connect(key: String, _ ends: Ends) throws {
        let addresses = ends.addresses.map { ($0.family == 4 ? $0.host : "[\($0.host)]") + ":\(mirror.port)" }
        let wanted = addresses + [key, key]
        guard try wanted != Self.linkFacts(in: directory) || device()?.link == .off else { return }
        if let device = try device(), device.isPrimary, device.link == .off {
            try testLink(to: ends.addresses[1])
        }
        try disconnect()
        try store(wanted)
        try setSecret(ends.secret, isNew: true)
    }

    package func renewSecret(key: String, _ ends: Ends) throws {
        try setSecret(ends.secret, isNew: false)
        try store(Self.linkFacts(in: directory).prefix(3) + [key])
    }

    /// Throws if the peer accepts a connection, but large packets do not reach it.
    ///
    /// DRBD's handshake and pings are small, so it would connect, and the guest's writes would then wait.
    /// The peer's DRBD logs a wrong first packet, and listens on.
    private func testLink(to peer: SocketAddress) throws(ToolFailure) {
        guard let stream = try? TCPPort.connect(peer.host, mirror.port, within: .seconds(1)) else { return }
        let deadline = BootClock().now() + .seconds(2)
        _ = try? stream.send([UInt8](repeating: 0, count: 16 << 10), until: deadline)
        _ = try? stream.receive(until: deadline) { _ in false }
        let isStuck = withExtendedLifetime(stream) {
            TCPConnection.backedOff().contains { $1.bytes == peer.bytes && $1.port == mirror.port }
        }
        guard isStuck else { return }
        throw ToolFailure(
            "small packets reach \(peer.host), but large ones do not; check that both hosts and each switch between"
                + " them have the same MTU"
        )
    }

    package func disconnect() throws {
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
        do { try setup("secondary", minor) } catch {
            let holders = holders()
            guard !holders.isEmpty else { throw error }
            throw ToolFailure("\(mirror.path) is held open by \(holders.joined(separator: ", ")); end that")
        }
        try allowTwoPrimaries(false)
    }

    /// The processes that have the device open, and the devices that lie on it.
    private func holders() -> [String] {
        let processes = ((try? Directory.names(in: "/proc")) ?? []).compactMap { Int32($0) }.sorted().filter {
            OpenFile.all(of: $0).contains { $0.path == mirror.path }
        }
        let devices = (try? Directory.names(in: "/sys/block/drbd\(minor)/holders")) ?? []
        return processes.prefix(3).map {
            "\(SmallFile.firstLine(of: "/proc/\($0)/comm") ?? "a program") (process \($0))"
        } + devices.sorted().prefix(3).map { "/dev/" + $0 }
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
