import ManagerAPI

/// A mirror with the last reports of its two hosts.
struct MirrorStatus {
    let mirror: DiskMirror
    /// By the host's name.
    private(set) var sides: [String: MirrorSide] = [:]

    /// `hosts` are the pool's names by row.
    init(_ mirror: DiskMirror, reports: [Int: ManagerReport], hosts: [String]) {
        self.mirror = mirror
        for host in mirror.hosts {
            sides[host] = hosts.firstIndex(of: host).flatMap {
                reports[$0]?.hypervisor?.mirrors?[mirror.path]
            }
        }
    }

    /// Why the VM may not start on `host`; nil if it may.
    func obstacle(on host: String) -> HostObstacle? {
        guard let fault = fault(on: host) else { return nil }
        let error = fault == .unusable ? sides[host]?.failure : nil
        return .mirror(disk: mirror.device, peer: mirror.peer(of: host), fault: fault, error: error)
    }

    /// Why a start on `host` would have to wait.
    ///
    /// It forbids no order: the start is what thaws the device, so that the other program can end.
    func warning(on host: String) -> HostObstacle? {
        guard let side = sides[host], side.partialFailure == .heldOpen else { return nil }
        return .mirror(
            disk: mirror.device,
            peer: mirror.peer(of: host),
            fault: .heldOpen,
            error: side.failure
        )
    }

    private func fault(on host: String) -> HostObstacle.MirrorFault? {
        let peer = mirror.peer(of: host)
        guard mirror.hosts.contains(host) else { return .noCopy }
        guard let own = sides[host] else { return .notReported }
        guard mirror.choice?.host != peer else { return .notChosen }
        guard own.partialFailure != .diskHung else { return .hung }
        let rule = MirrorRule(mirror, on: host, own: own, peer: sides[peer])
        guard !rule.mayStart else { return nil }
        switch own.device.disk {
        case .diskless, .unknown: return .unusable
        case .inconsistent: return .incomplete
        case .outdated, .consistent, .upToDate:
            return rule.peerClaim == .sole || own.device.disk == .outdated ? .older : .undecided
        }
    }

    /// The host without which the disk has no current copy; nil if there is none.
    var soleHost: String? {
        mirror.hosts.first { obstacle(on: $0) == nil && obstacle(on: mirror.peer(of: $0)) != nil }
    }

    var state: MirrorReport.State {
        guard mirror.stage != .creating else { return .creating }
        guard mirror.stage != .removing else { return .removing }
        let devices = sides.values.map(\.device)
        guard !devices.contains(where: \.isSplit) else { return .split }
        guard devices.count(where: { $0.link == .connected && $0.disk != .diskless }) == 2,
            devices.contains(where: { $0.disk == .upToDate }),
            !sides.values.contains(where: { $0.partialFailure == .diskHung })
        else { return .degraded }
        return sides.values.allSatisfy { $0.device.isInSync && $0.claim == .shared } ? .current : .resyncing
    }

    var resyncPercent: Int {
        let devices = sides.values.map(\.device)
        return devices.contains(where: \.isInSync) ? 100 : devices.compactMap(\.resyncPercent).max() ?? 0
    }

    var minutesLeft: Int? { sides.values.compactMap(\.minutesLeft).max() }

    /// The mirror's state as a sentence.
    var words: String {
        let failures = mirror.hosts.compactMap { host in sides[host]?.failure.map { "on \(host), \($0)" } }
        let cut = "\(mirror.origin) and \(mirror.layout.partner) are not connected on TCP port \(mirror.port)"
        switch state {
        case .current:
            return mirror.stage == .ready
                ? "both copies are current" : failures.first ?? "it grows when its VM runs"
        case .resyncing:
            return sides.values.contains(where: \.device.isResyncPaused)
                ? "it waits for the resync of another mirror"
                : "\(resyncPercent) % done" + RemainingTime.suffix(minutes: minutesLeft)
        case .removing: return failures.first ?? "its hosts delete their copies"
        case .creating:
            let hasVolumes = sides.values.count { $0.device.link == .connecting } == 2
            return failures.first ?? (hasVolumes ? cut + " yet" : "making the mirror")
        case .split:
            let times = mirror.hosts.map {
                sides[$0]?.device.isPrimary == true ? .max : sides[$0]?.usedAt ?? .min
            }
            return times[0] == times[1]
                ? "the pool does not know which copy was in use last"
                : "the copy on \(mirror.hosts[times[0] > times[1] ? 0 : 1]) was in use last"
        case .degraded:
            let obstacles = mirror.hosts.compactMap { host in obstacle(on: host).map { "\(host) \($0)" } }
            let hasDisks = sides.values.allSatisfy {
                $0.device.disk != .diskless && $0.partialFailure != .diskHung
            }
            let drop = mirror.hosts.first { sides[$0]?.partialFailure == .peerDropped }.map {
                MirrorSide.PartialFailure.peerDropped.message(host: $0, peer: mirror.peer(of: $0))
            }
            return (obstacles + (hasDisks ? [drop ?? failures.first ?? cut] : [])).joined(separator: "; ")
        }
    }
}
