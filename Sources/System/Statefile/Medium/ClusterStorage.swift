package import PoolModel

/// Storage that runs on the pool's hosts or uses their locks, so that one host's death stalls it for all.
package enum ClusterStorage: UInt8, BitwiseCopyable, CaseIterable, Sendable, CustomStringConvertible {
    case cephFS, glusterFS, ocfs2, gfs2, rbd, drbd, rados

    /// The storage behind a type of file system in `/proc/self/mountinfo`.
    package init?(filesystem type: Substring) {
        switch type {
        case "ceph", "fuse.ceph", "fuse.ceph-fuse": self = .cephFS
        case "fuse.glusterfs": self = .glusterFS
        case "ocfs2": self = .ocfs2
        case "gfs2": self = .gfs2
        case "fuse.rbd-fuse": self = .rbd
        default: return nil
        }
    }

    /// How long a death can stall this storage with its default settings; docs/how-to/storage.md has the
    /// sources.
    package var stall: TimeSpan {
        switch self {
        case .cephFS: .seconds(68)
        case .glusterFS: .seconds(84)
        case .ocfs2: .seconds(69)
        case .gfs2: .seconds(67)
        case .rbd, .rados: .seconds(31)
        case .drbd: .seconds(17)
        }
    }

    package var description: String {
        switch self {
        case .cephFS: "CephFS"
        case .glusterFS: "GlusterFS"
        case .ocfs2: "OCFS2"
        case .gfs2: "GFS2"
        case .rbd: "Ceph RBD"
        case .drbd: "DRBD"
        case .rados: "Ceph with OSDs on the pool's hosts"
        }
    }
}
