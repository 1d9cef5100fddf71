package import DaemonAPI
package import PoolModel

/// `[alerts]`: who hears of the pool's incidents.
///
/// It names files with secrets, and holds none itself.
package struct AlertSettings: Sendable, Equatable {
    /// The pool's name in messages.
    package var poolName = "holdfast"
    /// The URL of the alert reference; each alert adds its anchor.
    package var runbookURL = "file:///usr/share/holdfast/alerts.md"
    /// How long the pool must be without a problem before its incident is resolved.
    package var resolveAfter = TimeSpan.seconds(60)
    package var receivers: [ReceiverSettings] = []

    package init() {}
}

/// `[alerts.receivers.NAME]`.
package struct ReceiverSettings: Sendable, Equatable {
    package enum Kind: String, Sendable, CaseIterable { case mail, webhook }

    package var name = ""
    package var kind = Kind.webhook
    package var pace = AlertPace()
    /// The server; nil if `urlFile` holds it.
    package var url: String?
    package var urlFile: String?
    package var user: String?
    package var passwordFile: String?
    /// The file with a bearer token.
    package var tokenFile: String?
    /// The certificates to trust instead of the system's.
    package var caFile: String?
    package var proxy: String?
    /// Mail only.
    package var from = ""
    /// Mail only.
    package var to: [String] = []
    /// Mail only: nothing is sent unless the connection is encrypted.
    package var requiresTLS = false

    /// The protocols that the receiver's URL may name.
    package var schemes: [String] { kind == .mail ? ["smtp", "smtps"] : ["http", "https"] }
}

extension AlertSettings {
    private static let receiverLimit = 8

    /// Reads a text with the section `[alerts]`; `file` is its name for messages.
    package init(toml: String, file: String) throws(ConfigError) {
        let mistakes = ConfigMistakes()
        let root = ConfigReader(try ConfigTree(toml: toml, file: file).values, at: "", mistakes: mistakes)
        self.init(reading: root.table("alerts"))
        root.close()
        guard mistakes.list.isEmpty else { throw ConfigError(file: file, mistakes: mistakes.list) }
    }

    init(reading table: ConfigReader) {
        self.init()
        poolName = table.text("pool-name") ?? poolName
        runbookURL = table.text("runbook-url") ?? runbookURL
        func span(_ key: String, _ least: Double, _ most: Double, _ why: String) -> TimeSpan? {
            table.timeSpan(key, in: TimeSpan.seconds(least)...TimeSpan.seconds(most), why)
        }
        resolveAfter = span("resolve-after", 5, 3600, "the quiet time after an incident") ?? resolveAfter
        var pace = AlertPace()
        pace.groupWait = span("group-wait", 0, 600, "the wait before the first message") ?? pace.groupWait
        pace.updateInterval =
            span("update-interval", 1, 86_400, "the time between updates") ?? pace.updateInterval
        pace.repeatInterval =
            span("repeat-interval", 60, 30 * 86_400, "the time until a reminder") ?? pace.repeatInterval
        pace.messagesPerHour = table.integer(
            "messages-per-hour",
            default: 20,
            in: 1...3600,
            "the limit of each receiver"
        )
        let named = table.table("receivers")
        receivers = named.allKeys.map { ReceiverSettings(reading: named.table($0), name: $0, pace: pace) }
        if receivers.count > AlertSettings.receiverLimit {
            table.complainHidden("receivers", "there may be at most \(AlertSettings.receiverLimit) receivers")
        }
        for name in named.allKeys where !name.utf8.allSatisfy(ReceiverSettings.isPlain) || name.isEmpty {
            named.complainHidden(name, "a receiver's name has only letters, digits, '-' and '_'")
        }
        table.close()
    }
}

extension ReceiverSettings {
    fileprivate static func isPlain(_ byte: UInt8) -> Bool {
        let letter = Character(Unicode.Scalar(byte))
        return letter.isASCII && (letter.isLetter || letter.isNumber || letter == "-" || letter == "_")
    }

    fileprivate init(reading table: ConfigReader, name: String, pace: AlertPace) {
        self.init(name: name, pace: pace)
        guard !table.requiredText("type", "\"mail\" or \"webhook\"").isEmpty else { return }
        kind = table.word("type", default: kind, among: Kind.allCases.map { ($0.rawValue, $0) })
        self.pace.level = table.word(
            "level",
            default: .warning,
            among: AlertLevel.allCases.map { ($0.rawValue, $0) }
        )
        (url, user, proxy) = (table.text("url"), table.text("user"), table.text("proxy"))
        (passwordFile, caFile) = (table.optionalPath("password-file"), table.optionalPath("ca-file"))
        if (user == nil) != (passwordFile == nil) {
            table.complain(
                user == nil ? "user" : "password-file",
                "is missing: user and password-file go together"
            )
        }
        if kind == .mail { readMail(table) } else { readHTTP(table) }
        for (key, text) in [("url", url), ("proxy", proxy)]
        where text.map(Self.authority)?.contains("@") == true {
            table.complainHidden(key, "must not hold a user or password, because this file is not secret")
        }
        if let url, !schemes.contains(where: { url.hasPrefix($0 + "://") }) || Self.authority(url).isEmpty {
            table.complainHidden("url", "must begin with \(schemes[0]):// or \(schemes[1]):// and a host")
        }
        for key in ["password", "token"] where table.allKeys.contains(key) {
            _ = table.value(key)
            table.complainHidden(
                key,
                "a secret belongs into a file that only root can read; name it in \(key)-file"
            )
        }
        table.close()
    }

    private mutating func readHTTP(_ table: ConfigReader) {
        (urlFile, tokenFile) = (table.optionalPath("url-file"), table.optionalPath("token-file"))
        if (url == nil) == (urlFile == nil) { table.complainHidden("url", "give either url or url-file") }
        if tokenFile != nil, user != nil { table.complain("token-file", "give either this or user") }
    }

    private mutating func readMail(_ table: ConfigReader) {
        let server = url ?? "smtp://localhost"
        (url, from) = (server, table.requiredText("from", "the sender's address"))
        to =
            if case .text(let address) = table.value("to"), !address.isEmpty { [address] } else {
                table.texts("to")
            }
        if to.isEmpty {
            table.complain("to", "must list at least one address, such as [\"ops@example.org\"]")
        }
        for (key, address) in [("from", from)] + to.map({ ("to", $0) }) where !address.isEmpty {
            let isPlain = address.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && !"<>,\"".utf8.contains($0) }
            if !isPlain || !address.contains("@") {
                table.complain(key, "takes plain addresses such as ops@example.org, without a name")
            }
        }
        let place = Self.authority(server) + ":"
        requiresTLS = table.truth(
            "require-tls",
            default: !["localhost:", "127.0.0.1:", "[::1]:"].contains(where: place.hasPrefix)
        )
    }

    /// The part of a URL between the scheme and the path.
    private static func authority(_ url: String) -> String {
        let parts = url.split(separator: "/", omittingEmptySubsequences: false)
        return String(parts.count > 2 && parts[1].isEmpty ? parts[2] : parts[0])
    }
}
