/// An RBD image, and how a guest uses it.
package struct RBDImage: Codable, Hashable, Sendable, CustomStringConvertible {
    package let pool: String
    package let namespace: String
    package let name: String
    package let isWritten: Bool

    /// Nil unless `path` is `POOL/NAME` or `POOL/NAMESPACE/NAME`.
    package init?(_ path: String, isWritten: Bool) {
        let parts = path.split(separator: "/").map(String.init)
        guard parts.count == 2 || parts.count == 3 else { return nil }
        (pool, namespace, name) = (parts[0], parts.count == 3 ? parts[1] : "", parts[parts.count - 1])
        self.isWritten = isWritten
    }

    package var description: String { [pool, namespace, name].filter { !$0.isEmpty }.joined(separator: "/") }
}

/// Opens images, reads their first blocks and lists their watchers; it takes no lock and is no watcher.
package struct RBDInspection: CephRequest {
    package struct Finding: Codable, Sendable {
        /// Why the image cannot be read.
        package var error: CephError?
        /// The capability that the user lacks to write the image, or to break a dead client's lock.
        package var lack: CephError?
        /// The clients that have the image open for writing, each as `IP:0/NONCE`.
        package var watchers: [String]

        package init(error: CephError? = nil, watchers: [String] = []) {
            (self.error, self.watchers) = (error, watchers)
        }
    }

    package struct Answer: Codable, Sendable {
        /// One finding for each image, in the order of the images.
        package var findings: [Finding]
        /// The address of the client that has looked; nil if none could connect.
        package var address: String?
        /// The watchers that have an IP address of this host.
        package var local: Set<String> = []
        /// The clients in `living` that are blocklisted.
        package var blocklisted: Set<String> = []

        package init(findings: [Finding]) { self.findings = findings }
    }

    package static let name = "inspect-images"
    /// How long an image may take to answer, in seconds.
    package static let timeoutSeconds = 10.0

    package var login: CephLogin
    package var images: [RBDImage]
    package var checksCapabilities = false
    /// The clients of emulators that run on this host.
    package var living: [String] = []
    /// The clients of emulators that are gone.
    ///
    /// Clients that still watch an image are blocklisted. The answer waits at most 5 s for the blocklisting.
    package var ended: [String] = []

    package init(login: CephLogin, images: [RBDImage]) { (self.login, self.images) = (login, images) }
}

/// Blocklists the clients of emulators that are gone, which frees the locks of their images.
package struct RBDEviction: CephRequest {
    /// How many blocklist entries were made.
    package typealias Answer = Int

    package static let name = "evict-clients"
    package var login: CephLogin
    /// Each as `IP:0/NONCE`; an address without a nonce is refused.
    package var clients: [String]

    package init(login: CephLogin, clients: [String]) { (self.login, self.clients) = (login, clients) }
}
