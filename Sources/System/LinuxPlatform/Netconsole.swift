import CLinux

/// The kernel's netconsole, which can still send datagrams when the kernel panics.
///
/// Holdfast's targets are folders in configfs. The targets of other programs are left alone.
package struct Netconsole: Sendable {
    /// One receiver of the kernel's lines, which reach it as Ethernet broadcasts.
    package struct Target: Equatable, Sendable {
        let interface: String
        let source: SocketAddress
        let destination: SocketAddress

        package init(interface: String, source: SocketAddress, destination: SocketAddress) {
            (self.interface, self.source, self.destination) = (interface, source, destination)
        }
    }

    private static let folder = "/sys/kernel/config/netconsole/"
    private static let prefix = "holdfast-"
    private var present: [Target]?

    /// Returns nil unless the module is loaded with `oops_only=1`, so that a healthy kernel sends nothing.
    package init?() {
        guard SmallFile.firstLine(of: "/sys/module/netconsole/parameters/oops_only") == "Y" else {
            return nil
        }
    }

    /// Makes `targets` the only ones of Holdfast; returns false if they were in use already.
    ///
    /// The kernel switches a target off when its interface goes. This can block for seconds.
    package mutating func use(_ targets: [Target]) throws(SystemError) -> Bool {
        let paths = targets.indices.map { "\(Netconsole.folder)\(Netconsole.prefix)\($0)" }
        if targets == present, paths.allSatisfy({ SmallFile.firstLine(of: $0 + "/enabled") == "1" }) {
            return false
        }
        present = nil
        for name in try Folder.names(in: Netconsole.folder) where name.hasPrefix(Netconsole.prefix) {
            let result = unsafe hf_remove_directory(Netconsole.folder + name)
            guard result == 0 else { throw SystemError("rmdir", Netconsole.folder + name, result: result) }
        }
        for (target, path) in zip(targets, paths) { try Netconsole.add(target, at: path) }
        present = targets
        return true
    }

    private static func add(_ target: Target, at path: String) throws(SystemError) {
        try Folder.make(path)
        // The source port is a secret.
        let result = unsafe hf_change_mode(path, 0o700)
        guard result == 0 else { throw SystemError("chmod", path, result: result) }
        func withoutZone(_ address: SocketAddress) -> String { String(address.host.prefix { $0 != "%" }) }
        let values = [
            ("dev_name", target.interface),
            ("local_ip", withoutZone(target.source)), ("local_port", "\(target.source.port)"),
            ("remote_ip", withoutZone(target.destination)), ("remote_port", "\(target.destination.port)"),
            ("enabled", "1"),
        ]
        for (name, value) in values { try SmallFile.set("\(path)/\(name)", to: value) }
    }
}
