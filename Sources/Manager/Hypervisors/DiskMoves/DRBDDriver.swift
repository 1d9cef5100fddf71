import LinuxPlatform
package import ManagerAPI
package import StorageAccess
import Synchronization

/// Carries out the actions on this host's mirrors, on threads of its own.
package final class DRBDDriver: MirrorDriver, Sendable {
    private let handler: String
    private let libvirtURI: String
    private let ends: @Sendable (DiskMirror) throws -> DRBDResource.Ends
    private let key: @Sendable () -> String
    private let changed: @Sendable () -> Void
    /// Made at the first action, because a host without mirrors needs no threads.
    private let queue = Mutex<CallQueue?>(nil)
    private let outcomes = Mutex<[String: MirrorAction.Outcome]>([:])

    /// `handler` is the path of integrations/drbd/drbd-handler; `changed` is called after each action.
    ///
    /// `key` tells the present pool key from others, and does not block.
    package init(
        handler: String,
        libvirtURI: String,
        ends: @escaping @Sendable (DiskMirror) throws -> DRBDResource.Ends,
        key: @escaping @Sendable () -> String,
        changed: @escaping @Sendable () -> Void
    ) {
        (self.handler, self.libvirtURI, self.ends, self.changed) = (handler, libvirtURI, ends, changed)
        self.key = key
    }

    package func status() -> [String: (device: MirrorDevice, counters: MirrorCounters)]? {
        guard var all = DRBD.status() else { return nil }
        for case (let path, (var device, _)) in all {
            (device.isSplit, device.bytes) = (DRBDResource.isSplit(path, device), DRBD.bytes(of: path))
            if device.hasDisk { device.sectorBytes = DRBD.sectorBytes(of: path) }
            device.formerKey = DRBDResource.formerKey(of: path, present: key())
            all[path]?.device = device
        }
        return all
    }

    package func permit(_ mirror: DiskMirror, _ isPermitted: Bool) -> Bool {
        (try? DRBDResource(mirror).permit(isPermitted)) != nil
    }

    package func consumeOutcome(of path: String) -> MirrorAction.Outcome? {
        outcomes.withLock { $0.removeValue(forKey: path) }
    }

    package func begin(_ action: MirrorAction, on mirror: DiskMirror) {
        queue.withLock { queue in
            queue = queue ?? (try? CallQueue(threadCount: 8))
            guard let queue else { return end(mirror, .failed("the manager gets no threads")) }
            queue.add { [self] in
                do {
                    try perform(action, on: mirror)
                    end(mirror, .done)
                } catch is DRBDResource.Unfinished {
                    end(mirror, .unfinished)
                } catch { end(mirror, .failed(String("\(error)".prefix(300)))) }
            }
        }
    }

    private func end(_ mirror: DiskMirror, _ outcome: MirrorAction.Outcome) {
        outcomes.withLock { $0[mirror.path] = outcome }
        changed()
    }

    private func perform(_ action: MirrorAction, on mirror: DiskMirror) throws {
        let resource = DRBDResource(mirror)
        if action != .remove { try DRBDResource.install(handler) }
        switch action {
        case .attach(let mayCreate): try resource.attach(mayCreate: mayCreate)
        // Ask for the key first, so that a rotation in between is noticed.
        case .connect: try resource.connect(key: key(), ends(mirror))
        case .disconnect: try resource.disconnect()
        case .renewSecret: try resource.renewSecret(key: key(), ends(mirror))
        case .promote(let besidePeer): try resource.promote(besidePeer: besidePeer)
        case .demote: try resource.demote()
        case .abandon: try resource.abandon()
        case .skipFirstSync: try resource.skipFirstSync()
        case .force: try resource.force()
        case .discard: try resource.attach(mayCreate: true, discards: true)
        case .extend(let bytes): try resource.extend(to: bytes)
        case .resize(let uuid):
            try resource.resize()
            try LibvirtConnection(uri: libvirtURI).resize(mirror.path, in: uuid, bytes: mirror.bytes)
        case .remove: try resource.remove()
        case .pauseResync(let isPaused): try resource.pauseResync(isPaused)
        case .tune(let tuning): try resource.tune(tuning)
        }
    }
}
