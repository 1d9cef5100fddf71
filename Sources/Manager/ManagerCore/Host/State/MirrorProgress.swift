import ManagerAPI
import PoolModel

/// Tells from the counters of one side of a mirror whether its disk or its peer hangs ([MIRROR-11]).
///
/// DRBD reports neither: it waits 42 s for a peer, and for ever for its own disk. Any completed request
/// counts as progress, so a part that is only slow does not hang.
struct MirrorProgress {
    private var last: (counters: MirrorCounters, at: MonotonicInstant)?
    private var diskStalledSince: MonotonicInstant?
    private var peerStalledSince: MonotonicInstant?
    /// When the primary's writes began to wait, for whatever reason; nil while they do not.
    private(set) var stallOnset: ClosedRange<MonotonicInstant>?
    /// When this side last dropped its peer, and how long it then stays disconnected.
    private var drop: (at: MonotonicInstant, pause: TimeSpan)?
    private(set) var isDiskHung = false
    /// The primary should go on without its peer.
    private(set) var isPeerHung = false

    static let peerLimit = TimeSpan.seconds(6)
    /// It is longer than `peerLimit`, because the remedy is a reset of the host.
    static let diskLimit = TimeSpan.seconds(20)
    private static let pauses = TimeSpan.seconds(15)...TimeSpan.seconds(600)

    mutating func observe(_ counters: MirrorCounters, of device: MirrorDevice, now: MonotonicInstant) {
        let (former, formerAt) = last ?? (counters, now)
        last = (counters, now)
        // After a long gap between two looks, more requests at the peer do not prove that none has ended.
        let isGap = now - formerAt > .seconds(3) && counters != former
        let hasPeerAnswered =
            counters.atPeer < former.atPeer
            || counters.atPeer == former.atPeer && counters.sent != former.sent
        func stall(_ since: MonotonicInstant?, open: Int, hasProgress: Bool) -> MonotonicInstant? {
            open == 0 ? nil : hasProgress || isGap ? now : since ?? now
        }
        peerStalledSince = stall(peerStalledSince, open: counters.atPeer, hasProgress: hasPeerAnswered)
        diskStalledSince = stall(
            diskStalledSince,
            open: counters.atDisk,
            hasProgress: counters.diskWork != former.diskWork
        )
        let (diskStall, peerStall) = (now - (diskStalledSince ?? now), now - (peerStalledSince ?? now))
        // A request can also be open at the disk while it waits for the peer, or for a resync.
        let waitsOnlyForDisk =
            counters.atPeer == 0 && (device.isInSync || device.link != .connected && !device.isFrozen)
        isDiskHung = diskStall >= Self.diskLimit && (waitsOnlyForDisk || isDiskHung)
        // Keep a current peer while this disk hangs too, because it may recover first.
        isPeerHung =
            peerStall >= Self.peerLimit && device.isPrimary && device.link == .connected
            && device.disk == .upToDate && (!device.isInSync || diskStall < .seconds(2))
        let since = min(diskStalledSince ?? now, peerStalledSince ?? now)
        let waits = device.isPrimary && (device.isFrozen || now - since >= .seconds(2))
        stallOnset = waits ? stallOnset ?? (since - .seconds(1))...since : nil
    }

    /// Begins a pause, which doubles if the last connection has not lasted.
    mutating func droppedPeer(now: MonotonicInstant) {
        let longer = drop.flatMap { now - $0.at < $0.pause * 4 ? $0.pause * 2 : nil }
        drop = (now, min(longer ?? Self.pauses.lowerBound, Self.pauses.upperBound))
    }

    /// Whether the pause after a drop lasts; a primary that cannot go on alone needs its peer back sooner.
    func staysDisconnected(_ device: MirrorDevice, now: MonotonicInstant) -> Bool {
        guard let drop, device.link == .off else { return false }
        return now - drop.at < (device.isFrozen ? .seconds(10) : drop.pause)
    }
}
