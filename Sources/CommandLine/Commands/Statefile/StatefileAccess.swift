import ArgumentParser
import Config
import LinuxPlatform
import MessageAuthentication
import Statefile

/// The options that locate the pool key.
struct KeyAccess: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A file with a pool key in 64 hex digits. (default: the key of this host's pool)",
            valueName: "file"
        ),
        completion: .file()
    )
    var keyFile: String?

    @Option(
        help: ArgumentHelp(
            "The configuration of this host. (default: \(DaemonSettings.defaultFile))",
            valueName: "file"
        ),
        completion: .file(extensions: ["toml"])
    )
    var config: String?

    /// Reads the configuration on demand.
    func settings() throws(CommandFailure) -> DaemonSettings { try DaemonSettings.read(config) }

    /// The configuration, with the new statefile location if this host followed a move.
    func presentSettings() throws(CommandFailure) -> DaemonSettings {
        let settings = try settings()
        do throws(OwnFileError) { return try settings.followingMoves() } catch {
            throw CommandFailure(.badData, "\(error)")
        }
    }

    /// An authenticator with the pool's key or keys.
    func authenticator() throws(CommandFailure) -> HMACAuthenticator {
        let settings = keyFile == nil ? try settings() : nil
        do throws(ConfigError) {
            let keys = if let settings { try settings.keys() } else { try KeySet(contentsOf: keyFile ?? "") }
            return HMACAuthenticator(following: LiveValue(keys))
        } catch {
            throw CommandFailure(.badData, "\(error)")
        }
    }
}

/// The options for a statefile that is reached by URL.
struct TransportAccess: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "iSCSI: the file with the CHAP secrets, mode 600. (default: the one that the configuration names)",
            valueName: "file"
        ),
        completion: .file()
    )
    var chapFile: String?

    @Option(
        help: ArgumentHelp(
            "iSCSI: the name to log in with. (default: the configuration's, or this host's)",
            valueName: "iqn"
        )
    )
    var initiatorName: String?

    /// The statefile at `text`, with the transport options applied.
    func source(at text: String) throws(CommandFailure) -> StatefileSource {
        do throws(StatefileAddressError) {
            var source = StatefileSource(try StatefileAddress(text))
            apply(into: &source)
            return source
        } catch {
            // Do not print a secret that was passed by mistake.
            let shown = error == .holdsSecret ? "the address" : "the address '\(text)'"
            throw CommandFailure(.usage, "\(shown) \(error)")
        }
    }

    /// Applies the options, which override the configuration.
    func apply(into source: inout StatefileSource) {
        source.chapFile = chapFile ?? source.chapFile
        source.initiatorName = initiatorName ?? source.initiatorName
    }
}

struct StatefileAccess: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "The file, device or URL (\(StatefileAddress.forms)). (default: the one that the configuration names)",
            valueName: "place"
        ),
        completion: .file()
    )
    var path: String?

    @OptionGroup var key: KeyAccess
    @OptionGroup var transport: TransportAccess

    /// The statefile from the argument, or else from the configuration.
    func place() throws(CommandFailure) -> StatefileSource {
        if let path { return try transport.source(at: path) }
        var source = try key.presentSettings().statefile.source
        transport.apply(into: &source)
        return source
    }
}
