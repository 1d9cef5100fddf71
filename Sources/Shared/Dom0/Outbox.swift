package import LinuxPlatform

/// A message for XAPI, which Xen Orchestra and XenCenter show as an alert.
package struct XAPIMessage: Sendable {
    package enum Name: String, Sendable {
        case hostFenced = "HOLDFAST_HOST_FENCED"
        case statefileLost = "HOLDFAST_STATEFILE_LOST"
        case coordinatorChanged = "HOLDFAST_COORDINATOR_CHANGED"
        case condition = "HOLDFAST_CRITICAL_CONDITION"
        case protectionReduced = "HOLDFAST_PROTECTION_REDUCED"
        case haIsOff = "HOLDFAST_HA_IS_OFF"
        case notInUse = "HOLDFAST_NOT_IN_USE"
    }

    package var name: Name
    /// The UUID of the host that the message is about; nil for the pool.
    package var host: String?
    /// The message names hosts by their UUIDs.
    package var text: String
    /// When the event happened, in seconds since 1970; nil for a state that several hosts can report.
    package var wallSeconds: Int64?

    package init(_ name: Name, host: String? = nil, _ text: String, wallSeconds: Int64?) {
        (self.name, self.host, self.text, self.wallSeconds) = (name, host, text, wallSeconds)
    }
}

/// Keeps messages on this host's disk until `holdfast xapi send` has given them to XAPI.
package enum Outbox {
    package static let directory = Dom0.stateDirectory + "/outbox"
    /// A full outbox drops its oldest messages.
    private static let limit = 200

    /// One file for each message, oldest first.
    package static var files: [OwnFile] {
        ((try? Directory.names(in: directory)) ?? []).filter { !$0.hasPrefix(".") }.sorted().map(file)
    }

    package static func add(_ message: XAPIMessage) throws {
        try Directory.make(directory)
        for old in files.dropLast(limit - 1) { try SmallFile.remove(old.path) }
        let line = String(decoding: message.text.utf8.map { max($0, 0x20) }, as: UTF8.self)
        try file("\(WallClock.nanosecondsSince1970)").write([
            ("name", message.name.rawValue), ("host", message.host ?? ""), ("text", line),
            ("time", message.wallSeconds.map(String.init) ?? ""),
        ])
    }

    /// Nil if the file is damaged.
    package static func message(in file: OwnFile) -> XAPIMessage? {
        guard let pairs = try? file.read(), let name = XAPIMessage.Name(rawValue: pairs["name"] ?? ""),
            let host = pairs["host"], let text = pairs["text"]
        else { return nil }
        return XAPIMessage(
            name,
            host: host.isEmpty ? nil : host,
            text,
            wallSeconds: Int64(pairs["time"] ?? "")
        )
    }

    private static func file(_ name: String) -> OwnFile {
        OwnFile(directory: directory, name: name, kind: "holdfast-message 1")
    }
}
