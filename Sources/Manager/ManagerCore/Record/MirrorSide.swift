package import ManagerAPI

/// What one host reports of a `DiskMirror`; its claim outlives its manager and its boot ([MIRROR-1]).
package struct MirrorSide: Codable, Hashable, Sendable {
    /// A partial failure, which DRBD's own states do not show.
    enum PartialFailure: String, Codable, Sendable {
        case diskHung
        /// Writes have waited too long for the peer, and the link stays down for a while.
        case peerDropped
        /// A program other than the VM keeps the device from becoming a secondary.
        case heldOpen

        func message(host: String, peer: String) -> String {
            switch self {
            case .diskHung: "the disk of \(host) hangs"
            case .peerDropped:
                "writes have waited too long for \(peer), so \(host) has disconnected for a while; check the disk of"
                    + " \(peer), and the MTU of the link"
            case .heldOpen: "a program on \(host) holds the device open"
            }
        }
    }

    package var claim: MirrorClaim
    /// Tells this claim from earlier ones of the host.
    var token = ""
    /// The statefile generation for which the claim was written; on another statefile the claim may be old.
    var generation = ""
    /// Names the present state of this host's disk, and the last such name that it has admitted ([MIRROR-8]).
    var diskToken: String?
    var admitted: String?
    package var device = MirrorDevice()
    /// The stage of which the host has done its part.
    var finished: DiskMirror.Stage?
    /// The stage in which an action has ended with `failure`.
    var refused: DiskMirror.Stage?
    /// The id of the operator's choice that the host has followed.
    var choice: UInt32?
    /// Why an action that is still needed has failed.
    var failure: String?
    var partialFailure: PartialFailure?
    /// How long the resync still takes, as `RemainingTime` estimates it.
    var minutesLeft: Int?
    /// As in `MirrorReport.Copy`.
    var equalAt: Int64?
    var usedAt: Int64?

    /// Whether the host has neither attached its volume nor failed to.
    var isAttaching: Bool { !device.hasDisk && failure == nil }

    /// Takes a new state of the device; the former one held until `wallSeconds`.
    mutating func update(_ new: MirrorDevice, at wallSeconds: Int64?) {
        equalAt = new.isInSync ? nil : device.isInSync ? wallSeconds : equalAt
        usedAt = new.isPrimary ? nil : device.isPrimary ? wallSeconds : usedAt
        if new.disk != device.disk { diskToken = nil }
        device = new
    }
}

extension MirrorRule {
    /// The facts that the reports of `host` and its peer give, with the operator's choice ([MIRROR-7]).
    init(_ mirror: DiskMirror, on host: String, own: MirrorSide, peer: MirrorSide?, use: Use = .nothing) {
        let chosen: MirrorClaim? = mirror.choice.map { $0.host == host ? .shared : .sole }
        self.init(own.device, use: use, claim: own.claim, peerClaim: chosen ?? peer?.claim ?? .unknown)
        isAdmitted = own.diskToken != nil && peer?.admitted == own.diskToken
        peerHasData = peer?.device.disk == .upToDate
        peerLacksVolume = peer?.device.disk == .diskless && peer?.failure != nil
    }
}

extension PoolRecord {
    /// The mirrors that the VM's recorded definition has.
    func mirrors(of vm: VMEntry) -> [DiskMirror] {
        mirrors?.filter { vm.needs?.disks?[$0.path] != nil } ?? []
    }

    func mirror(_ path: String) -> DiskMirror? { mirrors?.first { $0.path == path } }

    /// The VM that has the mirror, or is moving a disk to it.
    func user(of mirror: DiskMirror) -> VMEntry? {
        vms.first { $0.needs?.disks?[mirror.path] != nil || $0.isFilling(mirror) }
    }

    /// Adds or replaces the mirror at `path`, or removes it with nil.
    mutating func setMirror(_ path: String, _ mirror: DiskMirror?) {
        let all = (mirrors ?? []).filter { $0.path != path } + [mirror].compactMap(\.self)
        mirrors = all.isEmpty ? nil : all.sorted { ($0.vm, $0.device, $0.path) < ($1.vm, $1.device, $1.path) }
    }

    mutating func updateMirror(_ path: String, _ change: (inout DiskMirror) -> Void) {
        guard var mirror = mirror(path) else { return }
        change(&mirror)
        setMirror(path, mirror)
    }
}

extension VMEntry {
    func isFilling(_ mirror: DiskMirror) -> Bool {
        storage.move?.stage != .ended && storage.move?.copies.contains { $0.to == mirror.path } == true
    }
}
