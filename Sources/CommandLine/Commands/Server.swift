import Config
import LinuxPlatform

/// The two programs of a host that answer the command line.
enum Server: String {
    case daemon = "holdfastd"
    case manager = "holdfast-manager"

    /// The name of the server's systemd unit.
    var unit: String { rawValue }

    /// The name of the server's socket in the run directory.
    var socketName: String {
        switch self {
        case .daemon: "holdfastd.sock"
        case .manager: "manager.sock"
        }
    }

    static let noPool =
        "this host is in no pool, so its VMs are not protected. On the first host, run 'holdfast pool create'. It"
        + " prints the 'holdfast pool join' command for the others."

    /// Explains the consequence of an unreachable server, and what to do.
    func unreachable(path: String, reason: String) -> String {
        if XAPIStanding.isChosen {
            guard self == .daemon else {
                return "XAPI manages the VMs of this pool; use 'xe' or 'holdfast xapi'"
            }
            return XAPIStanding(pool: nil).alarm
                ?? "HA is not running on this host; see 'holdfast xapi status'"
        }
        if path == "/run/holdfast/" + socketName {
            // In these two cases the units do not start.
            guard SmallFile.exists(DaemonSettings.defaultFile) else { return Self.noPool }
            do { _ = try DaemonSettings(contentsOf: DaemonSettings.defaultFile) } catch {
                if error.isRemoved { return ConfigurationDirectory.removal }
            }
        }
        let consequence =
            switch self {
            case .daemon:
                "While it does not run, this host is not in the pool and its guests are not protected."
            case .manager: "While it does not run, no VM is restarted or placed by this host."
            }
        return """
            \(rawValue) does not answer at \(path) (\(reason)). \(consequence)
            Start it with 'systemctl start \(unit)' and read 'journalctl -u \(unit) -e'. If it runs with another
            run-directory, name that one: --run-directory DIR, or HOLDFAST_RUN_DIRECTORY=DIR.
            """
    }
}

extension DaemonSettings {
    /// Reads the file that `--config` names, or else this host's.
    static func read(_ config: String?) throws(CommandFailure) -> DaemonSettings {
        do { return try DaemonSettings(contentsOf: config ?? defaultFile) } catch {
            let hasPool = config != nil || SmallFile.exists(defaultFile) || XAPIStanding.isChosen
            throw CommandFailure(.badData, hasPool ? "\(error)" : Server.noPool)
        }
    }
}
