package import LinuxPlatform
package import Statefile

extension DaemonSettings {
    /// The settings with the new statefile location, if this host has followed a move.
    ///
    /// Reads the state directory.
    package func followingMoves() throws(OwnFileError) -> DaemonSettings {
        let directory = paths.stateDirectory
        let current = try CurrentStatefile.read(in: directory, configured: statefile.source)
        guard let current else { return self }
        var settings = self
        settings.statefile.move(to: current.address)
        return settings
    }
}

extension StatefileSettings {
    /// The pool's statefile is at `address` from now on.
    package mutating func move(to address: StatefileAddress) {
        let configured = configured
        source.address = address
        movedFrom = configured == path ? nil : configured
    }

    /// The line of the configuration that has to be changed once the pool is at `address`.
    package static func line(naming address: StatefileAddress) -> String {
        switch address {
        case .path(let path): "path = \"\(path)\""
        case .iscsi, .nfs, .rados: "url = \"\(address)\""
        }
    }
}
