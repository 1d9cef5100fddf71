import DaemonAPI
import LinuxPlatform
import PoolModel
import Synchronization

/// Why a control socket could not be opened.
package struct AdminServerError: Error, Sendable, CustomStringConvertible {
    package let path: String
    /// The call that failed and why.
    package let reason: String

    package var description: String { "cannot listen on control socket \(path): \(reason)" }
}

/// The server of a program's control sockets: poll(2), lines in, lines out.
///
/// There are two sockets, each with its own thread and its own queue in the kernel. The *private* one is
/// for root, and so for the pool's own work. The *shared* one also admits the read-only group, and limits
/// each user. So no reader delays a failover (decision 0320).
///
/// A thread serves at most `connectionLimit` clients; more wait in the kernel's queue. It answers one
/// request of each client in turn, and limits the line length. A client that does not read its reply gets
/// no further one. Nothing in the daemon waits for a server (decision 0002).
package final class AdminServer: Sendable {
    /// The maximum number of callers of one socket at once.
    package static let connectionLimit = 60
    /// How many of the shared socket's connections one read-only user may have.
    static let userConnectionLimit = 12

    /// The path of the shared socket.
    package let path: String
    private let router: AdminRouter
    private let allowedUserIDs: Set<UInt32>
    private let lookers: String?
    private let wakers = Mutex<[StreamWaker]>([])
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

    /// The private socket beside a shared one: `NAME.root` for `NAME.sock`, which is equally long.
    static func privatePath(beside path: String) -> String {
        path.dropLast(path.hasSuffix(".sock") ? 5 : 0) + ".root"
    }

    /// Makes `run` return soon; from any thread.
    package func stop() {
        isStopped.store(true, ordering: .releasing)
        for waker in wakers.withLock({ $0 }) { waker.wake() }
    }

    /// Opens a socket, and removes the stale file of a former run.
    private func open(_ path: String, sharedWith group: String?) throws(AdminServerError) -> (
        UnixListener, StreamWaker
    ) {
        guard path.utf8.count <= UnixStream.pathLimitBytes else {
            let limit = UnixStream.pathLimitBytes
            throw AdminServerError(
                path: path,
                reason: "the path is longer than the \(limit) bytes a Unix socket allows"
            )
        }
        do throws(LocalError) {
            let waker = try StreamWaker()
            wakers.withLock { $0.append(waker) }
            UnixListener.removeFile(path)
            return (try UnixListener(at: path, sharedWith: group), waker)
        } catch {
            throw AdminServerError(path: path, reason: error.description)
        }
    }

    private func isAnswered() -> Bool {
        do throws(LocalError) {
            _ = try UnixStream.connect(to: Self.privatePath(beside: path))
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

    /// Serves on the calling thread and one more until `stop`; `opened` is called once it listens.
    package func run(opened: () -> Void = {}) throws(AdminServerError) {
        try probe()
        let privatePath = Self.privatePath(beside: path)
        let (own, shared) = (try open(privatePath, sharedWith: nil), try open(path, sharedWith: lookers))
        let readers: PlatformThread
        do throws(SystemError) {
            readers = try PlatformThread.start(name: "hf-readers", stackByteCount: 2 << 20) {
                self.serve(shared.0, shared.1, budget: ReaderBudget())
            }
        } catch {
            throw AdminServerError(path: path, reason: error.description)
        }
        opened()
        serve(own.0, own.1, budget: nil)
        readers.join()
        for path in [path, privatePath] { UnixListener.removeFile(path) }
    }

    private func serve(_ listener: UnixListener, _ waker: StreamWaker, budget: ReaderBudget?) {
        var (connections, budget) = ([AdminConnection](), budget)
        let clock = BootClock()
        while !isStopped.load(ordering: .acquiring) {
            let now = clock.now()
            func isDue(_ connection: AdminConnection) -> Bool {
                budget?.allows(connection.peer.userID, at: now) ?? true
            }
            let (due, paused) = (connections.filter(isDue), connections.filter { !isDue($0) })
            // With all places taken the next caller waits in the kernel's queue.
            let hasRoom = connections.count < AdminServer.connectionLimit
            var waits = [StreamWait(waker), StreamWait(hasRoom ? listener : nil)]
            waits += due.map { StreamWait($0.stream, forWriting: $0.hasMoreToSay) }
            let limit = due.contains(where: \.hasRequest) ? 0 : paused.isEmpty ? 60_000 : 20
            StreamWait.wait(&waits, milliseconds: limit)
            // Whoever was served goes last, so that all connections of a user share its budget.
            var (waiting, served) = (paused, [AdminConnection]())
            for (connection, wait) in zip(due, waits[2...]) {
                guard wait.isReady || connection.hasRequest, isDue(connection) else {
                    waiting.append(connection)
                    continue
                }
                let begun = clock.now()
                if connection.serve(router) { served.append(connection) }
                budget?.charge(connection.peer.userID, from: begun, to: clock.now())
            }
            connections = waiting + served
            guard waits[1].isReady, let connection = acceptOne(listener, connections) else { continue }
            connections.append(connection)
        }
    }

    private func acceptOne(_ listener: UnixListener, _ others: [AdminConnection]) -> AdminConnection? {
        guard let stream = try? listener.accept(), let found = try? stream.peer() else { return nil }
        guard !allowedUserIDs.contains(found.user) else {
            return AdminConnection(stream: stream, peer: AdminPeer(reading: found.process, user: found.user))
        }
        let peer = AdminPeer(processID: found.process, userID: found.user, mayOnlyAsk: true)
        let connection = AdminConnection(stream: stream, peer: peer)
        // File permissions admit only root and the group.
        let count = others.count { $0.peer.userID == peer.userID }
        guard !listener.isShared || count >= AdminServer.userConnectionLimit else { return connection }
        let message =
            listener.isShared
            ? "user \(peer.userID) has \(count) connections to \(path), which is the limit; close one, and try again"
            : "user \(peer.userID) may not use \(path); only root and the daemon's own user may"
        connection.refuseAndClose(AdminFailure(.forbidden, message))
        return nil
    }
}

/// One caller of a server.
final class AdminConnection {
    let stream: UnixStream
    let peer: AdminPeer
    private var incoming = LineBuffer(limitBytes: AdminFraming.requestLimitBytes)
    private var outgoing: [UInt8] = []
    private var sentBytes = 0
    private var isClosing = false
    private var mayHaveLine = false

    init(stream: UnixStream, peer: AdminPeer) {
        self.stream = stream
        self.peer = peer
    }

    /// Whether a request may wait in the buffer, so that the socket need not be readable.
    var hasRequest: Bool { mayHaveLine && outgoing.isEmpty }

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

    /// Answers at most one request; false when the connection is over.
    func serve(_ router: AdminRouter) -> Bool {
        guard flush(), !isDone else { return false }
        guard outgoing.isEmpty else { return true }
        // Answer buffered requests before reading more.
        var line = incoming.nextLine()
        if line == nil {
            do {
                guard let more = try stream.read() else {
                    mayHaveLine = false
                    return true
                }
                guard !more.isEmpty else { return false }
                incoming.append(more)
            } catch {
                return false
            }
            line = incoming.nextLine()
        }
        mayHaveLine = line != nil
        guard let line else { return incoming.isOverfull ? refuseLength() : true }
        guard line.count <= incoming.limitBytes else { return refuseLength() }
        outgoing = router.answer(line: line, peer: peer)
        return flush()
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
