import LinuxPlatform
import ManagerCore
import PoolModel
import Statefile

/// Takes over this host's record area.
///
/// It takes the host's lock, opens the statefile, and waits until no earlier write can land ([VIEW-3]). The
/// resulting medium keeps the lock.
struct RecordOpening: ~Copyable {
    enum Outcome {
        case opened(RecordMedium, [AreaContent])
        case waiting(String)
    }

    private let source: StatefileSource
    private let hostName: String
    private let keys: RecordKeys
    private let lockPath: String
    private var staleWrites: StaleWriteGuard?
    private var medium: RecordMedium?

    init(source: StatefileSource, hostName: String, keys: RecordKeys, lockPath: String) {
        self.source = source
        self.hostName = hostName
        self.keys = keys
        self.lockPath = lockPath
    }

    /// Continues from where the last attempt ended.
    mutating func attempt() -> Outcome {
        do throws(RecordError) {
            let now = BootClock().now()
            if staleWrites == nil {
                let device = try RecordSession.device(source)
                let bound = source.formerWritesBound(device.facts)
                staleWrites = StaleWriteGuard(lockPath: lockPath, bound: bound)
            }
            guard staleWrites?.isAlone(now: now) == true else { return obstacle }
            let medium = try opened()
            // Reading also services the paths that are not taken over yet.
            let areas = try medium.readAreas()
            guard staleWrites?.isOver(now: now, openPath: medium.session.pathOfFormerWrites) == true else {
                return obstacle
            }
            medium.session.staleWrites = staleWrites.take()
            return .opened(medium, areas)
        } catch {
            return .waiting(error.description)
        }
    }

    private mutating func opened() throws(RecordError) -> RecordMedium {
        if let medium { return medium }
        let made = try RecordMedium(source: source, hostName: hostName, keys: keys)
        medium = made
        return made
    }

    private var obstacle: Outcome {
        switch staleWrites {
        case .some(let incarnations):
            .waiting(incarnations.obstacle.map { "the pool record is not written yet: \($0)" } ?? "not ready")
        case nil: .waiting("not ready")
        }
    }
}
