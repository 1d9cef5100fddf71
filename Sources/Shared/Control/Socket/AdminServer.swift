import DaemonAPI
import LinuxPlatform
import Synchronization

/// Why a control socket could not be opened.
package struct AdminServerError: Error, Sendable, CustomStringConvertible {
    package let path: String
    /// The call that failed and why.
    package let reason: String

    package var description: String { "cannot listen on control socket \(path): \(reason)" }
}

/// The server of a control socket: one ordinary thread, poll(2), lines in, lines out.
///
/// It serves at most `connectionLimit` clients; more wait in the kernel's queue. It handles one request per
/// client at a time and limits the line length. A client that does not read its reply gets no further one. A
/// slow or stuck server does no harm, because nothing in the daemon waits for it
/// (decision 0002).
package final class AdminServer: Sendable {
    /// The maximum number of callers at once.
    package static let connectionLimit = 32

    package let path: String
    private let router: AdminRouter
    private let allowedUserIDs: Set<UInt32>
    private let lookers: String?
    private let waker = Mutex<StreamWaker?>(nil)
    private let isStopped = Atomic<Bool>(false)

    /// A server that answers by `router` for root and the daemon's own user, or for the given users.
    ///
    /// Members of the group `lookers`, if it exists, may send read-only commands. Nothing is opened before
    /// `run`.
    package init(
        path: String,
        router: AdminRouter,
        allowedUserIDs: Set<UInt32>? = nil,
        lookers: String? = nil
    ) {
        self.path = path
        self.router = router
        self.lookers = lookers
        self.allowedUserIDs = allowedUserIDs ?? [0, OwnProcess.user]
    }

    /// Makes `run` return soon; from any thread.
    package func stop() {
        isStopped.store(true, ordering: .releasing)
        waker.withLock { $0 }?.wake()
    }

    /// Opens the socket; a stale file of a former life is removed, a living server is not disturbed.
    func open() throws(AdminServerError) -> UnixListener {
        guard path.utf8.count <= UnixStream.pathLimitBytes else {
            let limit = UnixStream.pathLimitBytes
            throw AdminServerError(
                path: path,
                reason: "the path is longer than the \(limit) bytes a Unix socket allows"
            )
        }
        try probe()
        do throws(LocalError) {
            UnixListener.removeFile(path)
            return try UnixListener(at: path, sharedWith: lookers)
        } catch {
            throw AdminServerError(path: path, reason: error.description)
        }
    }

    private func isAnswered() -> Bool {
        do throws(LocalError) {
            _ = try UnixStream.connect(to: path)
            return true
        } catch {
            // A full queue shows that the server lives.
            return error.wouldWait
        }
    }

    /// Throws if another process already listens at the path, so that a program can fail early.
    package func probe() throws(AdminServerError) {
        guard !isAnswered() else {
            throw AdminServerError(path: path, reason: "another process answers there; stop it first")
        }
    }

    /// Serves on the calling thread until `stop`; `opened` is called once it listens.
    package func run(opened: () -> Void = {}) throws(AdminServerError) {
        let listener = try open()
        let waker: StreamWaker
        do throws(LocalError) { waker = try StreamWaker() } catch {
            throw AdminServerError(path: path, reason: error.description)
        }
        self.waker.withLock { $0 = waker }
        opened()
        var connections: [AdminConnection] = []
        while !isStopped.load(ordering: .acquiring) {
            // With all places taken the next caller waits in the kernel's queue.
            let hasRoom = connections.count < AdminServer.connectionLimit
            var waits = [StreamWait(waker), StreamWait(hasRoom ? listener : nil)]
            waits += connections.map { StreamWait($0.stream, forWriting: $0.hasMoreToSay) }
            StreamWait.wait(&waits, milliseconds: 60_000)
            var kept: [AdminConnection] = []
            for (connection, wait) in zip(connections, waits[2...])
            where !wait.isReady || connection.serve(router) {
                kept.append(connection)
            }
            connections = kept
            guard waits[1].isReady, let connection = acceptOne(listener, connections) else { continue }
            connections.append(connection)
        }
        UnixListener.removeFile(path)
    }

    private func acceptOne(_ listener: UnixListener, _ others: [AdminConnection]) -> AdminConnection? {
        guard let stream = try? listener.accept() else { return nil }
        guard let found = try? stream.peer() else { return nil }
        let isAllowed = allowedUserIDs.contains(found.user)
        let peer = AdminPeer(processID: found.process, userID: found.user, mayOnlyAsk: !isAllowed)
        let connection = AdminConnection(stream: stream, peer: peer)
        guard !isAllowed else { return connection }
        // File permissions admit only root and the group. The group may use half of the connections.
        let count = others.count { $0.mayOnlyAsk }
        guard !listener.isShared || count >= AdminServer.connectionLimit / 2 else { return connection }
        let sentence =
            listener.isShared
            ? "\(count) read-only clients are connected, which is the limit; try again"
            : "user \(peer.userID) may not use \(path); only root and the daemon's own user may"
        connection.refuseAndClose(AdminFailure(.forbidden, sentence))
        return connection.isDone ? nil : connection
    }
}

/// One caller of a server.
final class AdminConnection {
    let stream: UnixStream
    private let peer: AdminPeer
    private var incoming = LineBuffer(limitBytes: AdminFraming.requestLimitBytes)
    private var outgoing: [UInt8] = []
    private var sentBytes = 0
    private var isClosing = false

    init(stream: UnixStream, peer: AdminPeer) {
        self.stream = stream
        self.peer = peer
    }

    /// The connection's caller may change nothing.
    var mayOnlyAsk: Bool { peer.mayOnlyAsk }

    /// Whether part of a reply is still unsent.
    var hasMoreToSay: Bool { !outgoing.isEmpty }

    /// Whether the final reply is sent and the connection can close.
    var isDone: Bool { isClosing && outgoing.isEmpty }

    /// Sends a refusal that belongs to no request, then ends.
    func refuseAndClose(_ failure: AdminFailure) {
        outgoing.append(contentsOf: AdminFraming.refusalLine(id: 0, failure))
        isClosing = true
        if !flush() { outgoing = [] }
    }

    /// Goes on with whatever is possible now; false when the connection is over.
    func serve(_ router: AdminRouter) -> Bool {
        guard flush() else { return false }
        guard !isDone else { return false }
        // Answer buffered requests before reading more.
        guard answerLines(router) else { return false }
        guard outgoing.isEmpty else { return true }
        do {
            guard let more = try stream.read() else { return true }
            guard !more.isEmpty else { return false }
            incoming.append(more)
        } catch {
            return false
        }
        return answerLines(router)
    }

    private func answerLines(_ router: AdminRouter) -> Bool {
        while outgoing.isEmpty, let line = incoming.nextLine() {
            guard line.count <= incoming.limitBytes else { return refuseLength() }
            outgoing = router.answer(line: line, peer: peer)
            guard flush() else { return false }
        }
        return incoming.isOverfull ? refuseLength() : true
    }

    private func refuseLength() -> Bool {
        let limit = AdminFraming.requestLimitBytes
        refuseAndClose(
            AdminFailure(.tooLarge, "the request line is longer than \(limit) bytes; the connection ends")
        )
        return !isDone
    }

    /// Writes what fits; false when the connection broke.
    private func flush() -> Bool {
        guard !outgoing.isEmpty else { return true }
        guard let count = try? stream.write(outgoing, from: sentBytes) else { return false }
        sentBytes += count
        if sentBytes == outgoing.count { (outgoing, sentBytes) = ([], 0) }
        return true
    }
}
