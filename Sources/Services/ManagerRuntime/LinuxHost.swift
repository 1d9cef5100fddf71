package import AdminProtocol
import LinuxPlatform
package import Logging
package import ManagerCore
package import PoolModel

/// The manager's clocks and probes on Linux.
package struct LinuxHost: HostPort {
    private let clock = BootClock()
    private let storages: StorageProbe?
    private let statefiles: StatefileProbe?

    package init(storages: StorageProbe? = nil, statefiles: StatefileProbe? = nil) {
        (self.storages, self.statefiles) = (storages, statefiles)
    }

    package func now() -> MonotonicInstant { clock.now() }
    package var wallSeconds: Int64 { WallClock.secondsSince1970 }
    package func answer(to trial: StatefileTrial) -> StatefileTrialAnswer? { statefiles?.answer(to: trial) }

    package func missingStorages(of wanted: Set<String>) -> Set<String> {
        storages?.missing(of: wanted, now: now()) ?? []
    }
}

extension LoopLog {
    package init(_ logger: Logger) {
        self.init { level, text, fields in
            let metadata = fields.mapValues(Logger.MetadataValue.string)
            switch level {
            case .info: logger.info("\(text)", metadata: metadata)
            case .notice: logger.notice("\(text)", metadata: metadata)
            case .warning: logger.warning("\(text)", metadata: metadata)
            case .error: logger.error("\(text)", metadata: metadata)
            }
        }
    }
}
