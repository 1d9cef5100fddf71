package import PoolModel

/// What a host says of its copy in its record area.
package enum MirrorClaim: String, Codable, Sendable {
    /// The host acknowledges no write without its peer.
    case shared
    /// The host may have the only current copy.
    case sole
    /// The area is lost, or the host has lost what it said there.
    case unknown
}

/// Decides for one side of a mirror, so that each acknowledged write is on every copy that the pool may use.
///
/// The properties are its inputs, and it keeps nothing between two questions. `MirrorController` fills one in
/// from DRBD's state and both hosts' claims, on the manager's main thread, and has the `MirrorDriver` carry
/// the actions out.
///
/// A side writes alone only after its claim is on the statefile, and a later reading shows none of the peer's
/// that forbids it. protocol.md states the clauses, and exhaustive.md describes the search that runs this
/// same code against `DRBDModel`.
package struct MirrorRule: Sendable {
    /// What this host needs the disk for.
    package enum Use: Sendable {
        case nothing
        /// A guest is about to boot.
        case start
        case run
        /// A migration is about to arrive.
        case arrival
        /// The emulator of a migration has the disk open, and is paused.
        case incoming
    }

    package var device: MirrorDevice
    package var use: Use
    package var claim: MirrorClaim
    /// The peer's claim, by the newest reading.
    package var peerClaim: MirrorClaim
    /// `claim` is on the statefile, and the reading of `peerClaim` began afterwards.
    package var isRecorded = false
    /// The fence handler could succeed when `device` was read.
    package var wasPermitted = false
    /// The device has been a secondary since `use` began.
    package var isFresh = false
    /// The peer reports that its disk is up to date, or that it has failed to get a volume.
    package var peerHasData = false
    package var peerLacksVolume = false
    /// False while the pool may be about to remove this host, whose copy would then be of no use.
    package var mayClaim = true
    /// The peer is about to restart the VM; a connection would make its copy the target of a resync.
    package var isPeerStarting = false
    /// The peer has found `admitsPeer` true since this host's disk last changed its state.
    package var isAdmitted = false
    package var mutation = Mutation()

    package init(_ device: MirrorDevice, use: Use, claim: MirrorClaim, peerClaim: MirrorClaim) {
        (self.device, self.use, self.claim, self.peerClaim) = (device, use, claim, peerClaim)
    }

    private var isConnected: Bool { device.link == .connected }
    private var isPeerCurrent: Bool { isConnected && device.peerDisk == .upToDate }
    private var isWriter: Bool { use == .start || use == .run }

    /// [MIRROR-2]: whether this copy is up to date.
    ///
    /// `consistent` is not enough: a detached copy may have missed writes, unnoticed by any fence handler.
    private var hasData: Bool {
        device.disk == .upToDate || device.disk == .consistent && mutation.mirrorTrustsConsistent
    }

    /// Whether the pool may start the VM from this copy, if the host does what the rule says.
    package var mayStart: Bool {
        switch peerClaim {
        case .shared: hasData
        case .sole: hasData && mutation.mirrorIgnoresPeer
        case .unknown:
            hasData && (device.isInSync || mutation.mirrorTrustsLostArea)
        }
    }

    /// What the host says next.
    package var nextClaim: MirrorClaim {
        // Of two hosts that have claimed at once, one that has written nothing alone gives way.
        let givesWay =
            peerClaim == .sole && !device.isAhead && (device.disk == .upToDate || device.disk == .consistent)
        // A copy of unknown age has nothing that an up-to-date peer lacks, and that peer may be frozen.
        let isBehind = claim == .unknown && device.disk == .consistent && peerHasData
        guard !isPeerCurrent, !givesWay, !isBehind else {
            // [MIRROR-3]: keep the claim while permitted; DRBD may have written alone since it was read.
            let isOver = !wasPermitted || mutation.mirrorSharedWithPermit
            return isOver && device.disk != .diskless ? .shared : claim
        }
        let isNeeded = device.isAhead || !isConnected && mayClaim && (isWriter || peerLacksVolume)
        return isNeeded && mayStart ? .sole : claim
    }

    /// [MIRROR-1]: whether DRBD may acknowledge writes without its peer.
    package var isPermitted: Bool {
        claim == .sole && (isRecorded || mutation.mirrorClaimUnrecorded) && mayStart && !isPeerCurrent
    }

    /// [MIRROR-8]: whether the peer may bring a disk that it has attached anew.
    ///
    /// A is a primary and has lost B. When it meets B's new disk before it has gone on alone, DRBD completes
    /// A's waiting writes without B, and calls B up to date.
    package var admitsPeer: Bool {
        !device.isPrimary || device.disk == .diskless || device.isAhead && !device.isFrozen
            || mutation.mirrorAdmitsAtOnce
    }

    /// [MIRROR-4]: nothing that has the device open can ever write again.
    package var isLost: Bool {
        device.isPrimary && !isPeerCurrent && device.disk != .unknown
            && (device.disk != .upToDate || !isConnected && peerClaim == .sole && claim != .sole)
    }

    /// [MIRROR-5]: whether the device has yet to be a secondary before this start or arrival.
    ///
    /// An old primary may not have noticed that its peer has gone on alone.
    private var isStale: Bool {
        (use == .start || use == .arrival) && !isFresh && !mutation.mirrorKeepsOldPrimary
    }

    /// Whether an emulator may open the device, or a migrated guest whose source has ended may resume.
    package var isReady: Bool {
        guard device.isPrimary else { return false }
        guard use != .incoming else {
            return mayStart && peerClaim == .shared || mutation.mirrorResumesOldCopy
        }
        return !isStale && !device.isFrozen && mayPromote
    }

    private var mayPromote: Bool { device.isInSync && mayStart || isPermitted && (isWriter || isConnected) }

    /// What to do, the most urgent first.
    package var actions: [MirrorAction] {
        guard !isLost else { return [.abandon] }
        var actions: [MirrorAction] = []
        if device.isPrimary {
            if use == .nothing || isStale { actions.append(.demote) }
        } else if mayPromote, use == .arrival || isWriter && !device.isPeerPrimary {
            actions.append(.promote(besidePeer: use == .arrival))
        }
        // [MIRROR-6]: do not let a blank or missing disk meet a copy that may be old. DRBD would call that
        // copy up to date.
        if device.disk == .diskless {
            let mayCreate = peerClaim == .sole && peerHasData && claim != .sole || mutation.mirrorBlankAtOnce
            if device.link != .off, !isPeerCurrent {
                actions.append(.abandon)
            } else if device.link == .off || isAdmitted || mutation.mirrorAttachUnadmitted {
                actions.append(.attach(mayCreate: mayCreate))
            }
        }
        if !isConnected, !isPeerStarting, device.disk != .diskless || mutation.mirrorLinkWithoutDisk,
            device.disk != .consistent && device.disk != .unknown || isAdmitted
                || mutation.mirrorLinkUnadmitted
        {
            actions.append(.connect)
        }
        return actions
    }
}
