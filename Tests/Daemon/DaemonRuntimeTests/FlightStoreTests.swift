import DaemonAPI
import FlightFormat
import Foundation
import LinuxPlatform
import NodeRuntime
import PoolModel
import RuntimeFakes
import Synchronization
import Testing

@testable import Control
@testable import DaemonRuntime

/// The keeper with a directory of its own and the ring of a host that lives.
private final class FlightStoreBench: Sendable {
    let directory: String
    let isFencing = Atomic<Bool>(false)
    let waker: Waker
    let store: FlightStore
    let log = DaemonLog(queue: LogQueue {}, history: EventHistory(), host: "lab1")

    /// A keeper that writes by `write`; nil: to the disk.
    init(limit: Int = 8, timeout: TimeSpan = .seconds(120), write: FlightDirectory.Writing? = nil) throws {
        let directory = FileManager.default.temporaryDirectory.path() + "keeper-\(UUID().uuidString)"
        self.directory = directory
        let world = try LoopWorld(
            hostCount: 2,
            flightBytes: 1,
            authenticator: { SumAuthenticator(key: 1) }
        )
        world.run(for: .seconds(100))
        let ring = try #require(world.hosts[0].flight)
        #expect(ring.contents().count > 1)
        waker = try Waker()
        let flights =
            write.map { FlightDirectory(directory: directory, limit: limit, write: $0) }
            ?? FlightDirectory(directory: directory, limit: limit)
        store = try FlightStore(
            ring: ring,
            directory: flights,
            own: HostIndex(0),
            hostNames: ["lab1", "lab2"],
            log: log,
            waker: waker,
            timeout: timeout
        )
    }

    func start() throws {
        try store.start(delay: { .zero }) { [self] in isFencing.load(ordering: .acquiring) }
    }

    func fence() {
        isFencing.store(true, ordering: .releasing)
        WakerPair(waker, waker).wake()
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    var files: [String] { ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted() }

    func recording(_ name: String) throws -> FlightFile {
        let bytes = Array(try Data(contentsOf: URL(filePath: directory + "/" + name)))
        return try FlightFile(reading: bytes.span)
    }
}

/// Waits for something that another thread does.
private func eventually(_ what: String, _ condition: () -> Bool) {
    for _ in 0..<12_000 {
        if condition() { return }
        usleep(10_000)
    }
    Issue.record("it did not happen: \(what)")
}

/// Keeps one thread waiting until it is opened.
private final class Gate: Sendable {
    private let isOpen = Atomic<Bool>(false)
    let arrivals = Atomic<Int>(0)
    func open() { isOpen.store(true, ordering: .releasing) }
    func pass() {
        arrivals.add(1, ordering: .acquiringAndReleasing)
        while !isOpen.load(ordering: .acquiring) { usleep(2_000) }
    }
}

@Suite("Saving of flight recordings")
struct FlightStoreTests {
    @Test("a recording that is asked for is on the disk, whole, before the answer")
    func asked() throws {
        let bench = try FlightStoreBench()
        try bench.start()
        let saved = try bench.store.save()
        #expect(bench.files.count == 1)
        #expect(saved.path == bench.directory + "/" + (bench.files.first ?? ""))
        #expect(saved.path.hasSuffix("Z-asked.flight"))
        let file = try bench.recording(try #require(bench.files.first))
        #expect(file.head.reason == .asked)
        #expect(file.head.hostNames == ["lab1", "lab2"])
        #expect(file.head.product == HoldfastVersion.text)
        #expect(file.segments.count > 1)
        #expect(file.damage == nil)
    }

    @Test("a fence saves the newest segment first, and everything under the same name")
    func fence() throws {
        let writes = Mutex<[(name: String, pieces: Int)]>([])
        let bench = try FlightStoreBench { pieces, name, _ in
            writes.withLock { $0.append((name, pieces.count)) }
        }
        try bench.start()
        bench.fence()
        eventually("two writes") { writes.withLock { $0.count } == 2 }
        usleep(300_000)
        let seen = writes.withLock { $0 }
        #expect(seen.count == 2, "a fence is saved once")
        #expect(seen[0].name == seen[1].name)
        #expect(seen[0].name.hasSuffix("Z-self-fence.flight"))
        #expect(seen[0].pieces == 2)
        #expect(seen[1].pieces > 2)
    }

    @Test("a file system that hangs keeps nobody waiting: not the fence, and an operator only for a while")
    func hangs() throws {
        let gate = Gate()
        let bench = try FlightStoreBench(timeout: .seconds(1)) { _, _, _ in gate.pass() }
        try bench.start()
        // The gate is closed, so a call that waited for the disk would never return.
        bench.fence()
        eventually("the thread hangs") { gate.arrivals.load(ordering: .acquiring) == 1 }
        let asked = BootClock().now()
        let first = #expect(throws: AdminFailure.self) { try bench.store.save() }
        #expect(first?.message.hasPrefix("the recording was not on the disk within") == true)
        #expect(BootClock().now() - asked >= .seconds(1))
        // The next caller gets its answer at once, so that the control socket is not held up again and again.
        let second = #expect(throws: AdminFailure.self) { try bench.store.save() }
        #expect(second?.message.hasPrefix("an earlier save is not done yet") == true)
        gate.open()
        eventually("it goes on") { (try? bench.store.save()) != nil }
    }

    @Test("a pipe that nobody reads hangs the keeper's thread alone")
    func pipe() throws {
        let directory = FileManager.default.temporaryDirectory.path() + "pipe-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        #expect(unsafe mkfifo(directory + "/pipe", 0o600) == 0)
        let bench = try FlightStoreBench(timeout: .seconds(1)) { pieces, _, _ throws(SystemError) in
            let pipe = try Descriptor.open(directory + "/pipe", .write)
            try SmallFile.writeAll(Array(pieces.joined()), to: pipe.number, path: "pipe")
            try pipe.sync(path: "pipe")
        }
        try bench.start()
        bench.fence()
        #expect(throws: AdminFailure.self) { try bench.store.save() }
        // A reader lets the opening end; a pipe cannot be synced, which is an error like any other.
        let reader = Thread { _ = try? Data(contentsOf: URL(filePath: directory + "/pipe")) }
        reader.start()
        eventually("the failure is told") {
            bench.log.history.report(since: 0, limit: nil).events.contains {
                $0.message.hasPrefix("the flight recording could not be saved: ")
            }
        }
    }

    @Test("a full disk is reported, and costs no former recording")
    func fullDisk() throws {
        let bench = try FlightStoreBench { _, name, directory throws(SystemError) in
            throw SystemError(call: "write", subject: directory + "/" + name, code: 28)
        }
        try FileManager.default.createDirectory(atPath: bench.directory, withIntermediateDirectories: true)
        try Data([1]).write(to: URL(filePath: bench.directory + "/20260101T000000.000Z-asked.flight"))
        try bench.start()
        do throws(AdminFailure) {
            _ = try bench.store.save()
            Issue.record("it was saved")
        } catch {
            #expect(error.code == .failed)
            #expect(error.message.contains("No space left on device (ENOSPC)"))
        }
        #expect(bench.files == ["20260101T000000.000Z-asked.flight"])
    }

    @Test("the configured number of newest recordings is kept for each reason")
    func bounded() throws {
        let bench = try FlightStoreBench(limit: 2)
        try FileManager.default.createDirectory(atPath: bench.directory, withIntermediateDirectories: true)
        for year in 2001...2004 {
            for reason in ["asked", "self-fence"] {
                let name = "\(year)0101T000000.000Z-\(reason).flight"
                try Data([1]).write(to: URL(filePath: bench.directory + "/" + name))
            }
        }
        try Data([1]).write(to: URL(filePath: bench.directory + "/notes.txt"))
        try bench.start()
        let saved = try bench.store.save()
        let asked = bench.files.filter { $0.hasSuffix("-asked.flight") }
        #expect(asked.count == 2)
        #expect(asked.first == "20040101T000000.000Z-asked.flight")
        #expect(saved.path.hasSuffix(asked.last ?? "-"))
        #expect(bench.files.filter { $0.hasSuffix("-self-fence.flight") }.count == 4)
        #expect(bench.files.contains("notes.txt"))
    }
}
