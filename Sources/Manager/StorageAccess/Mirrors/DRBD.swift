import LinuxPlatform
package import ManagerAPI

/// This host's DRBD as a whole.
package enum DRBD {
    static let setup = "/sbin/drbdsetup"
    /// Each mirror has a directory here, which integrations/drbd/drbd-handler reads too.
    static let runDirectory = "/run/holdfast/mirrors"
    private static let prefix = "/dev/drbd"
    private static let statusFile = "/proc/drbd"

    /// The device path for a random number, far above the numbers that people choose.
    package static func path(drawn number: Int) -> String { "\(prefix)\(100_000 + number % 900_000)" }

    static func minor(of path: String) -> Int? {
        path.hasPrefix(prefix) ? Int(path.dropFirst(prefix.count)) : nil
    }

    /// All devices by their paths; nil if the kernel cannot be asked.
    ///
    /// It does not block.
    package static func status() -> [String: (device: MirrorDevice, counters: MirrorCounters)]? {
        do throws(SystemError) {
            return status(in: String(decoding: try SmallFile.read(statusFile, limit: 1 << 20), as: UTF8.self))
        } catch { return error.name == "ENOENT" ? [:] : nil }
    }

    /// The logical sector size of a device that has its disk, in bytes.
    package static func sectorBytes(of path: String) -> Int? {
        SmallFile.firstLine(of: "/sys/block/drbd\(minor(of: path) ?? 0)/queue/logical_block_size")
            .flatMap { Int($0) }
    }

    /// The size of a device that has its disk.
    package static func bytes(of path: String) -> Int? {
        SmallFile.firstLine(of: "/sys/block/drbd\(minor(of: path) ?? 0)/size").flatMap { Int($0) }.map {
            $0 * 512
        }
    }

    /// Reads the text of /proc/drbd.
    static func status(in text: String) -> [String: (device: MirrorDevice, counters: MirrorCounters)] {
        var (all, path) = ([String: (device: MirrorDevice, counters: MirrorCounters)](), "")
        for line in text.split(separator: "\n") {
            guard case let words = line.split(whereSeparator: \.isWhitespace), words.count > 1 else {
                continue
            }
            if words[1].hasPrefix("cs:") {
                path = prefix + words[0].dropLast()
                all[path] = (MirrorDevice(words), MirrorCounters())
            } else if words[0].hasPrefix("ns:") {
                all[path]?.counters = MirrorCounters(words)
            } else if words[1].hasPrefix("sync'ed:") {
                all[path]?.device.resyncPercent = Int(
                    words[1...].joined().dropFirst(8).prefix(while: \.isNumber)
                )
            }
        }
        return all
    }

    /// Throws unless DRBD 8.4 is there, and loads it if need be.
    static func require() throws(ToolFailure) {
        guard SmallFile.exists(setup) else { throw ToolFailure("drbd-utils is not installed") }
        guard SmallFile.exists("/sbin/lvm") else { throw ToolFailure("lvm2 is not installed") }
        // Have systemd load the module, as the manager's unit must not. Check PID 1 first, or systemctl could
        // reach the machine outside this namespace.
        if !SmallFile.exists(statusFile), SmallFile.firstLine(of: "/proc/1/comm") == "systemd" {
            _ = try? ProgramRun.tool("/bin/systemctl", ["start", "modprobe@drbd.service"])
        }
        guard let version = SmallFile.firstLine(of: statusFile) else {
            throw ToolFailure("the kernel module drbd does not load; see 'modprobe drbd'")
        }
        guard version.hasPrefix("version: 8.4.") else {
            throw ToolFailure("the kernel has DRBD \(version), and not 8.4")
        }
    }

    /// What this host lacks for a new mirror; nil if nothing.
    ///
    /// It may block.
    package static var obstacle: String? {
        do throws(ToolFailure) {
            try require()
            return try VolumeGroup.all().contains { $0.freeBytes > 0 }
                ? nil : "no volume group has free space"
        } catch { return error.description }
    }
}

extension MirrorDevice {
    /// Reads a line such as `0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----`.
    fileprivate init(_ words: [Substring]) {
        self.init()
        guard words.count >= 5 else { return }
        let states: [Substring: Disk] = [
            "Diskless": .diskless, "Failed": .diskless, "Inconsistent": .inconsistent, "Outdated": .outdated,
            "Consistent": .consistent, "UpToDate": .upToDate,
        ]
        let disks = words[3].dropFirst(3).split(separator: "/").map { states[$0] ?? .unknown }
        (disk, peerDisk) = (disks.first ?? .unknown, disks.last ?? .unknown)
        (isPrimary, isPeerPrimary) = (words[2].hasPrefix("ro:Primary"), words[2].hasSuffix("/Primary"))
        link = words[1] == "cs:StandAlone" ? .off : words[2].hasSuffix("/Unknown") ? .connecting : .connected
        isFrozen = isPrimary && words.last?.first == "s"
        isResyncPaused = words.last?.contains("u") == true
        // Count the peer as outdated unless the protocol is C; others acknowledge before the peer writes.
        if link == .connected, words[4] != "C" { peerDisk = .outdated }
    }
}

extension MirrorCounters {
    /// Reads a line such as `ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0`.
    fileprivate init(_ words: [Substring]) {
        func number(_ name: String) -> Int {
            words.first { $0.hasPrefix(name + ":") }.flatMap { Int($0.dropFirst(name.count + 1)) } ?? 0
        }
        self.init()
        (atDisk, atPeer, sent) = (number("lo"), number("pe"), number("ns"))
        diskWork = ["dw", "dr", "al", "bm"].map(number).reduce(0, +)
    }
}
