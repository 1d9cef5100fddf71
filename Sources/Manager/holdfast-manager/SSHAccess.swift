import Config
import FoundationEssentials
import LinuxPlatform
import Logging
import ManagerAPI
import ManagerCore
import PoolModel

/// Lets the pool's hosts reach each other's libvirt over SSH (decision 0201).
///
/// integrations/ssh/holdfast.conf and the account's home name the same files.
struct SSHAccess {
    /// This host's public keys.
    let own: SSHKeys
    private let home: String
    private let log: Logger
    /// The keys in the files, by host name; nil before the first write.
    private var written: [String: SSHKeys]?
    private var hasWarned = false

    /// Makes this host's key if it has none; nil, with nobody let in, unless the host migrates over SSH.
    init?(_ settings: DaemonSettings, log: Logger) {
        let home = settings.paths.runDirectory + "/ssh"
        guard settings.manager.migratesOverSSH,
            let own = SSHAccess.keys(settings.paths.stateDirectory + "/ssh-key", log)
        else {
            // The directory exists only if an earlier run in this boot used SSH.
            try? Directory.remove(home)
            return nil
        }
        self.own = own
        self.home = home
        self.log = log
    }

    private static func keys(_ file: String, _ log: Logger) -> SSHKeys? {
        var reason = "install openssh-server, which makes \(SSHKeys.serverKeyFile)"
        if let server = SmallFile.firstLine(of: SSHKeys.serverKeyFile) {
            var causes: [String] = []
            // A power loss can leave a new key empty. The answer "y" replaces it.
            for words in [["-y"], ["-q", "-t", "ed25519", "-N", "", "-C", ""], ["-y"]] {
                let run = try? ProgramRun(
                    "/usr/bin/ssh-keygen",
                    words + ["-f", file],
                    input: "y\n",
                    deadline: BootClock().now() + .seconds(5)
                )
                let line = run.map(firstLine) ?? "it cannot be started"
                if line.hasPrefix("ssh-ed25519 ") { return SSHKeys(client: line, server: server) }
                if !line.isEmpty, !causes.contains(line) { causes.append(line) }
            }
            let cause = causes.isEmpty ? "it printed nothing" : causes.joined(separator: "; ")
            reason = "repair ssh-keygen, which cannot make \(file) (\(cause))"
        }
        log.warning("no VM can migrate to or from this host: \(reason), and restart holdfast-manager")
        return nil
    }

    private static func firstLine(of run: ProgramRun) -> String {
        run.ending == nil ? "it did not end within 5 s" : String(run.output.prefix { !$0.isNewline })
    }

    /// Trusts exactly the hosts of the pool; nothing changes before their reports have been read.
    mutating func sync(_ view: ManagerView) {
        guard view.readAt != nil, let core = view.core else { return }
        var keys: [String: SSHKeys] = [:]
        for (row, name) in view.hosts.enumerated() where !name.isEmpty {
            // Keep the former keys of a manager that has just started and reports no facts yet.
            let facts = core.payloads[row]?.report.facts
            keys[name] = facts == nil ? written?[name] : facts?.sshKeys
        }
        guard keys != written else { return }
        do {
            try write(Array(keys.values))
            written = keys
            hasWarned = false
        } catch {
            guard !exchange(&hasWarned, with: true) else { return }
            log.warning("the hosts' SSH keys are not updated in \(home), so migrations may fail: \(error)")
        }
    }

    private func write(_ keys: [SSHKeys]) throws {
        let directory = home + "/.ssh"
        try Directory.make(directory)
        try WholeFile.write([Array(SSHKeys.knownHosts(keys).utf8)], as: "known_hosts", in: directory)
        // Open the permissions: sshd reads as the SSH account, which the manager's umask shuts out.
        let authorized = Array(SSHKeys.authorizedKeys(keys).utf8)
        try WholeFile.write([authorized], as: "authorized_keys", in: directory, permissions: 0o644)
        for path in [directory, home] { try Directory.setPermissions(0o755, of: path) }
    }
}
