/// One program that a host's first process keeps running.
package struct HostService: Codable, Sendable, Equatable {
    /// The service's name in logs and faults: `holdfastd`, `holdfast-manager`.
    package var name: String
    package var path: String
    package var arguments: [String]
    /// A file without which it is not started, as with systemd's ConditionPathExists.
    package var condition: String?
    /// The delay before the program is restarted, as with systemd's RestartSec.
    package var restartMilliseconds = 200

    package init(name: String, path: String, arguments: [String], condition: String? = nil) {
        self.name = name
        self.path = path
        self.arguments = arguments
        self.condition = condition
    }
}

/// A host's boot settings.
///
/// The supervisor writes them. The launcher and the host's first process read them.
package struct HostBoot: Codable, Sendable, Equatable {
    package var host: String
    /// The host's directory.
    package var directory: String
    /// For a clone, the original's directory, over which the clone's directory is mounted.
    package var standsFor: String?
    /// Further directories that the host sees, by the place where it sees them.
    package var mounts: [String: String]?
    package var networkNamespace: String
    /// The machine's /proc/self/ns/pid.
    ///
    /// The host's first process refuses to run in this namespace.
    package var machinePidNamespace: String
    /// The daemon and the manager.
    package var services: [HostService]
    /// The library that shows the programs the host's own boot clock.
    package var clockLibrary: String
}
