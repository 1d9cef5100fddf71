import DaemonAPI
import Dom0
import FoundationEssentials
import LinuxPlatform
import PoolModel

/// A JSON value from XAPI; a missing field reads as empty, because fields differ between versions.
enum XAPIValue: Codable, Equatable {
    case none
    case truth(Bool)
    case number(Int)
    case text(String)
    case list([XAPIValue])
    case record([String: XAPIValue])

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let truth = try? value.decode(Bool.self) {
            self = .truth(truth)
        } else if let number = try? value.decode(Int.self) {
            self = .number(number)
        } else if let list = try? value.decode([XAPIValue].self) {
            self = .list(list)
        } else {
            self = (try? value.decode([String: XAPIValue].self)).map(XAPIValue.record) ?? .none
        }
    }

    func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        switch self {
        case .none: try value.encodeNil()
        case .truth(let truth): try value.encode(truth)
        case .number(let number): try value.encode(number)
        case .text(let text): try value.encode(text)
        case .list(let list): try value.encode(list)
        case .record(let fields): try value.encode(fields)
        }
    }

    var isTrue: Bool { self == .truth(true) }
    var text: String { if case .text(let text) = self { text } else { "" } }
    var list: [XAPIValue] { if case .list(let list) = self { list } else { [] } }
    var fields: [String: XAPIValue] { if case .record(let fields) = self { fields } else { [:] } }
    subscript(field: String) -> XAPIValue { fields[field] ?? .none }
}

/// A session with XAPI over its local socket, which trusts root and forwards calls to the coordinator.
final class XAPIClient {
    private let timeout: TimeSpan
    private var session: [XAPIValue] = []
    /// A local session needs no coordinator.
    ///
    /// XAPI serves it on its TCP port; the socket would forward it.
    private let isLocal: Bool

    init(timeout: TimeSpan = .seconds(30), isLocal: Bool = false) throws(CommandFailure) {
        self.timeout = timeout
        self.isLocal = isLocal
        let login = isLocal ? "session.slave_local_login_with_password" : "session.login_with_password"
        session = [
            try call(login, (["root", ""] + (isLocal ? [] : ["2.0", "holdfast"])).map(XAPIValue.text))
        ]
    }

    deinit { if !session.isEmpty { _ = try? call(isLocal ? "session.local_logout" : "session.logout") } }

    /// All objects of a class, by reference.
    func records(_ name: String) throws(CommandFailure) -> [String: XAPIValue] {
        try call(name + ".get_all_records").fields
    }

    func pool() throws(CommandFailure) -> XAPIValue { try records("pool").values.first ?? .none }

    /// The hosts' names, by UUID.
    func hostLabels() throws(CommandFailure) -> [String: String] {
        let hosts = try records("host").values
        return Dictionary(hosts.map { ($0["uuid"].text, $0["name_label"].text) }) { first, _ in first }
    }

    @discardableResult
    func call(_ method: String, _ parameters: [XAPIValue] = []) throws(CommandFailure) -> XAPIValue {
        let request = XAPIValue.record([
            "jsonrpc": .text("2.0"), "id": .number(1), "method": .text(method),
            "params": .list(session + parameters),
        ])
        let body = try post(try Output.json(request, isOneLine: true))
        guard let reply = try? JSONDecoder().decode(XAPIValue.self, from: Data(body)) else {
            throw CommandFailure(
                .badData,
                "XAPI's answer to \(method) is not JSON; see /var/log/xensource.log"
            )
        }
        guard reply["error"] == .none else {
            // An error that a supporter has forwarded is a list.
            let error = reply["error"]
            let words = ([error["message"]] + error["data"].list + error.list).map(\.text).filter {
                !$0.isEmpty
            }
            .joined(separator: " ")
            throw CommandFailure(.refused, "XAPI refused \(method): \(words); see /var/log/xensource.log")
        }
        return reply["result"]
    }

    private func post(_ text: String) throws(CommandFailure) -> ArraySlice<UInt8> {
        let head =
            "POST /jsonrpc HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: \(text.utf8.count)"
        let deadline = BootClock().now() + timeout
        let usesPort = isLocal && !session.isEmpty
        let place = usesPort ? "127.0.0.1:80" : Dom0.xapiSocket
        var reason = "no whole answer within \(timeout)"
        do throws(LocalError) {
            let stream =
                try usesPort
                ? TCPPort.connect("127.0.0.1", 80, within: timeout) : UnixStream.connect(to: Dom0.xapiSocket)
            _ = try stream.send(Array((head + "\r\n\r\n" + text).utf8), until: deadline)
            let reply = try stream.receive(until: deadline) { XAPIClient.body(of: $0) != nil }
            if let body = reply.flatMap(XAPIClient.body) { return body }
        } catch { reason = "\(error)" }
        throw CommandFailure(
            .unreachable,
            "XAPI does not answer at \(place) (\(reason)); check it with 'xe host-list'"
        )
    }

    /// The body of an HTTP response; nil while it is incomplete.
    static func body(of response: [UInt8]) -> ArraySlice<UInt8>? {
        guard let gap = response.firstRange(of: Array("\r\n\r\n".utf8)) else { return nil }
        let lines = String(decoding: response[..<gap.lowerBound], as: UTF8.self).lowercased().split(
            separator: "\r\n"
        )
        let length =
            lines.first { $0.hasPrefix("content-length:") }.flatMap { Int($0.filter(\.isNumber)) } ?? 0
        return response.count - gap.upperBound >= length ? response[gap.upperBound...] : nil
    }
}

extension StatusReport {
    /// The report with XAPI's names in place of the hosts' UUIDs; nil if XAPI does not answer at once.
    var withHostLabels: StatusReport? {
        guard let labels = try? XAPIClient(timeout: .seconds(1)).hostLabels(),
            var text = try? Output.json(self, isOneLine: true)
        else { return nil }
        // Use only unique, plain labels, because XAPI allows any text, and duplicates.
        for (uuid, label) in labels where labels.values.count(where: { $0 == label }) == 1 && !label.isEmpty {
            guard label.allSatisfy({ $0.isLetter || $0.isNumber || " .-_".contains($0) }) else { continue }
            text = text.replacing(uuid, with: label)
        }
        return try? JSONDecoder().decode(StatusReport.self, from: Data(text.utf8))
    }
}
