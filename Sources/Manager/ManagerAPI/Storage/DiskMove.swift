/// Moves the disks of a VM to other storage.
package struct MoveDisksRequest: Request {
    package enum Target: Codable, Hashable, Sendable, CustomStringConvertible {
        case directory(path: String)
        /// A storage pool of libvirt that keeps files in a directory.
        case pool(name: String)
        /// A directory that only the VM's host needs to have.
        case localDirectory(path: String)
        case mirror(DiskMirror.Layout)

        /// Whether every host must reach the target.
        package var isShared: Bool {
            switch self {
            case .directory, .pool: true
            case .localDirectory, .mirror: false
            }
        }

        package var layout: DiskMirror.Layout? { if case .mirror(let layout) = self { layout } else { nil } }

        package var description: String {
            switch self {
            case .directory(let path), .localDirectory(let path): path
            case .mirror(let layout): "a mirror with \(layout.partner)"
            case .pool(let name): "the storage pool '\(name)'"
            }
        }
    }

    package var name: String
    /// Tells this move from all others, and stands in the names of its files.
    package var id: UInt32
    package var target: Target
    /// Such as `vda`; empty for all disks that the VM writes.
    package var devices: [String] = []
    /// The most that is copied of each disk, in MiB a second; nil for no limit.
    package var bandwidthMiB: Int?

    package init(name: String, id: UInt32, to target: Target) {
        (self.name, self.id, self.target) = (name, id, target)
    }
}

package struct CancelDiskMoveRequest: Request {
    package var name: String

    package init(name: String) { self.name = name }
}

/// An accepted `MoveDisksRequest`, as the pool record holds it and as a driver gets it ([OWN-6]).
package struct DiskMove: Codable, Hashable, Sendable {
    /// What the driver does.
    ///
    /// Each stage may be repeated, because a manager can restart at any time.
    package enum Stage: String, Codable, Sendable {
        /// Every host puts a test file into the target. All later stages are for the VM's host alone.
        case checking
        /// The host looks for the test files, checks disks and room, and names the copies.
        case planning
        /// The host makes the copies, and keeps them equal to the disks.
        case copying
        /// The host pauses the guest, and gives it the copies.
        case switching
        /// The host ends what is left of the move, and lets the guest go on.
        case finishing
        case ended
    }

    package struct Copy: Codable, Hashable, Sendable {
        /// Such as `vda`.
        package var device: String
        /// The names of the disk and of its copy, as in `GuestNeeds.disks`.
        package var from: String
        package var to: String
        /// When the disk of a stopped VM was last written, in nanoseconds since 1970.
        package var modified: Int64?
        /// The size that the guest sees; nil unless the copy is a mirror.
        package var bytes: Int?
        package var isMirror: Bool { bytes != nil }

        package init(device: String, from: String, to: String) {
            (self.device, self.from, self.to) = (device, from, to)
        }
    }

    package var request: MoveDisksRequest
    package var uuid: String
    /// The row of the VM's host.
    package var host: Int
    /// The number of the start order by which the VM runs; nil if it is off.
    package var order: UInt64?
    /// The names of the hosts that have put a test file into the target.
    package var witnesses: [String] = []
    /// The disks that are already on a mirror like the target.
    package var settledDisks: [String] = []
    package var stage: Stage
    package var copies: [Copy] = []
    /// No copy is deleted, because the VM may have used one as its disk.
    package var keepsCopies = false
    /// The move has paused the guest, or is about to.
    package var resumesGuest = false
    /// Why the move has ended early.
    package var failure: DiskMoveFailure?

    package init(_ request: MoveDisksRequest, uuid: String, host: Int, order: UInt64?) {
        (self.request, self.uuid, self.host, self.order) = (request, uuid, host, order)
        stage = request.target.isShared ? .checking : .planning
    }

    /// The VM may still get other disks, so it neither starts nor migrates.
    package var isOpen: Bool { stage != .finishing && stage != .ended }
}

/// How far one host has come with a stage of a `DiskMove`.
package struct DiskMoveStep: Codable, Hashable, Sendable {
    package var id: UInt32
    package var stage: DiskMove.Stage
    package var isOver = false
    /// How much is copied, from 0 to 100.
    package var percent = 0
    /// How long the copy still takes, as `RemainingTime` estimates it.
    package var minutesLeft: Int?
    /// After planning, the copies to make.
    ///
    /// After switching, the copies that the VM now uses, even if the switch failed.
    package var copies: [DiskMove.Copy] = []
    /// After copying: the guest runs, and is not paused.
    package var isGuestRunning = false
    package var failure: String?

    package init(of move: DiskMove) { (id, stage) = (move.request.id, move.stage) }
}
