/// One program that a host's first process keeps running.
package struct HostService: Codable, Sendable, Equatable {
    /// Its name in logs and faults: `holdfastd`, `holdfast-manager`.
    package var name: String
    /// The program.
    package var path: String
    /// Its arguments.
    package var arguments: [String]

    /// A program to keep running.
    package init(name: String, path: String, arguments: [String]) {
        self.name = name
        self.path = path
        self.arguments = arguments
    }
}

/// What a host is to boot: written by the supervisor, read by the launcher and by the host's first process.
package struct HostBoot: Codable, Sendable, Equatable {
    /// The host.
    package var host: String
    /// How it is fenced in.
    package var mode: LabMode
    /// The host's folder.
    package var folder: String
    /// Where its programs find the folder as well: a clone's lies over that of its original.
    package var standsFor: String?
    /// The network namespace, in netns mode.
    package var networkNamespace: String?
    /// /proc/self/ns/pid of the machine: the host's first process refuses to run in it in netns mode.
    package var machinePidNamespace: String
    /// The daemon and the manager.
    package var services: [HostService]
    /// The library that shows the programs the host's own boot clock.
    package var clockLibrary: String
    /// How long after its end a program is started anew.
    package var restartMilliseconds: Int
}
