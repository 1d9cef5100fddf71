package import ManagerAPI

/// A model of one resource of DRBD 8.4 with protocol C and `fencing resource-and-stonith`.
///
/// The complete search and the simulator share it. test_mirrors.py plays the same events on real kernels.
package struct DRBDPair: Hashable, Sendable {
    package struct Side: Hashable, Sendable {
        package var device = MirrorDevice()
        /// The fence handler succeeds.
        package var isPermitted = false
        /// Whether this side's volume really has every acknowledged write.
        package var hasAllWrites = true
        /// What the disk becomes when it is attached; nil without a volume.
        var stored: MirrorDevice.Disk?
        /// DRBD has begun a generation of data that the peer lacks.
        var isNewer = false
        var hasCrashedAsPrimary = false
    }

    package var sides = [Side(), Side()]
    /// The connection works; each side notices its end in its own time.
    package private(set) var isLinked = false

    package init() {}

    package subscript(side: Int) -> MirrorDevice {
        get { sides[side].device }
        set { sides[side].device = newValue }
    }

    package var isSplit: Bool { sides.allSatisfy(\.isNewer) }

    /// The state of one side as a number, which is much quicker to hash.
    package func key(_ own: Int) -> UInt64 {
        let (side, device) = (sides[own], self[own])
        func number(_ disk: MirrorDevice.Disk?) -> UInt64 {
            switch disk {
            case .diskless: 0
            case .inconsistent: 1
            case .outdated: 2
            case .consistent: 3
            case .upToDate: 4
            case .unknown, nil: 5
            }
        }
        let flags = [
            isLinked, device.link == .off, device.link == .connected, device.isPrimary, device.isPeerPrimary,
            device.isFrozen, side.isPermitted, side.hasAllWrites, side.isNewer, side.hasCrashedAsPrimary,
        ]
        let disks = [device.disk, device.peerDisk, side.stored].reduce(0) { $0 * 6 + number($1) }
        return flags.reduce(disks) { $0 * 2 + ($1 ? 1 : 0) }
    }

    // MARK: Faults

    package mutating func cut() { isLinked = false }

    package mutating func losePower(_ own: Int) {
        if self[own].isPrimary, self[own].disk == .upToDate { sides[own].hasCrashedAsPrimary = true }
        cut()
        dropDisk(own)
        (self[own], sides[own].isPermitted) = (MirrorDevice(), false)
    }

    /// Detaches the disk of one side; DRBD calls no fence handler for this.
    package mutating func dropDisk(_ own: Int) {
        guard self[own].disk != .diskless else { return }
        let knowsPeerIsOld = self[own].isAhead && self[own].peerDisk != .diskless
        sides[own].stored = self[own].disk == .upToDate && !knowsPeerIsOld ? .consistent : self[own].disk
        self[own].disk = .diskless
        // The manager takes the link down before a peer connects.
        if self[own].link == .connecting { self[own].link = .off }
        if self[own].link == .off { self[own].peerDisk = .unknown }
        exchangeStates()
    }

    package mutating func loseVolume(_ own: Int) {
        dropDisk(own)
        sides[own] = Side(device: self[own], isPermitted: sides[own].isPermitted, hasAllWrites: false)
    }

    /// `drbdsetup disconnect` on the secondary of a primary; DRBD calls no fence handler for this.
    package mutating func leave(_ own: Int) {
        guard isLinked, self[own].isInSync, self[own].isPeerPrimary, !self[own].isPrimary else { return }
        (self[own].disk, sides[1 - own].isNewer) = (.outdated, true)
        exchangeStates()
        cut()
        for side in 0..<2 { noticeCut(side) }
    }

    // MARK: What DRBD does by itself

    package mutating func noticeCut(_ own: Int) {
        guard !isLinked, self[own].link == .connected else { return }
        (self[own].link, self[own].isPeerPrimary) = (self[own].disk == .diskless ? .off : .connecting, false)
        if self[own].peerDisk == .upToDate || self[own].peerDisk == .diskless {
            self[own].peerDisk = .unknown
        }
        self[own].isFrozen =
            self[own].isPrimary && self[own].peerDisk == .unknown && self[own].disk == .upToDate
    }

    /// The handler of a frozen primary looks for its permit.
    package mutating func runHandler(_ own: Int) {
        if self[own].isFrozen, self[own].disk == .upToDate, sides[own].isPermitted { goAlone(own) }
    }

    package mutating func goAlone(_ own: Int) {
        (self[own].peerDisk, self[own].isFrozen, sides[own].isNewer) = (.outdated, false, true)
    }

    package mutating func shakeHands() {
        guard sides.allSatisfy({ $0.device.link == .connecting }) else { return }
        if let frozen = (0..<2).first(where: completesWritesAlone) {
            (sides[frozen].isNewer, sides[1 - frozen].hasAllWrites) = (true, false)
            (self[1 - frozen].link, self[1 - frozen].isPeerPrimary) = (.connected, true)
            (self[1 - frozen].disk, self[1 - frozen].peerDisk) = (.upToDate, .upToDate)
            return
        }
        isLinked = compareDisks()
        for side in 0..<2 {
            (self[side].link, self[side].isFrozen) =
                isLinked ? (.connected, false) : (.off, self[side].isFrozen)
        }
        exchangeStates()
    }

    /// Whether a frozen primary meets an equal disk that was attached anew.
    ///
    /// It then completes its waiting writes and drops the connection, after its peer has become up to date.
    private func completesWritesAlone(_ own: Int) -> Bool {
        self[own].isFrozen && self[own].disk == .upToDate && self[1 - own].disk == .consistent
            && !sides.contains { $0.isNewer || $0.hasCrashedAsPrimary }
    }

    /// Begins a resync if one is needed; false if DRBD refuses the connection.
    private mutating func compareDisks() -> Bool {
        let whole = (0..<2).filter { self[$0].disk != .diskless && self[$0].disk != .inconsistent }
        var source = whole.count == 1 ? whole.first : whole.first { sides[$0].isNewer }
        if source == nil, let crashed = whole.first(where: { sides[$0].hasCrashedAsPrimary }) {
            source = whole.first { self[$0].isPrimary } ?? crashed
        }
        if let source, self[1 - source].isPrimary, !isLinked { return false }
        for side in whole { self[side].disk = source ?? side == side ? .upToDate : .inconsistent }
        return true
    }

    package mutating func endResync(_ own: Int) {
        guard isLinked, self[own].isResyncTarget, !sides.contains(where: \.device.isResyncPaused) else {
            return
        }
        (self[own].disk, sides[own].hasAllWrites) = (.upToDate, sides[1 - own].hasAllWrites)
        for side in 0..<2 { (sides[side].isNewer, sides[side].hasCrashedAsPrimary) = (false, false) }
        exchangeStates()
    }

    private mutating func exchangeStates() {
        for side in 0..<2 where isLinked {
            (self[side].peerDisk, self[side].isPeerPrimary) = (self[1 - side].disk, self[1 - side].isPrimary)
            if self[side].isPrimary, self[side].disk == .upToDate, self[side].peerDisk == .diskless {
                sides[side].isNewer = true
            }
        }
    }

    // MARK: The guest

    /// The side whose volume answers the reads of `own`; nil if they wait or fail.
    package func source(for own: Int) -> Int? {
        guard self[own].isPrimary, !self[own].isFrozen else { return nil }
        return self[own].disk == .upToDate ? own : isLinked && self[own].peerDisk == .upToDate ? 1 - own : nil
    }

    /// Returns whether the write is acknowledged.
    @discardableResult
    package mutating func write(_ own: Int) -> Bool {
        guard let source = source(for: own), isLinked || self[own].link != .connected else { return false }
        if !isLinked || self[1 - source].disk == .diskless {
            (sides[source].isNewer, sides[1 - source].hasAllWrites) = (true, false)
        }
        return true
    }

    // MARK: The manager

    /// Returns whether the action has worked; `isOpen` says that an emulator has the device.
    @discardableResult
    package mutating func perform(_ action: MirrorAction, on own: Int, isOpen: Bool = false) -> Bool {
        defer { exchangeStates() }
        switch action {
        case .attach(let mayCreate):
            guard self[own].disk == .diskless,
                self[own].link == .connected || self[own].link == .off && !self[own].isPrimary,
                let disk = sides[own].stored ?? (mayCreate ? .inconsistent : nil)
            else { return false }
            (self[own].disk, self[own].peerDisk, sides[own].stored) = (
                disk, disk == .upToDate ? .outdated : .unknown, nil
            )
            // Over a link that is cut, the attach ends when DRBD notices that.
            noticeCut(own)
            return !isLinked || compareDisks()
        case .connect: if self[own].link == .off { self[own].link = .connecting }
        case .disconnect:
            cut()
            noticeCut(own)
            self[own].link = .off
        case .promote(let besidePeer):
            if self[own].link != .connected, self[own].disk == .upToDate,
                sides[own].isPermitted || self[own].isAhead
            {
                goAlone(own)
            } else if !isLinked || self[own].isPeerPrimary && !besidePeer {
                return false
            }
            self[own].isPrimary = true
        case .demote:
            guard !isOpen else { return false }
            (self[own].isPrimary, self[own].isFrozen) = (false, false)
        case .abandon, .remove:
            cut()
            dropDisk(own)
            self[own] = MirrorDevice()
            self[own].isPrimary = isOpen
            return !isOpen
        case .skipFirstSync:
            guard isLinked else { return false }
            for side in 0..<2 { self[side].disk = .upToDate }
        case .pauseResync(let isPaused): self[own].isResyncPaused = isPaused
        case .tune: break
        case .force, .discard, .extend, .resize, .renewSecret:
            preconditionFailure("only the real kernels' cases ask for this")
        }
        return true
    }
}
