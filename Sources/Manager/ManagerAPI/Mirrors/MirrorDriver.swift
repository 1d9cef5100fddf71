/// DRBD on one host, or the simulator's model of it.
///
/// No call blocks.
package protocol MirrorDriver: AnyObject {
    /// What the kernel says now, by path; nil if it cannot be asked.
    func status() -> [String: (device: MirrorDevice, counters: MirrorCounters)]?

    /// Sets whether DRBD's fence handler succeeds; false if that has failed.
    func permit(_ mirror: DiskMirror, _ isPermitted: Bool) -> Bool

    /// Begins an action, once the last action on this mirror has its outcome.
    func begin(_ action: MirrorAction, on mirror: DiskMirror)

    /// Nil while the action is under way.
    func consumeOutcome(of path: String) -> MirrorAction.Outcome?
}

/// What a host does to its side of a mirror; each action may be repeated.
package enum MirrorAction: Hashable, Sendable {
    package enum Outcome: Hashable, Sendable {
        case done
        /// The action has made way for more urgent ones, and goes on when it is repeated.
        case unfinished
        case failed(String)
    }

    /// Gives DRBD this host's volume, or with `mayCreate` a blank one if that is missing.
    case attach(mayCreate: Bool)
    /// Waits for the peer, at the present addresses and with the present key.
    ///
    /// A primary without a link first tests that large packets reach the peer, and fails if they do not.
    case connect
    /// Ends the connection, so that DRBD does not connect again by itself.
    case disconnect
    /// Gives the link the secret from the present key, and keeps its connection.
    case renewSecret
    case promote(besidePeer: Bool)
    case demote
    /// Fails all waiting writes without touching the volume, and takes the device down once it is closed.
    case abandon
    /// Declares two blank volumes equal, and then breaks the link once.
    case skipFirstSync
    /// Makes a copy that may be old the current one.
    case force
    /// Makes this copy the target of a full resync.
    case discard
    /// Makes the volume larger, and zeroes the new part.
    case extend(bytes: Int)
    /// Takes the new size, and tells the domain with this UUID.
    case resize(uuid: String)
    case remove
    /// Makes a resync wait for others, or with false lets it go on.
    case pauseResync(Bool)
    case tune(MirrorTuning)
}

/// The options of an attached disk that change during its incarnation; safety depends on none of them.
package struct MirrorTuning: Hashable, Sendable {
    /// The highest rate of a resync, in MiB a second.
    package let resyncRate: Int
    /// A move of disks is copying to the mirror, and so writes to all of it.
    package let isFilling: Bool

    package init(resyncRate: Int, isFilling: Bool) {
        (self.resyncRate, self.isFilling) = (resyncRate, isFilling)
    }
}

/// DRBD's counts of requests on one side of a mirror, from /proc/drbd.
package struct MirrorCounters: Hashable, Sendable {
    /// The requests that the local disk has not completed, and those that the peer has not answered.
    package var atDisk = 0
    package var atPeer = 0
    /// It changes whenever the local disk completes a read or a write.
    package var diskWork = 0
    /// How much was sent to the peer, in KiB.
    package var sent = 0

    package init() {}
}

/// One side of a mirror as its kernel sees it; the default is a device that is not set up.
package struct MirrorDevice: Codable, Hashable, Sendable {
    /// DRBD's states of a copy.
    package enum Disk: String, Codable, Sendable {
        case diskless
        /// Blank, or in the middle of a resync.
        case inconsistent
        /// Whole, and known to be old.
        case outdated
        /// Whole, and of unknown age, as after a boot.
        case consistent
        /// The copy was current when it last heard from its peer.
        case upToDate
        /// Out of reach, or between two states.
        case unknown
    }

    package enum Link: String, Codable, Sendable {
        case off, connecting
        /// Connected as far as DRBD knows; it takes seconds to notice a cut.
        case connected
    }

    /// What still stems from a pool key that has been rotated.
    package enum FormerKey: String, Codable, Sendable {
        /// The link accepts the former secret.
        case secret
        /// The link has the new secret, but its peer has yet to prove that.
        case connection
    }

    package var link = Link.off
    package var disk = Disk.diskless
    package var peerDisk = Disk.unknown
    /// Only a primary can be opened.
    package var isPrimary = false
    package var isPeerPrimary = false
    /// All reads and writes wait, because the device has lost its peer.
    package var isFrozen = false
    /// The device's last attempt to connect has found that both copies were written apart.
    package var isSplit = false
    /// How much of a resync is done, from 0 to 100; nil without one.
    package var resyncPercent: Int?
    /// This side holds the resync up, or would hold one up.
    package var isResyncPaused = false
    /// The device's present size; nil if that is not known.
    package var bytes: Int?
    /// The logical sector size of the local disk, in bytes; nil without a disk.
    package var sectorBytes: Int?
    package var formerKey: FormerKey?

    package init() {}

    package var hasDisk: Bool { disk != .diskless && disk != .unknown }

    package var isResyncTarget: Bool { link == .connected && disk == .inconsistent && peerDisk == .upToDate }

    package var isInSync: Bool { link == .connected && disk == .upToDate && peerDisk == .upToDate }

    package var isBlankOnBothSides: Bool {
        link == .connected && disk == .inconsistent && peerDisk == .inconsistent
    }

    /// DRBD itself knows that only this copy is current.
    package var isAhead: Bool {
        disk == .upToDate && (peerDisk == .diskless || peerDisk == .inconsistent || peerDisk == .outdated)
    }
}
