import Dom0
import LinuxPlatform

extension DaemonSettings {
    /// Where the file is unless the command line says otherwise.
    package static let defaultFile = "/etc/holdfast/holdfast.toml"

    /// Reads the configuration file at `path`; one that is XML or is named `xhad.conf` is XAPI's.
    ///
    /// It includes this host's copy of the pool configuration, except under XAPI. Only the daemon can fetch
    /// a missing copy, so only it passes `mayLackPool`. Blocks on the disk; ordinary threads only.
    package init(contentsOf path: String, mayLackPool: Bool = false) throws(ConfigError) {
        let text = try DaemonSettings.text(of: path)
        guard
            path.split(separator: "/").last == "xhad.conf" || text.hasPrefix("<?xml")
                || text.hasPrefix("<xhad-config")
        else {
            try self.init(toml: text, file: path)
            do throws(ConfigError) { self = try with(try configurations.current()) } catch {
                if configurations.isRetired {
                    var removal = ConfigError(path, ConfigurationDirectory.removal)
                    removal.isRemoved = true
                    throw removal
                }
                if !mayLackPool { throw error }
            }
            return
        }
        let extras = Dom0.extras(beside: path)
        let toml = SmallFile.exists(extras) ? try DaemonSettings.text(of: extras) : ""
        try self.init(try XHAConfiguration(text, file: path), extras: toml, extrasFile: extras)
        file = path
        adaptToDom0()
    }

    static func text(of path: String) throws(ConfigError) -> String {
        let limit = 1 << 20
        var text: String?
        do throws(SystemError) {
            if try FileStatus.of(path).byteCount <= limit {
                text = String(validating: try SmallFile.read(path, limit: limit), as: UTF8.self)
            }
        } catch {
            throw ConfigError(
                path,
                "the file cannot be read (\(error.words)); run 'holdfast pool create' or 'pool join',"
                    + " or name another file with --config"
            )
        }
        guard let text else {
            throw ConfigError(path, "the file is larger than 1 MiB or not UTF-8 text; is it the right one?")
        }
        return text
    }
}

extension SystemError {
    /// Why a file could not be used, for the middle of a sentence.
    var words: String { name == "ENOENT" ? "no such file" : SystemError.text(of: code).lowercased() }
}
