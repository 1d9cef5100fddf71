import ArgumentParser
import Dom0
import FoundationEssentials
import LinuxPlatform
import PoolModel

struct XAPISend: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "send",
        abstract: "Give XAPI the messages that wait on this host.",
        discussion:
            "The daemon repeats this command until XAPI has accepted the messages.\n\nEXAMPLE: holdfast xapi send",
        shouldDisplay: false
    )

    func run() throws { try XAPIClient(timeout: .seconds(5)).sendMessages() }
}

struct XAPIPing: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ping",
        abstract: "Ask the XAPI of another host for its time, through the coordinator.",
        discussion: """
            The coordinator's daemon runs this. The exit status is 3 if only that host does not answer, and 4 if it \
            is disabled.

            EXAMPLE: holdfast xapi ping 6d2f0c1e-8f0a-4c55-9d0b-3a1f4e7b9c22
            """,
        shouldDisplay: false
    )

    @Argument(help: "The host's UUID.") var uuid: String

    func run() throws {
        let client = try XAPIClient(timeout: .seconds(5))
        let host = try client.call("host.get_by_uuid", [.text(uuid)])
        do { try client.call("host.get_servertime", [host]) } catch {
            // Check that the coordinator's own XAPI still answers before blaming the host.
            try client.call("host.get_by_uuid", [.text(uuid)])
            throw CommandFailure(.reduced, "")
        }
        guard try client.call("host.get_enabled", [host]).isTrue else { throw ExitCode(4) }
    }
}

extension XAPIClient {
    /// Empties the outbox, unless another process is doing that.
    ///
    /// A message that XAPI has already is skipped. An answer may have been lost, or another host was first.
    func sendMessages() throws {
        guard !Outbox.files.isEmpty, let lock = try? StackSession.lock("outbox") else { return }
        defer { lock.unlock() }
        let (pool, labels) = (try pool(), try hostLabels())
        for file in Outbox.files {
            if let message = Outbox.message(in: file) { try send(message, pool: pool["uuid"], labels) }
            try SmallFile.remove(file.path)
        }
    }

    private func send(_ message: XAPIMessage, pool: XAPIValue, _ labels: [String: String]) throws {
        var body = message.text.naming(labels)
        if let seconds = message.wallSeconds {
            body = "\(TimeText.second(seconds)): \(body)"
        }
        // Address the pool instead if the host has left it; XAPI refuses a message about such a host.
        let host = message.host.flatMap { labels[$0] == nil ? nil : $0 }
        let subject: [XAPIValue] = host.map { [.text("Host"), .text($0)] } ?? [.text("Pool"), pool]
        let known = (try? call("message.get", subject + [.text("19700101T00:00:00Z")]))?.fields ?? [:]
        guard !known.values.contains(where: { $0["body"].text == body }) else { return }
        // XAPI's priorities run from 1, the most urgent, to 5.
        let priority = message.name == .coordinatorChanged ? 3 : 2
        let made = try call(
            "message.create",
            [.text(message.name.rawValue), .number(priority)] + subject + [.text(body)]
        )
        guard made.text != "OpaqueRef:NULL" else {
            throw CommandFailure(
                .refused,
                "XAPI did not store the message \(message.name.rawValue); it is kept; check the coordinator's disk"
            )
        }
    }
}

extension String {
    /// The text with each host's label in place of its UUID, except in quoted commands, which need the UUID.
    func naming(_ labels: [String: String]) -> String {
        var isQuoted = false
        return split(separator: " ", omittingEmptySubsequences: false).map { word in
            isQuoted = isQuoted || word.hasPrefix("'")
            defer { isQuoted = isQuoted && !word.dropFirst().contains("'") }
            guard !isQuoted,
                let (uuid, label) = labels.first(where: { word.contains($0.key) && !$0.value.isEmpty })
            else { return String(word) }
            return String(word).replacing(uuid, with: label)
        }.joined(separator: " ")
    }
}
