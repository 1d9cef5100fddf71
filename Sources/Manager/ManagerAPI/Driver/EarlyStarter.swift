/// What a driver offers in addition if it can start a guest with its network links down ([ACT-4]).
///
/// Such a driver obeys `GuestSpec.hasLinksDown`, and reports `Guest.diskFences` for VMs that start early.
package protocol EarlyStarter: AnyObject {
    /// Gives a running guest the links that its definition has up.
    ///
    /// Does not block. The caller repeats it until `Guest.hasLinksDown` is false.
    func raiseLinks(_ order: GuestSpec)
}

/// How another host can end a host's writes to one disk, without that host's help.
package enum DiskFence: Codable, Hashable, Sendable {
    /// The guest holds a lock on an NFSv4.1 or 4.2 server. A take-over of the client's name ends it.
    case nfs(server: String, port: UInt16, client: String, minorVersion: UInt32)

    /// The storage, for messages.
    package var storage: String {
        switch self {
        case .nfs(let server, _, _, _): "the NFS server \(server)"
        }
    }

    /// What the storage confirms; the text continues a sentence about it.
    package var answer: String {
        switch self {
        case .nfs(_, _, let client, _): "dropped the locks of '\(client)'"
        }
    }
}

/// What a host has found out about the disks that one of its guests writes to.
package struct DiskFences: Codable, Hashable, Sendable {
    /// By the names in `GuestNeeds.disks` and `GuestNeeds.firmware`.
    package var byDisk: [String: DiskFence] = [:]
    /// Why the guest cannot be shut out; nil if it can.
    package var obstacle: String?

    package init(byDisk: [String: DiskFence] = [:], obstacle: String? = nil) {
        (self.byDisk, self.obstacle) = (byDisk, obstacle)
    }

    /// Reads a fence of another version as an obstacle, so that the host's record area stays readable.
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        obstacle = try fields.decodeIfPresent(String.self, forKey: .obstacle)
        do { byDisk = try fields.decode([String: DiskFence].self, forKey: .byDisk) } catch {
            obstacle = "its host holds a disk in a way that this version does not know"
        }
    }
}

/// Why a VM cannot start early.
package struct EarlyStartObstacle: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
