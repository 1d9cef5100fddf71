import DaemonAPI
package import PoolModel

/// Something that an operator asks of the pool; the same value travels from the terminal to the pool record.
///
/// Each type has a row in `AnyRequest.types`. What the master does with it is a `MasterRequest` in the core.
package protocol Request: Codable, Hashable, Sendable {
    var addressee: Addressee { get }
    /// How long the asking host waits for the answer.
    var timeout: TimeSpan { get }
}

extension Request {
    package var addressee: Addressee { .master }
    /// Ten minutes for a request to the master, as a pool can lack a master for minutes; else one minute.
    package var timeout: TimeSpan { .seconds(addressee == .master ? 600 : 60) }
}

/// Who answers a request.
package enum Addressee: Hashable, Sendable {
    case master
    case everyHost
    case host(String)
    /// The asking host's own loop, for its hypervisor's hook.
    case hook
}

/// A request of any type; one that this version cannot read is decoded as an `UnknownRequest`.
package struct AnyRequest: Codable, Hashable, Sendable {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    package let body: any Request

    package init(_ body: any Request) { self.body = body }

    package init(from decoder: any Decoder) throws {
        var (decoder, keys) = (decoder, [String]())
        while let fields = try? decoder.container(keyedBy: Key.self), let key = fields.allKeys.first {
            keys.append(key.stringValue)
            decoder = try fields.superDecoder(forKey: key)
            let path = keys.joined(separator: "/")
            if let type = Self.types[path], let known = try? type.init(from: decoder) {
                body = known
                return
            }
            guard Self.types.keys.contains(where: { $0.hasPrefix(path + "/") }) else { break }
        }
        body = UnknownRequest(name: keys.last ?? "", isTask: keys.first == "task")
    }

    package func encode(to encoder: any Encoder) throws {
        var encoder = encoder
        for key in path.split(separator: "/") {
            var fields = encoder.container(keyedBy: Key.self)
            encoder = fields.superEncoder(forKey: Key(stringValue: String(key)))
        }
        try body.encode(to: encoder)
    }

    private var path: String { Self.types.first { $0.value == type(of: body) }?.key ?? "unknown" }

    package static func == (left: Self, right: Self) -> Bool {
        AnyHashable(left.body) == AnyHashable(right.body)
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(body) }
}

/// A request of another version; it is refused.
package struct UnknownRequest: Request {
    package let name: String
    let isTask: Bool

    package var addressee: Addressee { isTask ? .everyHost : .master }

    package func refusal(by host: String) -> String {
        "\(host) runs Holdfast \(HoldfastVersion.text), which does not know the request '\(name.prefix(40))';"
            + " nothing was changed. Run the same version on all hosts ('holdfast pool versions')"
    }
}

/// `submit`: hands a request to this host's manager, which does not wait for the answer.
package struct SubmitCommand: AdminCommand {
    package typealias Reply = RequestStatus
    package static let name = "submit"
    package var request: AnyRequest
    /// The operator's name, for the history.
    package var by: String?

    package init(_ request: any Request, by: String?) {
        self.request = AnyRequest(request)
        self.by = by
    }
}

/// `request-status`: the answer to a request that was still pending; a refusal comes as an error.
package struct RequestStatusCommand: AdminQuestion {
    package typealias Reply = RequestStatus
    package static let name = "request-status"
    /// The `RequestStatus.id`.
    package var request: String

    package init(id: String) { request = id }
}

/// `progress`: how far the pool has come with an accepted request.
///
/// The answer depends only on the pool's state, so it survives a restart of the manager.
package struct ProgressCommand: AdminCommand {
    package typealias Reply = RequestProgress
    package static let name = "progress"
    package var request: AnyRequest

    package init(_ request: any Request) { self.request = AnyRequest(request) }
}

/// Whether a request has its answer.
package struct RequestStatus: Codable, Sendable, Equatable {
    package enum State: String, Codable, Sendable, CaseIterable {
        /// The master has accepted the request and stored that in the pool record, or no host is awaited any
        /// more.
        case accepted
        case pending
    }

    package var id: String
    package var state: State
    /// What happens now, or what the request waits for.
    package var message: String
    /// For a request to hosts: what each has answered so far, by name.
    package var answers: [String: HostAnswer]?

    package init(id: String, state: State, message: String) {
        self.id = id
        self.state = state
        self.message = message
    }
}

/// How far the pool has come with an accepted request.
package struct RequestProgress: Codable, Hashable, Sendable {
    package enum State: String, Codable, Sendable {
        case working
        /// The request waits for something that may never come, such as room or a host's boot.
        case stalled
        case done
        case failed
    }

    package var state: State
    package var message: String
    /// How many of the request's parts are done; both are 0 if it has no parts.
    package var doneCount = 0
    package var partCount = 0

    package init(_ state: State, _ message: String, done: Int = 0, of parts: Int = 0) {
        self.state = state
        self.message = message
        doneCount = done
        partCount = parts
    }
}
