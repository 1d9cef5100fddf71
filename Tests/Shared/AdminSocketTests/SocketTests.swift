import FoundationEssentials
import Glibc
import LinuxPlatform
import PoolModel
import Testing

@testable import Control
@testable import DaemonAPI

/// A server on its own thread with a socket in a directory of its own.
private final class RunningServer {
    let path: String
    private let directory: String
    private let server: AdminServer
    private let thread: Task<Void, any Error>

    init(allowedUserIDs: Set<UInt32>? = nil, router: AdminRouter) async throws {
        directory = "/tmp/hf-admin-\(getpid())-\(UInt32.random(in: 0 ... .max))"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        path = directory + "/d.sock"
        let server = AdminServer(path: path, router: router, allowedUserIDs: allowedUserIDs)
        self.server = server
        let (opened, announce) = AsyncStream<Void>.makeStream()
        thread = Task.detached {
            defer { announce.finish() }
            try server.run { announce.yield() }
        }
        for await _ in opened { break }
    }

    func end() async throws {
        server.stop()
        try await thread.value
        try? FileManager.default.removeItem(atPath: directory)
    }
}

private func echoRouter() -> AdminRouter {
    var router = AdminRouter()
    router.on(GuestsCommand.self) { command, peer throws(AdminFailure) in
        Accepted(message: "\(command.running) \(peer.userID == geteuid())")
    }
    router.on(FenceCommand.self) { command, _ throws(AdminFailure) in Accepted(message: command.host) }
    router.on(LeaveCommand.self) { _, _ throws(AdminFailure) in
        throw AdminFailure(.guestsRun, "guests run on this host")
    }
    return router
}

@Suite(.serialized) struct SocketTests {
    @Test func aCallGoesThereAndBack() async throws {
        let server = try await RunningServer(router: echoRouter())
        let client = AdminClient(path: server.path, timeout: .seconds(120))
        #expect(try client.call(GuestsCommand(running: true)).message == "true true")
        #expect(try client.call(GuestsCommand(running: false)).message == "false true")
        let large = String(repeating: "x", count: 900_000)
        #expect(try client.call(FenceCommand(host: large)).message == large)
        try await server.end()
    }

    @Test func aRefusalArrivesAsSuch() async throws {
        let server = try await RunningServer(router: echoRouter())
        let client = AdminClient(path: server.path, timeout: .seconds(120))
        do {
            _ = try client.call(LeaveCommand())
            Issue.record("the refusal was lost")
        } catch {
            guard case .refused(let failure) = error else { throw error }
            #expect(failure.code == .guestsRun)
        }
        #expect(try client.call(GuestsCommand(running: true)).message == "true true")
        try await server.end()
    }

    @Test func aForeignUserIsRefused() async throws {
        let server = try await RunningServer(allowedUserIDs: [4_000_000], router: echoRouter())
        let client = AdminClient(path: server.path, timeout: .seconds(120))
        #expect(throws: AdminClientError.self) { try client.call(GuestsCommand(running: true)) }
        try await server.end()
    }

    @Test("who may only look is answered, and changes nothing")
    func onlyLooking() throws {
        var router = echoRouter()
        router.on(EventsCommand.self) { _, _ throws(AdminFailure) in
            throw AdminFailure(.notReady, "asked")
        }
        let peer = AdminPeer(processID: 1, userID: 1000, mayOnlyAsk: true)
        func answer(_ line: String) -> String {
            String(decoding: router.answer(line: Array(line.utf8), peer: peer), as: UTF8.self)
        }
        #expect(answer(#"{"id":1,"command":"events","since":0}"#).contains("asked"))
        #expect(answer(#"{"id":2,"command":"fence","host":"lab1"}"#).contains("forbidden"))
    }

    @Test("a group that the system does not know lets nobody in")
    func unknownGroup() throws {
        let path = "/tmp/hf-group-\(getpid()).sock"
        defer { UnixListener.removeFile(path) }
        #expect(try !UnixListener(at: path, sharedWith: "no-such-group-here").isShared)
    }

    @Test func anOversizeLineIsRefusedAndTheServerGoesOn() async throws {
        let server = try await RunningServer(router: echoRouter())
        let client = AdminClient(path: server.path, timeout: .seconds(120))
        let huge = String(repeating: "x", count: 2 << 20)
        #expect(throws: AdminClientError.self) { try client.call(FenceCommand(host: huge)) }
        #expect(try client.call(GuestsCommand(running: true)).message == "true true")
        try await server.end()
    }

    @Test func garbageDoesNotEndTheConnection() async throws {
        let server = try await RunningServer(router: echoRouter())
        let stream = try UnixStream.connect(to: server.path)
        let request = #"{"id":9,"command":"guests","running":true,"hasOnlyOthers":false,"hasWritten":false}"#
        let lines = Array("garbage\n\(request)\n".utf8)
        #expect(try stream.write(lines) == lines.count)
        var text = ""
        while text.split(separator: "\n").count < 2 {
            stream.wait(forWriting: false, milliseconds: 120_000)
            let more = try #require(try stream.read())
            try #require(!more.isEmpty)
            text += String(decoding: more, as: UTF8.self)
        }
        #expect(text.contains("malformed-request"))
        #expect(text.contains(#""id":9,"ok":true"#))
        try await server.end()
    }

    @Test func aSecondServerDoesNotTakeThePathOfALivingOne() async throws {
        let server = try await RunningServer(router: echoRouter())
        #expect(throws: AdminServerError.self) {
            try AdminServer(path: server.path, router: echoRouter()).run()
        }
        #expect(
            try AdminClient(path: server.path, timeout: .seconds(120)).call(GuestsCommand(running: true))
                .message == "true true"
        )
        try await server.end()
    }

    @Test("a question that holds the readers' thread does not delay a caller of the private socket")
    func separateQueues() async throws {
        let (entered, released) = (try Waker(), try Waker())
        var router = echoRouter()
        router.on(EventsCommand.self) { _, _ throws(AdminFailure) in
            entered.wake()
            _ = released.wait(until: BootClock().now() + .seconds(120))
            throw AdminFailure(.notReady, "released")
        }
        let server = try await RunningServer(router: router)
        let reader = try UnixStream.connect(to: server.path)
        _ = try reader.write(Array((#"{"id":1,"command":"events","since":0}"# + "\n").utf8))
        _ = entered.wait(until: BootClock().now() + .seconds(120))
        // These fill the shared socket's queue in the kernel.
        for _ in 0..<1100 { _ = try? UnixStream.connect(to: server.path) }
        let reply = try? AdminClient(path: server.path, timeout: .seconds(60)).call(
            GuestsCommand(running: true)
        )
        #expect(reply?.message == "true true" && (try? reader.read()) == nil)
        released.wake()
        try await server.end()
    }

    @Test("a user gets a burst and then a fifth of the time, whatever other users do")
    func budget() {
        var (budget, now, served) = (ReaderBudget(), MonotonicInstant(nanoseconds: 0), 0)
        for _ in 0..<10_000 {
            let next = now + .milliseconds(10)
            if budget.allows(1, at: now) {
                budget.charge(1, from: now, to: next)
                served += 1
            }
            #expect(budget.allows(2, at: now))
            now = next
        }
        #expect((2090...2110).contains(served), "1 s, and a fifth of 100 s")
    }

    @Test("the record has the account from the kernel first, whatever the caller says")
    func author() {
        var peer = AdminPeer(processID: 1, userID: 0)
        #expect([nil, "", "root", "ada\n"].map(peer.author) == ["root", "root", "root", "root (for ada)"])
        peer.loginUserID = 65534
        #expect([nil, "root"].map(peer.author) == ["nobody", "nobody (for root)"])
        peer.loginUserID = 4_000_000
        #expect(peer.author(for: nil) == "user 4000000")
    }

    @Test func aMissingServerIsNamedInTheError() {
        let client = AdminClient(path: "/tmp/hf-nobody-listens-here.sock")
        do {
            _ = try client.call(LivesetCommand())
            Issue.record("nobody should have answered")
        } catch {
            #expect("\(error)".contains("cannot connect to /tmp/hf-nobody-listens-here.sock"))
        }
    }
}
