package import DaemonAPI
import Synchronization

/// Answers request lines: finds the handler by the command's name, decodes, calls, encodes.
///
/// It is built once at startup. A blocking handler delays every caller of its socket. The handler of a
/// question may run beside any other; all other handlers run one at a time. Malformed input gets an error
/// reply and never traps.
package struct AdminRouter: Sendable {
    private typealias Handler = @Sendable (UInt64, [UInt8], AdminPeer) -> [UInt8]
    private var handlers: [String: Handler] = [:]
    private let changes = ChangeLock()

    private final class ChangeLock: Sendable {
        let mutex = Mutex(())
    }

    /// A router that knows no command.
    package init() {}

    /// Replaces the handlers of these commands with a refusal.
    package mutating func refuse(_ names: [String], with failure: AdminFailure) {
        for name in names { handlers[name] = { id, _, _ in AdminFraming.refusalLine(id: id, failure) } }
    }

    /// Answers requests of this type with `body`; two handlers of one command are a bug.
    package mutating func on<Command: AdminCommand>(
        _ type: Command.Type,
        _ body: @escaping @Sendable (Command, AdminPeer) throws(AdminFailure) -> Command.Reply
    ) {
        precondition(handlers[Command.name] == nil, "a command has one handler")
        let isQuestion = Command.self is any AdminQuestion.Type
        handlers[Command.name] = { [changes] id, line, peer in
            guard !peer.mayOnlyAsk || isQuestion else {
                let message =
                    "user \(peer.userID) has read-only access: '\(Command.name)' is for root; run it with sudo"
                return AdminFraming.refusalLine(id: id, AdminFailure(.forbidden, message))
            }
            let command: Command
            do {
                command = try Command(jsonBytes: line)
            } catch {
                return AdminFraming.refusalLine(
                    id: id,
                    AdminFailure(
                        .malformedRequest,
                        "the fields of '\(Command.name)' do not fit: \(Self.say(error))"
                    )
                )
            }
            do throws(AdminFailure) {
                let result =
                    isQuestion
                    ? try body(command, peer)
                    : try changes.mutex.withLock { _ throws(AdminFailure) in try body(command, peer) }
                let reply = AdminFraming.ResultReply(id: id, ok: true, result: result)
                guard let data = try? AdminFraming.line(reply) else {
                    throw AdminFailure(
                        .failed,
                        "the reply of '\(Command.name)' could not be encoded; this is a bug"
                    )
                }
                return data
            } catch {
                return AdminFraming.refusalLine(id: id, error)
            }
        }
    }

    /// The names that have a handler.
    package var commands: [String] { handlers.keys.sorted() }

    /// The reply line, newline included, to one request line.
    package func answer(line: [UInt8], peer: AdminPeer) -> [UInt8] {
        let head: AdminFraming.RequestHead
        do {
            head = try AdminFraming.RequestHead(jsonBytes: line)
        } catch {
            let message =
                "the line is not a JSON object with a number 'id' and a string 'command': \(Self.say(error))"
            return AdminFraming.refusalLine(id: 0, AdminFailure(.malformedRequest, message))
        }
        guard let handler = handlers[head.command] else {
            let known = commands.joined(separator: ", ")
            let message = "there is no command '\(head.command.prefix(64))' here; known: \(known)"
            return AdminFraming.refusalLine(id: head.id, AdminFailure(.unknownCommand, message))
        }
        return handler(head.id, line, peer)
    }

    private static func say(_ error: any Error) -> String {
        guard let error = error as? DecodingError else { return "\(error)" }
        func path(_ context: DecodingError.Context) -> String {
            context.codingPath.map(\.stringValue).joined(separator: ".")
        }
        switch error {
        case .keyNotFound(let key, _): return "'\(key.stringValue)' is missing"
        case .typeMismatch(let type, let context): return "'\(path(context))' is not of type \(type)"
        case .valueNotFound(_, let context): return "'\(path(context))' is null"
        case .dataCorrupted(let context): return context.debugDescription
        @unknown default: return "it cannot be decoded"
        }
    }
}
