/// An NFS mount of a host, and the name under which the server keeps that host's locks.
package struct NFSMount: Codable, Hashable, Sendable {
    /// The mount point.
    package var directory: String
    /// The server's numeric address.
    package var server: String
    package var port: UInt16 = 2049
    /// `3`, `4.0`, `4.1` or `4.2`.
    package var version: String
    /// The client's name at the server; nil unless the mount is NFSv4.1 or later, over TCP, with `sec=sys`.
    package var client: String?
    /// NFSv4: how many seconds the server keeps a silent client's locks; nil if the kernel does not say.
    package var leaseSeconds: Int?
    /// NFSv3: the name in this host's lock requests; nil if it sends none.
    package var lockName: String?
    /// NFSv3: the address from which this host reaches the server.
    package var ownAddress: String?

    package init(directory: String, server: String, version: String) {
        self.directory = directory
        self.server = server
        self.version = version
    }

    /// Whether `path` is the mount point or lies below it; links are not followed.
    package func holds(_ path: String) -> Bool {
        path == directory || path.hasPrefix(directory == "/" ? directory : directory + "/")
    }

    /// Whether the server cannot tell the hosts of the two mounts apart.
    ///
    /// Addresses are not compared, because one server can have several.
    package func sharesClient(with other: NFSMount) -> Bool {
        client != nil && client == other.client
            || lockName != nil
                && (lockName == other.lockName || ownAddress != nil && ownAddress == other.ownAddress)
    }
}
