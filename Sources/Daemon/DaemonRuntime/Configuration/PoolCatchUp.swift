import Config
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile

/// Compares this host's copy of the pool configuration with the statefile, before an engine runs ([CONF-2]).
enum PoolCatchUp {
    static let removal = ChangeRefusal(ConfigurationDirectory.removal)

    /// A newer configuration that a host of this host's configuration has signed; nil if there is none.
    ///
    /// A host that has lost its copy trusts only what it has signed itself ([CONF-7]).
    static func newer(than settings: DaemonSettings, at source: StatefileSource) throws(ChangeRefusal)
        -> PoolConfiguration?
    {
        let keys: HostKeys
        do throws(ConfigError) { keys = try settings.hostKeys() } catch {
            throw ChangeRefusal(error.description)
        }
        let directory = try PoolDirectory(source, .read, keys: nil)
        let trusted = settings.pool?.hosts.map(\.publicKey) ?? [HexDigits.text(keys.newest.publicKey)]
        switch try directory.newest(
            after: settings.pool?.epoch ?? 0,
            with: keys.all,
            signedBy: trusted.contains
        ) {
        case .nothing: return nil
        case .excluded: throw removal
        case .found(let newer): return newer
        }
    }

    /// Stores and returns the configuration that `newer` finds.
    static func fetch(_ settings: DaemonSettings, from source: StatefileSource) throws(ChangeRefusal)
        -> PoolConfiguration?
    {
        guard let newer = try newer(than: settings, at: source) else { return nil }
        do throws(SystemError) { try settings.configurations.use(newer) } catch {
            throw ChangeRefusal("the pool configuration cannot be stored: \(error); repair that file system")
        }
        return newer
    }

    /// Waits for the pool configuration if this host has lost its copy; the configuration holds the pool's
    /// key.
    static func completing(_ settings: DaemonSettings) throws(ConfigError) -> DaemonSettings {
        guard settings.xapi == nil, settings.pool == nil else { return settings }
        // Ignore an error here; it shows when the configuration is stored.
        try? OwnDirectories.make(settings.paths)
        let source = ((try? settings.followingMoves()) ?? settings).statefile.source
        var reported = ""
        while true {
            var failure =
                "\(source) has no copy that this host has signed; run 'holdfast pool join --replace --force'"
                + " with a new token"
            var found: PoolConfiguration?
            do throws(ChangeRefusal) { found = try fetch(settings, from: source) } catch {
                failure = error.text
            }
            if failure == removal.text { throw ConfigError(settings.file, failure) }
            if let found { return try settings.with(found) }
            if failure != reported {
                StandardError.write("holdfastd: waiting for the pool configuration: \(failure)\n")
            }
            reported = failure
            BootClock().sleep(until: BootClock().now() + .seconds(1))
        }
    }
}
