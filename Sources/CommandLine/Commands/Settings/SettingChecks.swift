import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import Mounts

/// Tries, from this host, the directories and addresses that new settings name.
enum SettingChecks {
    private static let ports: [String: UInt16] = ["http": 80, "https": 443, "smtp": 25, "smtps": 465]

    /// Throws for a directory that cannot serve.
    ///
    /// A server may be down just now, so that is only a warning.
    static func check(_ texts: [String: String], _ output: Output) throws(CommandFailure) {
        for (key, text) in texts.sorted(by: { $0.key < $1.key }) where !text.isEmpty {
            if key == "guest-state-directory" { try check(directory: text, of: key, output) }
            if key == "ready", case .program(let path) = ReadinessCheck(text),
                !OwnProcess.mayExecute(path)
            {
                output.printStep("warning: ready: this host has no program \(path), which every host needs")
            }
            guard key.hasPrefix("alerts.receivers."), key.hasSuffix(".url") || key.hasSuffix(".proxy"),
                let url = URL(string: text),
                let host = url.host(),
                let port = url.port.flatMap(UInt16.init(exactly:)) ?? ports[url.scheme ?? ""],
                !TCPPort.accepts(host, port)
            else { continue }
            output.printStep(
                "warning: \(key): \(host) does not answer on port \(port); try it with 'holdfast alerts test'"
            )
        }
    }

    private static func check(directory: String, of key: String, _ output: Output) throws(CommandFailure) {
        guard (try? FileStatus.of(directory))?.kind == .directory else {
            throw CommandFailure(
                .missing,
                "\(key): this host has no directory \(directory); nothing was changed. Make it on shared storage first"
            )
        }
        let path = Directory.resolved(directory)
        guard (try? MountTable())?.mount(holding: path)?.isLocal == true else { return }
        output.printStep(
            "warning: \(key): \(directory) is on a local file system; that works only if this host exports it"
        )
    }
}
