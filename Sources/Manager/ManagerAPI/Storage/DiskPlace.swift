/// Where a host finds a disk.
///
/// An entry of `GuestNeeds.storages` is its text.
package enum DiskPlace: Hashable, Sendable, CustomStringConvertible {
    /// A file or a device.
    case path(String)
    /// A disk that the emulator reaches over TCP by itself; one of the servers is enough.
    case network([Server])
    /// An image in the Ceph cluster with these monitors.
    case ceph([Server])

    package struct Server: Hashable, Sendable {
        /// A name or an address.
        package var host: String
        package var port: UInt16

        package init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }
    }

    /// Nil for anything else, such as a volume that its host has not looked up yet.
    package init?(_ text: String) {
        func servers(_ prefix: String) -> [Server]? {
            let parts = text.split(separator: " ").filter { $0 != "or" }
            let servers = parts.compactMap { part -> Server? in
                let address = part.dropFirst(prefix.count)
                guard part.hasPrefix(prefix), let colon = address.lastIndex(of: ":") else { return nil }
                return UInt16(address[colon...].dropFirst()).map {
                    Server(host: String(address[..<colon]), port: $0)
                }
            }
            return servers.count == parts.count && !parts.isEmpty ? servers : nil
        }
        let place =
            text.hasPrefix("/")
            ? .path(text) : servers("tcp:").map(Self.network) ?? servers("ceph:").map(Self.ceph)
        guard let place else { return nil }
        self = place
    }

    package var description: String {
        switch self {
        case .path(let path): path
        case .network(let servers): servers.map { "tcp:\($0.host):\($0.port)" }.joined(separator: " or ")
        case .ceph(let monitors): monitors.map { "ceph:\($0.host):\($0.port)" }.joined(separator: " or ")
        }
    }
}
