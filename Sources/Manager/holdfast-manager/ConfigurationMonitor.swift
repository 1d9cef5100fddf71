import Config
import LinuxPlatform
import ManagerCore
import ManagerRuntime
import MessageAuthentication
import PoolChange
import Synchronization

/// Follows the daemon's copy of the pool configuration.
///
/// Keys and hosts change in place. For other settings the manager restarts, which does not touch the guests.
final class ConfigurationMonitor: Sendable {
    private let started: DaemonSettings
    private let live: LiveValue<KeySet>
    /// The file as it was last read, and its content.
    private let known: Mutex<(file: FileStatus?, pool: PoolConfiguration?)>

    init(_ settings: DaemonSettings) throws(ConfigError) {
        live = LiveValue(try settings.keys())
        started = settings
        known = Mutex((nil, settings.pool))
    }

    /// The keys; each use of the statefile looks at the file first.
    var keys: RecordKeys { RecordKeys(live) { self.refresh() } }

    /// Whether settings have changed that the manager reads only at its start, and it may restart now.
    ///
    /// It waits for a portal that is down, and until every lost host is certified dead.
    func needsRestart(_ liveset: LivesetSnapshot?) -> Bool {
        let pool = known.withLock { $0.pool }
        guard pool?.host(named: started.host.name)?.identity ?? "" == started.hostIdentity else {
            return true
        }
        let addresses = [pool, started.pool].map { $0?.settings.networks.first?.addresses[started.host.name] }
        let hasNewURI = started.manager.migratesOverSSH && addresses[0] != addresses[1]
        return (hasNewURI || pool?.settings.other != started.pool?.settings.other)
            && liveset?.mayRestart != false
    }

    private func refresh() -> [String]? {
        guard started.pool != nil else { return nil }
        return known.withLock { known in
            let file = try? FileStatus.of(started.configurations.path)
            // The daemon removes the file when this host is no longer in the pool.
            if file == nil { known.pool?.hosts.removeAll { $0.name == started.host.name } }
            if file != known.file, let pool = try? started.configurations.current(),
                let keys = KeySet(pool.keys)
            {
                if pool.keys != known.pool?.keys { live.replace(with: keys) }
                known = (file, pool)
            }
            return known.pool?.names
        }
    }
}
