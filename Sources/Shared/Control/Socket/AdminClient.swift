package import DaemonAPI
import LinuxPlatform
package import PoolModel

/// Why a call over a control socket gave no result.
package enum AdminClientError: Error, Sendable, CustomStringConvertible {
    /// Nobody listens at the path.
    case cannotConnect(path: String, reason: String)
    /// The caller may not connect.
    case forbidden(path: String)
    /// No reply within the time given.
    case timedOut(path: String, command: String, after: TimeSpan)
    /// The server closed the connection, or it broke.
    case connectionLost(path: String, command: String, reason: String)
    /// The reply could not be read.
    case malformedReply(path: String, command: String, reason: String)
    /// The server refused, with its reason.
    case refused(AdminFailure)

    package var description: String {
        switch self {
        case .cannotConnect(let path, let reason):
            "cannot connect to \(path) (\(reason)); is the daemon running?"
        case .forbidden(let path):
            "\(path) is for root and, read-only, for the group holdfast; run it again with sudo"
        case .timedOut(let path, let command, let after):
            "'\(command)' got no reply from \(path) within \(after); the daemon may be hung or the host"
                + " overloaded"
        case .connectionLost(let path, let command, let reason):
            "the connection to \(path) ended while '\(command)' waited for its reply (\(reason))"
        case .malformedReply(let path, let command, let reason):
            "the reply of \(path) to '\(command)' cannot be read (\(reason)); are both of the same version?"
        case .refused(let failure):
            failure.message
        }
    }
}

/// A blocking client of a control socket: one call at a time, on the caller's thread.
///
/// It connects with the first call and again after a failure. Not `Sendable`: one thread uses it.
package final class AdminClient {
    /// Where the server listens.
    package let path: String
    /// How long a call waits for its reply.
    package let timeout: TimeSpan
    private let isReader: Bool
    private var stream: UnixStream?
    private var lastID: UInt64 = 0

    /// A client of the server whose shared socket is at `path`.
    ///
    /// It uses the private socket if it may. With `isReader` it asks for others, and waits among the readers.
    package init(path: String, timeout: TimeSpan = .seconds(5), isReader: Bool = false) {
        self.isReader = isReader
        self.path = path
        self.timeout = timeout
    }

    /// Asks and waits for the reply.
    ///
    /// Blocks at most `timeout`.
    ///
    /// A kept connection that turns out to be dead (the server was restarted) is replaced once; every command
    /// may be asked twice.
    package func call<Command: AdminCommand>(_ command: Command) throws(AdminClientError) -> Command.Reply {
        let deadline = BootClock().now() + timeout
        guard let kept = stream else { return try ask(command, over: try connect(until: deadline), deadline) }
        do throws(AdminClientError) {
            return try ask(command, over: kept, deadline)
        } catch {
            guard case .connectionLost = error else { throw error }
            return try ask(command, over: try connect(until: deadline), deadline)
        }
    }

    /// Sends a short command if that is possible at once, and reads no reply.
    package static func notify<Command: AdminCommand>(_ command: Command, at path: String) {
        let head = AdminFraming.RequestHead(id: 1, command: Command.name)
        guard let line = try? AdminFraming.line(AdminFraming.OutgoingRequest(head: head, command: command))
        else { return }
        _ = try? AdminClient(path: path).connect(until: .distantPast).write(line, from: 0)
    }

    private func ask<Command: AdminCommand>(
        _ command: Command,
        over stream: UnixStream,
        _ deadline: MonotonicInstant
    ) throws(AdminClientError) -> Command.Reply {
        lastID += 1
        do throws(AdminClientError) {
            let head = AdminFraming.RequestHead(id: lastID, command: Command.name)
            let request = AdminFraming.OutgoingRequest(head: head, command: command)
            guard let line = try? AdminFraming.line(request) else {
                let reason = "the request could not be encoded"
                throw .malformedReply(path: path, command: Command.name, reason: reason)
            }
            try send(line, over: stream, Command.name, deadline)
            return try decode(try receive(over: stream, Command.name, deadline), of: Command.self)
        } catch {
            // A late reply may follow a timeout. Reconnect, so that it is not matched to the next request.
            if case .refused = error {} else { self.stream = nil }
            throw error
        }
    }

    private func connect(until deadline: MonotonicInstant) throws(AdminClientError) -> UnixStream {
        guard path.utf8.count <= UnixStream.pathLimitBytes else {
            throw .cannotConnect(path: path, reason: "longer than \(UnixStream.pathLimitBytes) bytes")
        }
        while true {
            do throws(LocalError) {
                let made = try open()
                stream = made
                return made
            } catch {
                if error.isDenial { throw .forbidden(path: path) }
                // Retry if the queue is full, which shows that the server lives.
                guard error.wouldWait else { throw .cannotConnect(path: path, reason: error.description) }
                guard BootClock().now() < deadline else {
                    throw .timedOut(path: path, command: "connect", after: timeout)
                }
                BootClock().sleep(until: BootClock().now() + .milliseconds(20))
            }
        }
    }

    /// Prefers the private socket; a full queue there is no reason to join the readers.
    private func open() throws(LocalError) -> UnixStream {
        do {
            if !isReader { return try UnixStream.connect(to: AdminServer.privatePath(beside: path)) }
        } catch {
            if error.wouldWait { throw error }
        }
        return try UnixStream.connect(to: path)
    }

    private func wait(
        _ stream: UnixStream,
        forWriting: Bool,
        _ command: String,
        _ deadline: MonotonicInstant
    ) throws(AdminClientError) {
        let left = deadline - BootClock().now()
        guard left > .zero else { throw .timedOut(path: path, command: command, after: timeout) }
        stream.wait(forWriting: forWriting, milliseconds: left.inMilliseconds + 1)
    }

    private func send(
        _ bytes: [UInt8],
        over stream: UnixStream,
        _ command: String,
        _ deadline: MonotonicInstant
    ) throws(AdminClientError) {
        var offset = 0
        while offset < bytes.count {
            do throws(LocalError) {
                offset += try stream.write(bytes, from: offset)
            } catch {
                throw .connectionLost(path: path, command: command, reason: error.description)
            }
            if offset < bytes.count { try wait(stream, forWriting: true, command, deadline) }
        }
    }

    private func receive(
        over stream: UnixStream,
        _ command: String,
        _ deadline: MonotonicInstant
    ) throws(AdminClientError) -> [UInt8] {
        var buffer = LineBuffer(limitBytes: AdminFraming.replyLimitBytes)
        while true {
            if let line = buffer.nextLine() { return line }
            guard !buffer.isOverfull else {
                throw .malformedReply(path: path, command: command, reason: "longer than 256 MiB")
            }
            let more: [UInt8]?
            do throws(LocalError) { more = try stream.read() } catch {
                throw .connectionLost(path: path, command: command, reason: error.description)
            }
            guard let more else {
                try wait(stream, forWriting: false, command, deadline)
                continue
            }
            guard !more.isEmpty else {
                throw .connectionLost(path: path, command: command, reason: "closed by the server")
            }
            buffer.append(more)
        }
    }

    private func decode<Command: AdminCommand>(
        _ line: [UInt8],
        of: Command.Type
    ) throws(AdminClientError) -> Command.Reply {
        typealias Reply = AdminFraming.ResultReply<Command.Reply>
        // A good reply is parsed once.
        if let good = try? Reply(jsonBytes: line), good.ok, good.id == lastID { return good.result }
        do {
            let head = try AdminFraming.ReplyHead(jsonBytes: line)
            if let failure = head.error { throw AdminClientError.refused(failure) }
            guard head.id == lastID else {
                throw AdminClientError.malformedReply(
                    path: path,
                    command: Command.name,
                    reason: "id \(head.id) instead of \(lastID)"
                )
            }
            return try Reply(jsonBytes: line).result
        } catch let error as AdminClientError {
            throw error
        } catch {
            throw .malformedReply(path: path, command: Command.name, reason: "\(error)")
        }
    }
}
