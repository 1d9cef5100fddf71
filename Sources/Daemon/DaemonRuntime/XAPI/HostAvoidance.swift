import LinuxPlatform
import LivesetEngine
import PoolModel

/// Keeps XAPI from choosing a host without storage for a VM: after that failure, XAPI waits two minutes.
///
/// The holder of the master lock runs `holdfast xapi avoid` until that has succeeded. No call blocks.
struct HostAvoidance: ~Copyable {
    /// The arguments of the run that is under way, or has succeeded last.
    private var asked: [String]?
    private var run: ChildProcess?
    private var dueAt = MonotonicInstant.distantPast

    private static let retryInterval = TimeSpan.seconds(5)

    /// `uuids` are those of the hosts, by row.
    mutating func step(_ status: EngineStatus, uuids: [String]) {
        let now = status.takenAt
        if run != nil {
            guard let ending = run?.ending(deadline: now) else { return }
            run = nil
            if ending != .exited(status: 0) { (asked, dueAt) = (nil, now + Self.retryInterval) }
        }
        guard status.view.master == status.own else { return asked = nil }
        let members = status.view.members
        // A new coordinator waits for a disabled host, so only one that is going to be fenced is disabled.
        let lost = members.filter { status.storageLossLimit != .forever && lacksStorage($0, status) }
        let words = lost.map { "--disable=\(uuids[$0.row])" } + members.map { "--member=\(uuids[$0.row])" }
        guard words != asked, now >= dueAt else { return }
        run = try? ChildProcess.start(OwnProgram.sibling("holdfast"), ["xapi", "avoid"] + words)
        asked = run == nil ? nil : words
    }

    /// Whether `host` lives without the storage that another host has.
    private func lacksStorage(_ host: HostIndex, _ status: EngineStatus) -> Bool {
        guard host != status.own else { return !status.isStorageLive && status.leaseGround == .vouched }
        let peer = status.peers[host]
        guard status.isStorageLive, !peer.isStorageLive, let heard = peer.lastHeartbeat else { return false }
        // A dead host's slot and heartbeats end together.
        return heard - (peer.lastSlotChange ?? .distantPast) > status.timing.storageTimeout
    }
}
