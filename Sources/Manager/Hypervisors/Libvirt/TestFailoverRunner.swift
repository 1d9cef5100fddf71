import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Starts test VMs and the test domain, and follows the versions of this host's software, on one thread.
final class TestFailoverRunner: Sendable {
    struct SharedState {
        var vms: [String: TrackedVM] = [:]
        var hasChanged = false
        var schedule = TestFailoverSchedule()
        /// The memory that each VM needs with its emulator, in MiB.
        var sizes: [String: Int] = [:]
        var versions = HypervisorVersions()
        /// The QEMU version of each emulator whose program an upgrade has replaced since its start.
        var replacedEmulators: [ProcessIdentity: [Int]] = [:]
        /// The test failover that is ordered or under way.
        var testFailover: (uuid: String, isAwaited: Bool, begun: MonotonicInstant)?
        var isAborted = false
        /// libvirt has been asked for a test VM in this test failover.
        var hasAsked = false
        var outcome = TestFailoverOutcome(.notTried, "has made no test failover")
        /// What this host reports, and since when.
        var proofs: TestFailoverTimes?
        var failures: [String: String] = [:]
        var publishedAt = MonotonicInstant.distantPast
        var test = TestDomain()
        var isStartingVMs = false
        var isClosed = false

        mutating func publish(now: MonotonicInstant) {
            let current = schedule.current
            let times = current.filter { $0.value.error == nil }.mapValues(\.wallSeconds)
            proofs = times.isEmpty ? nil : TestFailoverTimes(times)
            publishedAt = now
            failures = current.compactMapValues(\.error)
        }
    }

    /// What the thread has worked out of one definition.
    private struct Shape {
        let definition: String
        let hash: UInt64
        let software: [String]
        let memoryMiB: Int
        /// The types of the domain and of its consoles.
        let types: Set<String>
    }

    let shared = Mutex(SharedState())
    private let waker: Waker
    private let monitor: LibvirtMonitor
    private let inspector: Inspector
    private let emulator: Emulator
    private let uri: String
    private let stateDirectory: String
    /// Whether libvirt runs on this host's files, and so can start emulators.
    private let isLocal: Bool
    let uuid: String
    private let clock = BootClock()

    /// How long a test failover waits for storage, and for the report of the VM's host on its devices.
    private static let identityWait = TimeSpan.seconds(8)
    private static let fileName = "test-failovers.json"
    private static let softwareInterval = TimeSpan.seconds(60)
    /// How long results are batched, because each change of a report wakes every manager of the pool.
    private static let batchInterval = TimeSpan.seconds(600)

    /// The test VM's directory, in a place that QEMU's user reaches and libvirt's security drivers permit.
    ///
    /// Only root can write the directory above it, because libvirt would follow a link in a disk's place.
    private var directory: String { "/var/lib/libvirt/\(TestVM.name)-\(uuid.suffix(12))" }

    init(_ address: LibvirtAddress, monitor: LibvirtMonitor, inspector: Inspector, directory: String)
        throws(SystemError)
    {
        self.inspector = inspector
        emulator = Emulator(runDirectory: address.runDirectory, guestCgroup: nil)
        uri = address.uri
        isLocal = address.directories != nil
        self.monitor = monitor
        stateDirectory = directory
        uuid =
            TestVM.uuidPrefix
            + String(TestFailoverTimes.hash(address.migrationURI) | 1 << 63, radix: 16).suffix(12)
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-test-vms") { [self] in run() }
    }

    func change(_ body: (inout SharedState) -> Void) {
        shared.withLock { body(&$0) }
        waker.wake()
    }

    private func run() {
        // Without the file, every VM is tried again.
        let bytes =
            (try? SmallFile.read("\(stateDirectory)/\(TestFailoverRunner.fileName)", limit: 16 << 20)) ?? []
        let entries =
            (try? JSONDecoder().decode([String: TestFailoverSchedule.Entry].self, from: Data(bytes))) ?? [:]
        shared.withLock { $0.schedule.entries = entries }
        var (shapes, lookedAt) = ([String: Shape](), MonotonicInstant.distantPast)
        var tested: XMLTree?
        var times: [String: Int64] = [:]
        weak var known: LibvirtConnection?
        while !shared.withLock({ $0.isClosed }) {
            let testFailover = shared.withLock { $0.testFailover }
            var pause = TimeSpan.milliseconds(200)
            if let connection = monitor.connection {
                let isNew = exchange(&known, with: connection) !== connection
                if isNew { clear(connection) }
                if shared.withLock({ exchange(&$0.hasChanged, with: false) }) || isNew || testFailover != nil
                    || clock.now() - lookedAt >= TestFailoverRunner.softwareInterval
                    || times.contains(where: { (try? FileStatus.of($0.key).modified) != $0.value })
                {
                    times = look(connection, &shapes, isNew: isNew)
                    lookedAt = clock.now()
                }
                if isNew { tested = nil }
                pause = testFailover == nil ? testIfDue(shapes, &tested, connection) : .zero
            }
            if let testFailover { carryOut(testFailover.uuid, isAwaited: testFailover.isAwaited) }
            _ = waker.wait(until: clock.now() + pause)
        }
    }

    /// Starts the test domain if it is due or differs from `tested`, and returns when to ask again.
    private func testIfDue(
        _ shapes: [String: Shape],
        _ tested: inout XMLTree?,
        _ connection: LibvirtConnection
    )
        -> TimeSpan
    {
        guard isLocal, !shapes.isEmpty else {
            // Without VMs no test runs, so the last result would be overdue when the next VM comes.
            shared.withLock { $0.test = TestDomain() }
            return .seconds(10)
        }
        let (test, isStartingVMs) = shared.withLock { ($0.test, $0.isStartingVMs) }
        // Ask only for what a VM needs that this host could run, or one VM would fail the check for all.
        let obstacles = inspector.obstacles
        let types = Set(shapes.flatMap { obstacles[$0] == nil ? $1.types : [] })
        let tree = TestDomain.tree(
            uuid: uuid,
            type: types.contains("kvm") ? "kvm" : "qemu",
            consoles: types.intersection(["vnc", "spice"]),
            partition: TestDomain.partition
        )
        let begun = clock.now()
        guard begun >= test.dueAt || tree != tested else { return min(test.dueAt - begun, .seconds(10)) }
        if isStartingVMs, let last = test.last, begun - last.at < TestDomain.longestInterval {
            return .seconds(1)
        }
        tested = tree
        shared.withLock { $0.test.begin(now: begun) }
        let (result, now) = (startTestDomain(tree, connection), clock.now())
        shared.withLock { $0.test.record(connection.isAlive ? result : nil, begun: begun, now: now) }
        return .milliseconds(200)
    }

    private func startTestDomain(_ tree: XMLTree, _ connection: LibvirtConnection) -> CheckResult {
        // A real start writes several files, so one free block is not enough.
        let name = "test-domain.data"
        defer { try? SmallFile.remove(stateDirectory + "/" + name) }
        do throws(SystemError) {
            try WholeFile.write([[UInt8](repeating: 0xFF, count: 1 << 16)], as: name, in: stateDirectory)
        } catch { return .failed(.cannotStartDomains(error: error.description)) }
        connection.removeTestVM()
        defer { connection.removeTestVM() }
        do throws(LibvirtError) { try connection.createTestVM(tree.document) } catch {
            let message = error.description.singleLine(limit: 260)
            // The operator's hook may refuse every domain that it does not know.
            return error.description.contains("Hook script")
                ? .unknown(.inconclusive(error: message)) : .failed(.cannotStartDomains(error: message))
        }
        return .passed
    }

    /// Brings versions and fingerprints up to date, and returns the times of the software's files.
    private func look(_ connection: LibvirtConnection, _ shapes: inout [String: Shape], isNew: Bool)
        -> [String: Int64]
    {
        let (vms, former, known) = shared.withLock { ($0.vms, $0.versions, $0.replacedEmulators) }
        var versions = connection.versions() ?? former
        versions.aliases = former.aliases
        if versions != former || isNew, let text = try? connection.capabilities() {
            versions.aliases = (try? XMLTree(parsing: text))?.machineAliases ?? [:]
        }
        let replaced = emulator.replacedVersions(known: known)
        shared.withLock { [versions] in ($0.versions, $0.replacedEmulators) = (versions, replaced) }
        shapes = vms.compactMapValues { [shapes] vm in
            if let shape = shapes[vm.uuid], shape.definition == vm.definition { return shape }
            guard let domain = try? DomainXML(vm.definition) else { return nil }
            let testVM = TestVM(for: domain, uuid: uuid, directory: directory)
            return Shape(
                definition: vm.definition,
                hash: TestFailoverTimes.hash(testVM.tree.document),
                software: testVM.software,
                memoryMiB: domain.memoryMiB + domain.overheadMiB,
                types: Set(([domain.tree] + domain.consoles).compactMap { $0.attributes["type"] })
            )
        }
        // Also use the files' times, because a distribution's update often keeps the version.
        let times = Set(shapes.values.flatMap(\.software)).reduce(into: [String: Int64]()) {
            $0[$1] = try? FileStatus.of($1).modified
        }
        let software = versions.description
        let fingerprints = shapes.mapValues {
            TestFailoverTimes.hash("\($0.hash) \(software) \($0.software.map { times[$0] ?? 0 })")
        }
        let (sizes, now) = (shapes.mapValues(\.memoryMiB), clock.now())
        let running = monitor.snapshot?.domains.filter { $0.state == .running }.map(\.uuid) ?? []
        shared.withLock { shared in
            let before = shared.schedule.current
            shared.schedule.update(fingerprints, now: now)
            // Forget the failed test failover of a VM that runs here.
            for uuid in running where before[uuid]?.error != nil { shared.schedule.entries[uuid] = nil }
            shared.sizes = sizes
            if shared.schedule.current != before
                || now - shared.publishedAt >= TestFailoverRunner.batchInterval
            {
                shared.publish(now: now)
            }
        }
        return times
    }

    private func carryOut(_ vm: String, isAwaited: Bool) {
        let (text, fingerprint) = shared.withLock {
            ($0.vms[vm]?.definition, $0.schedule.subjects[vm]?.fingerprint)
        }
        let domain = try? DomainXML(text ?? "")
        var outcome =
            domain.map(compareDisks) ?? TestFailoverOutcome(.notTried, "does not have the VM's definition")
        var isTried = false
        if let domain, outcome.result == .proved {
            let untried = outcome.untried
            outcome = attempt(TestVM(for: domain, uuid: uuid, directory: directory))
            outcome.untried += untried
            isTried = outcome.result != .notTried
        }
        let entry = (isTried ? fingerprint : nil).map {
            TestFailoverSchedule.Entry(
                fingerprint: $0,
                wallSeconds: WallClock.secondsSince1970,
                error: outcome.error
            )
        }
        let now = clock.now()
        let entries = shared.withLock { shared in
            shared.schedule.record(entry, of: vm, now: now)
            let isLast = shared.schedule.due(after: .zero, now: now, wallSeconds: WallClock.secondsSince1970)
                .allSatisfy {
                    monitor.snapshot?.domain($0) != nil
                }
            if isAwaited || isLast || entry?.error != shared.failures[vm] { shared.publish(now: now) }
            // A test VM that does not start may show a fault of the whole host.
            if outcome.result != .proved { shared.test.dueAt = min(shared.test.dueAt, now) }
            shared.testFailover = nil
            shared.hasAsked = false
            shared.outcome = outcome
            return shared.schedule.entries
        }
        guard let data = try? JSONEncoder().encode(entries) else { return }
        // If this fails, the next run of the manager repeats the test failover.
        try? WholeFile.write([Array(data)], as: TestFailoverRunner.fileName, in: stateDirectory)
    }

    /// Checks the VM's real disks, because a test VM's scratch disks cannot show a path to the wrong LUN.
    private func compareDisks(of domain: DomainXML) -> TestFailoverOutcome {
        let deadline = clock.now() + TestFailoverRunner.identityWait
        while true {
            let found = BoundedCall.within(TestFailoverRunner.identityWait) { [inspector] in
                PlacedDisks(domain, volumes: inspector.volumes).testFailover(inspector.knowledge(nil))
            }
            guard let found else {
                return TestFailoverOutcome(.notTried, "gets no answer from the VM's storage")
            }
            if found.result == .failed { inspector.checkAgain(domain.uuid) }
            guard found.result == .notTried, clock.now() < deadline, !shared.withLock({ $0.isAborted }) else {
                return found
            }
            clock.sleep(until: clock.now() + .milliseconds(250))
        }
    }

    private func attempt(_ testVM: TestVM) -> TestFailoverOutcome {
        guard let connection = try? LibvirtConnection(uri: uri) else {
            return TestFailoverOutcome(.notTried, "does not reach its libvirt")
        }
        clear(connection)
        defer { clear(connection) }
        do { try makeDisks(testVM.disks, for: HostProbe(connection, keyedDigest: nil).account) } catch {
            return TestFailoverOutcome(.notTried, "cannot make scratch disks: \(error)")
        }
        let first = start(testVM.tree, of: testVM, connection)
        guard first.result == .failed else { return first }
        // A failure rules this host out, so it counts only if a bare domain starts and the failure repeats.
        let control = start(testVM.control, of: testVM, connection)
        guard control.result == .proved else { return TestFailoverOutcome(.notTried, control.text) }
        connection.removeTestVM()
        return start(testVM.tree, of: testVM, connection)
    }

    /// Makes scratch disks that the emulator can use, whatever the umask, even if libvirt changes no owners.
    private func makeDisks(_ names: [String], for account: Account) throws {
        try Directory.makeNew(directory, permissions: 0o711)
        for name in names {
            try WholeFile.write([[UInt8](repeating: 0, count: 4096)], as: name, in: directory, owner: account)
        }
    }

    private func start(_ tree: XMLTree, of testVM: TestVM, _ connection: LibvirtConnection)
        -> TestFailoverOutcome
    {
        let gaveWay = TestFailoverOutcome(.notTried, "has broken the test failover off; try again")
        let mayAsk = shared.withLock { shared in
            if !shared.isAborted { shared.hasAsked = true }
            return !shared.isAborted
        }
        guard mayAsk else { return gaveWay }
        let begun = clock.now()
        do throws(LibvirtError) { try connection.createTestVM(tree.document) } catch {
            guard connection.isAlive, !shared.withLock({ $0.isAborted }) else { return gaveWay }
            let reason = error.description.singleLine(limit: 260)
            if let part = testVM.untried.first(where: { $0 == "<seclabel>" || $0.hasPrefix("<qemu:") }) {
                return TestFailoverOutcome(
                    .notTried,
                    "cannot start a test VM, which lacks \(part): \(reason)"
                )
            }
            // These errors say nothing about the VM, which has its own files and is known to the operator's
            // hooks.
            let own = [
                "Hook script", "Cannot allocate memory", "master var store", directory, testVM.template,
                "domain '\(TestVM.name)'", "GDBus", "Timeout was reached",
            ]
            let isOwn = own.contains { $0.map { error.description.contains($0) } == true }
            return isOwn || error.kind == .busy
                ? TestFailoverOutcome(.notTried, "cannot make a test VM: \(reason)")
                : TestFailoverOutcome(failure: reason)
        }
        var outcome = TestFailoverOutcome(
            .proved,
            "has started a test VM in \((clock.now() - begun).inMilliseconds) ms"
        )
        outcome.untried = testVM.untried
        return outcome
    }

    /// Removes a test VM with its files, also one of an earlier run.
    private func clear(_ connection: LibvirtConnection) {
        connection.removeTestVM()
        for path in [directory, "/var/lib/libvirt/swtpm/" + uuid] {
            try? Directory.remove(path)
        }
    }
}
