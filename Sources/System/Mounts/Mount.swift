/// One line of the kernel's mount table.
package struct Mount: Sendable {
    /// The absolute path of its mount point.
    package let directory: String
    /// The type of its file system, such as `ext4` or `fuse.glusterfs`.
    package let type: String
    /// The device numbers that its files have in `stat`.
    package let device: (major: UInt32, minor: UInt32)
    /// The options of its file system, such as `vers` of NFS; one without a value has an empty text.
    package let options: [String: String]

    /// The file systems that only one host can mount.
    private static let localTypes: Set = [
        "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "vfat", "tmpfs", "rootfs",
        "overlay", "jfs", "reiserfs", "nilfs2", "exfat", "ntfs3", "ramfs", "devtmpfs",
    ]
    /// The shared file systems on which guests have been failed over (docs/start/evidence.md).
    private static let triedTypes: Set = ["nfs", "nfs4", "fuse.glusterfs"]

    /// Whether no other host can have this file system; a file system that is not local may be shared.
    package var isLocal: Bool { Mount.localTypes.contains(type) }

    /// Whether the mount may be shared, and nobody knows what a second host does to a guest's image on it.
    ///
    /// On SMB, one read from another host makes the guest's writes fail.
    package var isUntried: Bool { !isLocal && !Mount.triedTypes.contains(type) }
}
