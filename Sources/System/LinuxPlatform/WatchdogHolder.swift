import CLinux

/// A process that has a watchdog device open; for messages and the command line, on an ordinary thread.
package struct WatchdogHolder: Hashable, Sendable, CustomStringConvertible {
    package let process: Int32
    package let name: String

    /// `systemd (1): RuntimeWatchdogSec= in /etc/systemd/system.conf`.
    package var description: String {
        let hint = WatchdogHolder.hints[name].map { ": " + $0 } ?? ""
        return "\(name) (process \(process))\(hint)"
    }

    private static let hints = [
        "systemd": "set RuntimeWatchdogSec=off in /etc/systemd/system.conf, then 'systemctl daemon-reexec'",
        "sbd": "another fencing agent; only one may own the watchdog",
        "wdmd": "sanlock's watchdog daemon; only one may own the watchdog",
        "watchdog-mux": "the host belongs to another HA stack",
        "watchdogd": "stop and disable it",
        "watchdog": "stop and disable it",
        "holdfastd": "a daemon of Holdfast",
    ]

    /// The visible processes that hold the device at `path` under any of its names.
    ///
    /// Looks at the descriptors of every process, which needs root.
    package static func all(of path: String) -> [WatchdogHolder] {
        guard let device = try? FileStatus.of(path), device.kind == .character else { return [] }
        var names = [device]
        // The first watchdog has two device nodes: /dev/watchdog and /dev/watchdog0.
        for other in ["/dev/watchdog", "/dev/watchdog0"] {
            guard let status = try? FileStatus.of(other), status.kind == .character else { continue }
            let isPair =
                WatchdogSysfs.isLegacy(device) || (WatchdogSysfs.isLegacy(status) && path == "/dev/watchdog0")
            if isPair { names.append(status) }
        }
        let processes = ((try? Directory.names(in: "/proc")) ?? []).compactMap { Int32($0) }
        return owners(
            among: processes.filter { holds($0, names) }.map {
                WatchdogHolder(process: $0, name: SmallFile.firstLine(of: "/proc/\($0)/comm") ?? "unknown")
            }
        )
    }

    /// The holders that really use the device.
    ///
    /// A watchdog can be opened only once, so if the daemon has it, systemd only stores that descriptor.
    static func owners(among holders: [WatchdogHolder]) -> [WatchdogHolder] {
        holders.contains { $0.name == "holdfastd" } ? holders.filter { $0.process != 1 } : holders
    }

    /// Whether both paths exist and refer to the same device.
    package static func isSameDevice(_ path: String, _ other: String) -> Bool {
        guard let left = try? FileStatus.of(path), let right = try? FileStatus.of(other) else { return false }
        if left.kind == .character, right.kind == .character {
            if left.device == right.device { return true }
            // The first watchdog has two device nodes.
            let first = try? FileStatus.of("/dev/watchdog0")
            let names = [left, right]
            return names.contains(where: WatchdogSysfs.isLegacy)
                && names.contains { $0.device == first?.device ?? (0, 0) }
        }
        return left == right
    }

    /// Whether the process has one of the devices open.
    ///
    /// The check follows only links into /dev, so it never touches a file on a dead server.
    private static func holds(_ process: Int32, _ devices: [FileStatus]) -> Bool {
        let directory = "/proc/\(process)/fd"
        for name in (try? Directory.names(in: directory)) ?? [] {
            let link = directory + "/" + name
            // The link lacks "/dev" if the device was opened in a mount namespace that is gone.
            guard let target = Directory.target(ofLink: link),
                target.hasPrefix("/dev/") || target.hasPrefix("/watchdog")
            else { continue }
            guard let status = try? FileStatus.of(link), status.kind == .character else { continue }
            if devices.contains(where: { $0.device == status.device }) { return true }
        }
        return false
    }
}
