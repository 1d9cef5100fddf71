import Glibc
import LinuxPlatform
package import PoolModel

extension FenceAgent {
    /// Options that Holdfast sets itself, or that let an agent say *off* without having seen it.
    private static let refused = [
        "action": "Holdfast chooses the action", "option": "it is an old name of 'action'",
        "missing_as_off": "a wrong plug would count as proof that the host is off",
    ]
    /// An option whose name has one of these parts holds a secret.
    private static let secretParts = ["passw", "secret", "token", "community", "api_key", "apikey"]

    /// Reads the list `[[fencing.agent]]`.
    static func list(reading fencing: ConfigReader) -> [FenceAgent] {
        fencing.tables("agent").map { FenceAgent(reading: $0) }
    }

    private init(reading table: ConfigReader) {
        let program = table.requiredText("program", "the fence agent, such as \"fence_ipmilan\"")
        if program.contains("/"), !program.hasPrefix("/") {
            table.complain("program", "must be the name of a program in /usr/sbin, or an absolute path")
        }
        self.init(
            host: table.requiredText("host", "the name of the host whose power this agent switches"),
            program: program.hasPrefix("/") ? program : "/usr/sbin/" + program
        )
        level = table.integer("level", default: level, in: 1...9, "lower levels are tried first")
        timeout =
            table.timeSpan(
                "timeout",
                in: TimeSpan.seconds(1)...TimeSpan.seconds(300),
                "for one run of the agent"
            )
            ?? timeout
        powersOn = table.truth("power-on", default: false)
        let (plain, secret) = (table.table("options"), table.table("secret-files"))
        for key in plain.allKeys {
            guard let value = FenceAgent.option(key, in: plain) else { continue }
            if case .truth(false)? = plain.value(key) {
                falseOptions.insert(key)
            } else {
                options[key] = value
            }
        }
        for key in secret.allKeys where FenceAgent.isAllowed(key, in: secret) {
            if case .text(let path)? = secret.value(key), path.hasPrefix("/") {
                secretFiles[key] = path
            } else {
                secret.complainHidden(key, "must be the absolute path of a file that holds the secret")
            }
        }
        for key in ["password", "passwd"] where table.allKeys.contains(key) {
            _ = table.value(key)
            table.complainHidden(key, FenceAgent.advice(key))
        }
        table.close()
    }

    private static func advice(_ key: String) -> String {
        "is a secret: put it into a file that only root can read, and write secret-files = { \(key) = \"/path\" }"
    }

    private static func isAllowed(_ key: String, in table: ConfigReader) -> Bool {
        if let why = refused[key.replacing("-", with: "_")] {
            table.complainHidden(key, "is not allowed: \(why)")
        } else if key.isEmpty
            || !key.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) })
        {
            table.complainHidden(key, "the name of an option has only letters, digits, '_' and '-'")
        } else {
            return true
        }
        return false
    }

    private static func option(_ key: String, in table: ConfigReader) -> String? {
        guard isAllowed(key, in: table) else { return nil }
        let namesFile = key.hasSuffix("script") || key.hasSuffix("file")
        guard namesFile || !secretParts.contains(where: { key.lowercased().contains($0) }) else {
            table.complainHidden(key, advice(key))
            return nil
        }
        switch table.value(key) {
        case .text(let text) where !text.contains(where: \.isNewline): return text
        case .integer(let number): return "\(number)"
        case .truth(let truth): return truth ? "1" : "0"
        default:
            table.complain(key, "must be a string of one line, a whole number, true or false")
            return nil
        }
    }

    /// Reads the secret files, and refuses a file or a program that another user than root could misuse.
    ///
    /// `directory` is this host's `agentDirectory`. Blocks on the disk; ordinary threads only.
    package func readSecrets(directory: String) throws(ConfigError) -> [String: String] {
        let user = Int(geteuid())
        var secrets: [String: String] = [:]
        var path = program
        func refusal(_ problem: String) -> ConfigError {
            ConfigError(file: path, mistakes: [ConfigMistake(key: "", value: nil, problem: problem)])
        }
        if let obstacle = placeObstacle(directory: directory) { throw refusal(obstacle) }
        guard SmallFile.exists(program) else {
            throw refusal("there is no such program; Debian's agents are in the package fence-agents")
        }
        for place in [program, String(program.dropLast(name.count + 1))] {
            path = place
            guard let code = try? FileStatus.of(place), [0, user].contains(Int(code.owner)),
                code.permissions & 0o022 == 0
            else {
                throw refusal(
                    "only root may be able to change a fence agent; run 'chown root' and 'chmod go-w' on it"
                )
            }
        }
        for (key, file) in secretFiles.sorted(by: { $0.key < $1.key }) {
            path = file
            guard let status = try? FileStatus.of(file) else { throw refusal("there is no such file") }
            let access = KeyFileAccess(
                isRegular: status.kind == .regular,
                mode: Int(status.permissions),
                owner: Int(status.owner)
            )
            if let obstacle = access.obstacle(effectiveUser: user) {
                throw refusal("the file \(obstacle)")
            }
            guard let secret = SmallFile.firstLine(of: file), !secret.isEmpty else {
                throw refusal("the first line must hold the secret")
            }
            guard secret.last?.isWhitespace != true,
                !(secret.count > 1 && secret.first == "\"" && secret.last == "\"")
            else {
                throw refusal(
                    "the secret ends in a blank or stands in double quotes, which agents drop; choose another"
                )
            }
            secrets[key] = secret
        }
        return secrets
    }
}
