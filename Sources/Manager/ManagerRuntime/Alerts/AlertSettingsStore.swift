package import Config
import LinuxPlatform
package import Logging
package import ManagerAPI

/// Follows the alert settings of the pool record, and keeps a copy for the next manager of this host.
///
/// That manager may start while the statefile is away, which is when alerts matter most. The copy is in the
/// run directory, where a hanging disk cannot block it. After a boot, a host needs the statefile before
/// it can send alerts.
package struct AlertSettingsStore {
    /// The settings in force.
    package private(set) var settings: AlertSettings
    /// The text that was taken last, even if it was wrong.
    private var text: String?
    private let directory: String
    private let log: Logger

    private static let name = "alerts.toml"
    private var path: String { directory + "/" + AlertSettingsStore.name }

    package init(directory: String, log: Logger) {
        self.directory = directory
        self.log = log
        settings = AlertSettings()
        text = (try? SmallFile.read(path, limit: 1 << 20)).map { String(decoding: $0, as: UTF8.self) }
        _ = read(from: path)
    }

    /// Takes the settings of the newest record, which is nil while none is known; true if they have changed.
    package mutating func update(_ record: RecordSettings?) -> Bool {
        guard let record, record.alerts != text else { return false }
        text = record.alerts
        guard read(from: "the pool record") else { return false }
        do throws(SystemError) {
            if let text {
                try WholeFile.write([Array(text.utf8)], as: AlertSettingsStore.name, in: directory)
            } else {
                try SmallFile.remove(path)
            }
        } catch {
            let effect = "if this manager restarts while the statefile is away, it lacks them"
            log.warning("the alert settings cannot be saved: \(error); \(effect)")
        }
        return true
    }

    private mutating func read(from place: String) -> Bool {
        do throws(ConfigError) {
            settings =
                try text.map { text throws(ConfigError) in try AlertSettings(toml: text, file: place) }
                ?? AlertSettings()
            return true
        } catch {
            log.error(
                "the former alert settings stay in force: \(error); correct that with 'holdfast pool set'"
            )
            return false
        }
    }
}
