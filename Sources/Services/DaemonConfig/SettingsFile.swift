import Dom0
import FoundationEssentials
import LinuxPlatform

extension DaemonSettings {
    /// Where the file is unless the command line says otherwise.
    package static let defaultFile = "/etc/holdfast/holdfast.toml"

    /// Reads the configuration file at `path`; one named `xhad.conf` is XAPI's.
    ///
    /// It includes this host's copy of the pool configuration, if the pool has one. Only the daemon can fetch
    /// a missing copy, so only it passes `mayLackPool`. Blocks on the disk; ordinary threads only.
    package init(contentsOf path: String, mayLackPool: Bool = false) throws(ConfigError) {
        let text = try DaemonSettings.text(of: path)
        guard path.split(separator: "/").last == "xhad.conf" else {
            try self.init(toml: text, file: path)
            guard hostKeyFile != nil else { return }
            do throws(ConfigError) { self = try with(try configurations.current()) } catch {
                if !mayLackPool { throw error }
            }
            return
        }
        let extras = path.dropLast("xhad.conf".count) + Dom0.extrasName
        let toml = SmallFile.exists(String(extras)) ? try DaemonSettings.text(of: String(extras)) : ""
        try self.init(try XHAConfiguration(text, file: path), extras: toml, extrasFile: String(extras))
        file = path
        adaptToDom0()
    }

    static func text(of path: String) throws(ConfigError) -> String {
        let data: Data
        do {
            data = try Data(contentsOf: URL(filePath: path))
        } catch {
            let problem =
                "the file cannot be read (\(FileTrouble.words(error))); create it or name another: --config"
            throw ConfigError(file: path, mistakes: [ConfigMistake(key: "", value: nil, problem: problem)])
        }
        guard data.count <= 1 << 20, let text = String(validating: data, as: UTF8.self) else {
            let problem = "the file is larger than 1 MiB or not UTF-8 text; is it the right one?"
            throw ConfigError(file: path, mistakes: [ConfigMistake(key: "", value: nil, problem: problem)])
        }
        return text
    }
}

/// Says in words why a file could not be used.
enum FileTrouble {
    static func words(_ error: any Error) -> String {
        guard let error = error as? CocoaError else { return "\(error)" }
        switch error.code {
        case .fileReadNoSuchFile, .fileNoSuchFile: return "no such file"
        case .fileReadNoPermission: return "permission denied"
        default: return "error \(error.code.rawValue)"
        }
    }
}
