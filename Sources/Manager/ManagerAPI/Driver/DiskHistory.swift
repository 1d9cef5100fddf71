/// What the pool knows about changes of a VM's disks, for the search before a start (decision 0102).
///
/// All times are seconds since 1970, because they are compared with the times of files.
package struct DiskHistory: Codable, Hashable, Sendable {
    /// When the VM's last run was known to use the recorded disks.
    ///
    /// Older files hold no newer data.
    package var runningSince: Int64?
    /// When the VM's last run may have changed disks without a manager's notice.
    package var unwatched: ClosedRange<Int64>?

    package init() {}
}

/// Which files one run of a VM wrote, so that no host mistakes another file of the same path for them.
package struct DiskHomes: Codable, Hashable, Sendable {
    /// What a block device is, whatever its path.
    package enum Device: Codable, Hashable, Sendable {
        /// A device that is known by its WWID or UUID.
        case named(id: String)
        /// The kernel shows neither a WWID nor a UUID.
        case anonymous
    }

    package struct File: Codable, Hashable, Sendable {
        package var inode: UInt64
        /// The file system's device and the file's birth time, or nil if the file system is shared.
        package var localDevice: String?
        /// Nil for a regular file.
        package var device: Device?
        /// The storage counter in the file's directory, which tells the storage from a copy of it.
        package var counter: String?
        /// The VM's host cannot raise that counter, so a recent copy would have it too.
        package var isCounterStale: Bool?
        /// Digests of the disks below a stacked device; empty if one of them has no identity.
        package var below: [String]?

        /// Whether nothing tells this device from a replica of it.
        package var isUnidentifiedDevice: Bool { device == .anonymous || below == [] }

        /// The file without what can change while a VM runs on it.
        package var identity: File {
            var file = self
            file.update(from: File(device: .anonymous))
            return file
        }

        /// Adopts what can change while a VM runs on the file.
        package mutating func update(from newer: File) {
            (counter, isCounterStale, below) = (newer.counter, newer.isCounterStale, newer.below)
        }

        /// Whether `found` lies on none of this device's disks; a volume that grows or moves keeps some.
        package func isCopied(to found: File) -> Bool {
            guard let below, !below.isEmpty, let others = found.below else { return false }
            return Set(below).isDisjoint(with: others)
        }

        /// The WWID or UUID of a block device, if it has one.
        package var deviceID: String? { if case .named(let id) = device { id } else { nil } }

        package init(device: Device) {
            inode = 0
            self.device = device
        }

        package init(inode: UInt64, localDevice: String?) {
            self.inode = inode
            self.localDevice = localDevice
        }

        /// Whether `found` can stand for this file.
        ///
        /// `isHome` says that the host of the run has found it.
        /// An operator may replace a file, so inodes count only where the file systems may differ. A host
        /// that exports its own file system has the same inodes as its clients.
        package func admits(_ found: File, isHome: Bool) -> Bool {
            // Compare devices even on the same host: a boot can give a path to another device.
            guard device == nil, found.device == nil else { return device == found.device }
            return switch (localDevice, found.localDevice) {
            case (nil, nil): true
            case (_?, _?): isHome || self == found
            case (_?, nil): isHome || inode == found.inode
            case (nil, _?): inode == found.inode
            }
        }
    }

    /// The row of the run's host.
    package var host: Int
    /// The number of the run's start order.
    package var order: UInt64
    /// By the disk's name in `GuestNeeds.disks`.
    package var files: [String: File] = [:]

    package init(host: Int, order: UInt64) {
        self.host = host
        self.order = order
    }
}

/// A guest that runs without a start order, or that has a disk open which its definition does not name.
package struct UnmanagedGuest: Codable, Hashable, Sendable {
    package var name: String
    package var uuid: String
    package var disks: [String: GuestNeeds.DiskUse]

    package init(name: String, uuid: String, disks: [String: GuestNeeds.DiskUse]) {
        self.name = name
        self.uuid = uuid
        self.disks = disks
    }
}

/// What a start must know about the disks of the whole pool.
///
/// A change of it needs no new inspection.
package struct PoolDisks: Sendable {
    /// The UUIDs of the VMs that have a start order.
    package var ordered: Set<String> = []
    /// The UUIDs of the VMs that count as running.
    package var running: Set<String> = []
    /// By UUID: the `DiskHistory.unwatched` of each VM.
    package var unwatched: [String: ClosedRange<Int64>] = [:]
    /// The disks of every host's unmanaged guests.
    package var foreign: Set<String> = []

    package init() {}
}
