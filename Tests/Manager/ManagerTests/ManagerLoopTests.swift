import ByteFormat
import DaemonAPI
import FailoverPlanner
import FoundationEssentials
import LinuxPlatform
import Logging
import ManagerAPI
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout
import Synchronization
import Testing

@testable import Control
@testable import ManagerCore
@testable import ManagerRuntime

/// Three daemons that agree: a view that the test changes.
private final class AgreedPool: Sendable {
    struct View: Sendable {
        var epoch: UInt64 = 1
        var members: [Int: UInt32] = [0: 1, 1: 1, 2: 1]
        var master = 0
        var certified: [Int: UInt32] = [:]
        var isActive = true
        var phase = PhaseWord.joining
    }
    let view = Mutex(View())

    func snapshot(of own: Int) -> LivesetSnapshot {
        let view = view.withLock { $0 }
        var snapshot = LivesetSnapshot(hosts: ["lab1", "lab2", "lab3"], own: own, boot: "b")
        (snapshot.ownNumber, snapshot.isMember) = (1, view.members[own] != nil)
        (snapshot.poolState, snapshot.epoch, snapshot.members) = (
            view.isActive ? .active : .enabling, view.epoch, view.members
        )
        snapshot.phase = view.phase
        snapshot.liveset = Set(view.members.keys)
        snapshot.storageLive = Set(view.members.keys)
        (snapshot.master, snapshot.masterNumber) = (view.master, view.members[view.master] ?? 0)
        snapshot.isActingMaster = view.master == own
        snapshot.certificates = view.certified.map {
            CertificateReport(
                index: $0.key,
                host: "lab\($0.key + 1)",
                number: $0.value,
                clause: .tombstone,
                by: "lab2"
            )
        }
        return snapshot
    }
}

private final class AgreedDaemon: DaemonPort {
    let pool: AgreedPool
    let own: Int
    var saysRunning: Bool?
    var permits = 0

    init(_ pool: AgreedPool, _ own: Int) { (self.pool, self.own) = (pool, own) }

    func liveset() throws(DaemonFailure) -> LivesetSnapshot { pool.snapshot(of: own) }
    func report(_ guests: GuestsCommand) throws(DaemonFailure) { saysRunning = guests.running }
    func leave(by: String) throws(DaemonFailure) { throw DaemonFailure("not in this test") }
    func rejoin() throws(DaemonFailure) { throw DaemonFailure("not in this test") }
    func claimMastership(host: String, why: String) throws(DaemonFailure) {
        throw DaemonFailure("not in this test")
    }
    func fence(hasLostDisk: Bool) throws(DaemonFailure) { throw DaemonFailure("not in this test") }
    func permit(epoch: UInt64, masterNumber: UInt32) throws(StartRefusal) -> MonotonicInstant {
        let view = pool.view.withLock { $0 }
        guard epoch == view.epoch, saysRunning == true else { throw StartRefusal("not now") }
        permits += 1
        return BootClock().now() + .seconds(120)
    }
}

/// One host of the test: a real loop and a real storage thread.
private final class TestHost {
    let daemon: AgreedDaemon
    let driver: MemoryHypervisor
    let shared: ManagerSharedState
    let loop: ManagerLoop
    let store: RecordStore

    init(_ pool: AgreedPool, _ row: Int, statefile: String, directory: String, after former: TestHost? = nil)
        throws
    {
        let name = "lab\(row + 1)"
        daemon = AgreedDaemon(pool, row)
        driver = former?.driver ?? MemoryHypervisor()
        let waker = try Waker()
        store = try RecordStore(loopWaker: waker)
        shared = ManagerSharedState(host: name, waker: waker)
        loop = ManagerLoop(
            settings: ManagerLoop.Settings(host: name, boot: "b", readInterval: .milliseconds(50)),
            daemon: daemon,
            driver: driver,
            store: store,
            host: LinuxHost(),
            operators: shared,
            log: LoopLog(Logger(label: name) { _ in SwiftLogNoOpLogHandler() })
        )
        try loop.begin()
        let keys = try #require(RecordKeys(current: [UInt8](1...32), previous: nil))
        try store.start(
            source: StatefileSource(path: statefile),
            hostName: name,
            keys: keys,
            lockPath: directory + "/\(name).\(former == nil ? 0 : 1).lock"
        )
    }

    var guests: [String] { driver.guests().map(\.name) }
}

@Suite("Three managers on one statefile", .serialized)
struct ManagerLoopTests {
    private static func directoryWithStatefile() throws -> String {
        let directory = FileManager.default.temporaryDirectory.path + "/holdfast-loop-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        let plan = StatefilePlan(hostNames: ["lab1", "lab2", "lab3"], timing: .fast)
        var device = BlockDevice(path: directory + "/statefile", access: .exclusive, createByteCount: 4 << 20)
        var authenticator = HMACAuthenticator(current: try #require(PoolKey([UInt8](1...32))))
        _ = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
        return directory
    }

    /// Turns the loops until `condition` holds; the limit only ends a test that has failed.
    private func eventually(_ hosts: [TestHost], _ condition: () -> Bool) -> Bool {
        let deadline = BootClock().now() + .seconds(120)
        while BootClock().now() < deadline {
            for host in hosts { _ = host.loop.turn() }
            if condition() { return true }
            BootClock().sleep(until: BootClock().now() + .milliseconds(5))
        }
        return false
    }

    @Test(
        "a report has the daemon's newest phase, and not that of the last survey",
        arguments: [(PhaseWord.disabled, PhaseWord.member), (.member, .disabled)]
    )
    func phase(surveyed: PhaseWord, newest: PhaseWord) throws {
        let directory = try Self.directoryWithStatefile()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let pool = AgreedPool()
        pool.view.withLock { $0.phase = newest }
        let host = try TestHost(pool, 0, statefile: directory + "/statefile", directory: directory)
        var services = ServiceView()
        services.facts = HostFacts(daemonError: "")
        services.facts?.phase = surveyed
        host.shared.publish(services)
        var written: PhaseWord? { host.shared.view.core?.payloads[0]?.report.facts?.phase }
        #expect(eventually([host]) { written != nil })
        #expect(written == newest)
    }

    @Test(
        "a host that reports its membership keeps a disabled pool on, unless it was removed",
        arguments: [("lab2", false), ("", true)]
    )
    func lastReport(name: String, isOff: Bool) throws {
        let state = LoopState(
            settings: ManagerLoop.Settings(host: "lab1", boot: "b", readInterval: .seconds(1)),
            daemon: AgreedDaemon(AgreedPool(), 0),
            driver: MemoryHypervisor(),
            host: LinuxHost(),
            operators: ManagerSharedState(host: "lab1", waker: try Waker()),
            log: LoopLog(Logger(label: "lab1") { _ in SwiftLogNoOpLogHandler() })
        )
        var report = ManagerReport(host: 1, boot: "b")
        report.facts = HostFacts(daemonError: "")
        report.facts?.phase = .member
        let area = AreaContent.payload(sequence: 1, RecordPayload(report: report, master: nil))
        state.core = ManagerState(host: 0, boot: "b", content: .blank, budget: RecordBudget(bytes: 1 << 18))
        state.core?.learn(AreaReading(number: 1, areas: [.blank, area]), now: BootClock().now())
        state.view.hosts = ["lab1", name]
        state.view.liveset = LivesetSnapshot(hosts: state.view.hosts, own: 0, boot: "b")
        state.view.liveset?.poolState = .disabled
        #expect(RecordReader(state, store: try RecordStore(loopWaker: Waker())).isOff == isOff)
    }

    @Test("a request to every host stands until each has answered, also in a pool that is not active")
    func task() throws {
        let directory = try Self.directoryWithStatefile()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let pool = AgreedPool()
        pool.view.withLock { $0.isActive = false }
        let hosts = try (0..<3).map {
            try TestHost(pool, $0, statefile: directory + "/statefile", directory: directory)
        }
        let id = hosts[1].shared.ask(AuditRequest(), by: "test")
        #expect(hosts[1].shared.ask(AuditRequest(), by: "another") == id)
        for (row, host) in hosts.enumerated() {
            #expect(
                eventually(hosts) {
                    hosts[1].shared.view.answers(to: id).count == row
                        && host.shared.view.tasks.map(\.id) == [id]
                }
            )
            var services = ServiceView()
            services.answers = [HostAnswer(id: id, isAccepted: row != 2, text: "")]
            host.shared.publish(services)
        }
        #expect(eventually(hosts) { hosts.allSatisfy(\.shared.view.tasks.isEmpty) })
        guard case .answered(let answer) = hosts[1].shared.progress(of: id) else {
            Issue.record("the request has no answer")
            return
        }
        #expect(answer.byHost?.mapValues(\.isAccepted) == ["lab1": true, "lab2": true, "lab3": false])
    }

    @Test("the time that a manager spends on one VM does not make the other hosts late for the next")
    func slowProtection() throws {
        let directory = try Self.directoryWithStatefile()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let pool = AgreedPool()
        let hosts = try (0..<3).map {
            try TestHost(pool, $0, statefile: directory + "/statefile", directory: directory)
        }
        let own = hosts[0]
        own.driver.stored = ["db": "db", "web": "web"]
        own.driver.nextCheckTime = AreaMonitor.lateness + .seconds(1)
        #expect(
            eventually(hosts) {
                (1...2).allSatisfy { own.shared.view.core?.payloads[$0]?.report.homes?.others != nil }
            }
        )
        let request = ProtectionRequest(host: "lab1", uuids: ["db", "web"], spec: VMSpec())
        let id = own.shared.ask(request, by: "test")
        #expect(eventually(hosts) { own.shared.view.core?.newestRecord?.vm("db") != nil })
        #expect(own.shared.view.core?.newestRecord?.vm("web") != nil, "\(own.shared.progress(of: id))")
    }

    @Test(
        "a registered VM runs once, is restarted elsewhere under a certificate, and is stopped on request"
    )
    func wholeWay() throws {
        let directory = try Self.directoryWithStatefile()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let statefile = directory + "/statefile"
        let pool = AgreedPool()
        var hosts = try (0..<3).map { try TestHost(pool, $0, statefile: statefile, directory: directory) }

        var request = Registration.sample(
            name: "db",
            memoryMiB: 100,
            definition: "db"
        )
        (request.spec.priority, request.host) = (.restart, 0)
        // Asked on a host that is not master.
        let id = hosts[2].shared.ask(request, by: "test")
        #expect(eventually(hosts) { hosts[0].guests == ["db"] })
        #expect(
            eventually(hosts) {
                if case .answered(let answer) = hosts[2].shared.progress(of: id) {
                    answer.isAccepted
                } else {
                    false
                }
            }
        )
        let list = { (host: TestHost) in
            host.shared.view.core?.newestRecord?.vm("db")
        }
        #expect(eventually(hosts) { list(hosts[1])?.startOrders.first?.isRunning == true })
        #expect(hosts[0].daemon.saysRunning == true)
        #expect(hosts[1].daemon.saysRunning == false)

        // The manager of the host that runs it restarts: the guest goes on and is not started again.
        let permits = hosts[0].daemon.permits
        let former = hosts[0]
        hosts[0] = try TestHost(pool, 0, statefile: statefile, directory: directory, after: former)
        #expect(hosts[0].guests == ["db"])
        #expect(eventually(hosts) { hosts[0].shared.view.core?.role == .acting(epoch: 1) })
        #expect(permits == 1)
        #expect(hosts[0].daemon.permits == 0)

        // lab1 dies with its guest; lab2 becomes master and certifies it.
        former.driver.kill("db")
        let survivors = [hosts[1], hosts[2]]
        pool.view.withLock { view in
            view.members[0] = nil
            (view.epoch, view.master, view.certified) = (2, 1, [0: 1])
        }
        #expect(eventually(survivors) { survivors.flatMap(\.guests) == ["db"] })
        #expect(
            eventually(survivors) {
                list(survivors[1])?.startOrders.first.map { $0.host > 0 && $0.isRunning } == true
            }
        )
        let ordered = survivors[1].shared.view.core?.newestRecord?.history.entries.last {
            $0.kind == .ordered
        }
        #expect(ordered?.proofs.map(\.clause) == [.tombstone])
        #expect(ordered?.proofs.first?.host == "lab1")

        // Stopped on request, and forgotten.
        _ = survivors[0].shared.ask(.stop(name: "db", isForced: false), by: "test")
        #expect(eventually(survivors) { survivors.flatMap(\.guests).isEmpty })
        #expect(eventually(survivors) { list(survivors[0])?.startOrders.isEmpty == true })
        #expect(survivors.allSatisfy { $0.daemon.saysRunning == false })
        _ = survivors[1].shared.ask(RemoveRequest(name: "db"), by: "test")
        #expect(eventually(survivors) { list(survivors[0]) == nil })
    }

    /// Runs `body` on two hosts, once the VM `db` runs on lab1.
    private func withRunningVM(_ body: (AgreedPool, [TestHost], VMEntry) throws -> Void) throws {
        let directory = try Self.directoryWithStatefile()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let pool = AgreedPool()
        pool.view.withLock { $0.members[2] = nil }
        let hosts = try (0..<2).map {
            try TestHost(pool, $0, statefile: directory + "/statefile", directory: directory)
        }
        var request = Registration.sample(name: "db", memoryMiB: 100, definition: "db /pool/db.img")
        request.host = 0
        _ = hosts[0].shared.ask(request, by: "test")
        var vm: VMEntry? { hosts[1].shared.view.core?.newestRecord?.vm("db") }
        #expect(eventually(hosts) { vm?.startOrders.first?.isRunning == true })
        try body(pool, hosts, try #require(vm))
    }

    @Test(
        "a survivor reports the storage counters of an absent host, whose own report goes when it is removed"
    )
    func countersOfAnAbsentHost() throws {
        try withRunningVM { pool, hosts, vm in
            var homes = DiskHomes(host: 0, order: vm.startOrders[0].orderID.number)
            homes.files["/pool/db.img"] = DiskHomes.File(device: .anonymous)
            homes.files["/pool/db.img"]?.counter = "first"
            hosts[0].driver.inspection.homes = [vm.uuid: homes]
            hosts[0].driver.checks.counters = ["first": 7, "unused": 3]
            var core: ManagerState? { hosts[1].shared.view.core }
            func counters(_ row: Int) -> [String: Int64]? { core?.payloads[row]?.report.progress?.counters }
            #expect(
                eventually(hosts) {
                    counters(0)?["first"] == 7 && core?.newestRecord?.vm("db")?.storage.homes == homes
                }
            )
            pool.view.withLock { ($0.members[0], $0.epoch, $0.master) = (nil, 2, 1) }
            #expect(eventually([hosts[1]]) { core?.role == .acting(epoch: 2) })
            hosts[1].driver.checks.counters = ["second": 1]
            #expect(eventually([hosts[1]]) { counters(1)?["second"] == 1 })
            #expect(counters(1) == ["first": 7, "second": 1])
        }
    }

    @Test("many new VMs without results neither lengthen a report nor cost an older VM its pass")
    func manyPendingVMs() throws {
        try withRunningVM { _, hosts, vm in
            let passed = DriverChecks.Dated(.passed, at: BootClock().now())
            hosts[1].driver.checks.vms[vm.uuid] = DriverChecks.VM(
                definitionHash: vm.definitionHash,
                disks: passed,
                network: passed,
                start: passed
            )
            var core: ManagerState? { hosts[1].shared.view.core }
            var report: StandbyReport? { core?.payloads[1]?.report.hypervisor?.standby }
            #expect(eventually(hosts) { report?.results(of: vm).hasPassed == true })
            for name in (0..<40).map({ "new\($0)" }) {
                _ = hosts[0].shared.ask(
                    Registration.sample(name: name, memoryMiB: 1, definition: name),
                    by: "test"
                )
                #expect(eventually(hosts) { core?.newestRecord?.vm(name) != nil })
            }
            let version = try #require(core?.newestRecord?.version)
            #expect(eventually(hosts) { core?.payloads[1]?.report.seen ?? .zero >= version })
            let (vms, last) = (try #require(core?.newestRecord?.vms), try #require(report))
            #expect(vms.filter { last.results(of: $0).hasPassed }.map(\.name) == ["db"])
            #expect(last.exceptions.count <= 32)
        }
    }

    /// One call from another thread, while this one turns the loops.
    private func call<Command: AdminCommand>(
        _ command: Command,
        at path: String,
        _ hosts: [TestHost]
    ) -> Result<Command.Reply, AdminClientError>? {
        let box = Box<Result<Command.Reply, AdminClientError>>()
        let caller = try? PlatformThread.start(name: "caller") {
            let client = AdminClient(path: path, timeout: .seconds(120))
            do throws(AdminClientError) {
                box.put(.success(try client.call(command)))
            } catch {
                box.put(.failure(error))
            }
        }
        _ = eventually(hosts) { box.value != nil }
        caller?.join()
        return box.value
    }

    /// Asks for a change, and again until the master has answered.
    private func request(
        _ request: some Request,
        at path: String,
        _ hosts: [TestHost]
    ) -> Result<RequestStatus, AdminClientError>? {
        var result = call(SubmitCommand(request, by: nil), at: path, hosts)
        while case .success(let status)? = result, status.state == .pending {
            result = call(RequestStatusCommand(id: status.id), at: path, hosts)
        }
        return result
    }

    /// Several managers of one pool, lab1 acting as its master behind a control socket.
    private func withSocket(hostCount: Int, _ body: (String, [TestHost]) throws -> Void) throws {
        let directory = try Self.directoryWithStatefile()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let statefile = directory + "/statefile"
        let pool = AgreedPool()
        let hosts = try (0..<hostCount).map {
            try TestHost(pool, $0, statefile: statefile, directory: directory)
        }
        let shared = hosts[0].shared
        #expect(eventually(hosts) { shared.view.core?.role == .acting(epoch: 1) })
        #expect(
            eventually(hosts) {
                shared.view.core?.payloads.values.filter { $0.report.epoch == 1 }.count == hostCount
            }
        )
        let server = AdminServer(path: directory + "/manager.sock", router: ManagerRouter.make(shared))
        let opened = Box<Bool>()
        let thread = try PlatformThread.start(name: "socket") {
            try? server.run(opened: { opened.put(true) })
        }
        #expect(eventually(hosts) { opened.value == true })
        defer {
            server.stop()
            thread.join()
        }
        try body(server.path, hosts)
    }

    @Test("a backup that is longer than a request may be comes in over the socket, piece by piece")
    func largeBackup() throws {
        var backup = PoolBackupTests.large(200)
        for (index, vm) in backup.vms.enumerated() {
            backup.vms[index].definition = "\(vm.name) \(vm.definition)"
        }
        #expect(try JSONEncoder().encode(backup).count > AdminFraming.requestLimitBytes)
        try withSocket(hostCount: 1) { path, hosts in
            let portions = backup.portions { try? $0.jsonBytes().count }
            // What is in already does no harm when the command is run again.
            for portion in portions + portions.prefix(1) {
                let status = try request(portion, at: path, hosts)?.get()
                #expect(status?.state == .accepted, "\(status?.message ?? "no answer")")
            }
            #expect(hosts[0].shared.view.core?.newestRecord?.vms.count == 200)
        }
    }

    @Test("the control socket registers, lists, explains and refuses")
    func socket() throws { try withSocket(hostCount: 3, talk) }

    private func talk(_ path: String, _ hosts: [TestHost]) throws {
        let shared = hosts[0].shared
        func call<Command: AdminCommand>(_ command: Command) -> Result<Command.Reply, AdminClientError>? {
            self.call(command, at: path, hosts)
        }
        let spec = try VMSpec().applying(["memory": "64", "ha-restart-priority": "restart"])
        var register = Registration(name: "web", spec: spec, definition: "web")
        register.host = try call(HostRowCommand(host: "lab2"))?.get().row
        #expect((try request(register, at: path, hosts)?.get())?.state == .accepted)
        #expect(eventually(hosts) { hosts[1].guests == ["web"] })
        #expect(
            eventually(hosts) {
                shared.view.core?.newestRecord?.vm("web")?.startOrders.first?.isRunning == true
            }
        )
        let vm = try call(VMListCommand())?.get().vms.first
        #expect(vm?.state == .running)
        #expect(vm?.host == "lab2")
        let why = try call(VMWhyCommand(vm: "web"))?.get()
        #expect(why?.vm.reason == VMStatus.running(host: "lab2").reason)
        // This driver checks nothing, so only the capacity has passed.
        #expect(why?.standbys.first?.checks.map(\.result) == [.unknown, .unknown, .unknown, .passed])
        #expect(why?.messages.first == "web runs on lab2")
        #expect(try call(HistoryCommand())?.get().entries.map(\.kind) == [.request, .ordered, .running])
        #expect(try call(HostWhyCommand(host: "lab2"))?.get().vms.map(\.name) == ["web"])
        #expect(try call(ManagerStatusCommand())?.get().role == .acting)
        guard case .failure(.refused(let failure))? = request(RemoveRequest(name: "web"), at: path, hosts)
        else {
            Issue.record("a running VM was removed")
            return
        }
        #expect(failure.code == .refusedByMaster)
        #expect(failure.message.contains("is on; stop it first"))
        guard case .failure(.refused(let unknown))? = call(VMWhyCommand(vm: "none")),
            case .failure(.refused(let missing))? = request(StartRequest(name: "none"), at: path, hosts)
        else {
            Issue.record("an unknown VM was explained or started")
            return
        }
        #expect(unknown.code == .unknownVM && missing.code == .unknownVM)
    }
}

/// A place for a value of another thread.
private final class Box<Value: Sendable>: Sendable {
    private let content = Mutex<Value?>(nil)
    var value: Value? { content.withLock { $0 } }
    func put(_ value: Value) { content.withLock { $0 = value } }
}
