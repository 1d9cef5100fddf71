import ManagerAPI
import PoolModel

/// The rules that the driver must follow, one per case; they are tested on the real hypervisor.
package enum DriverContract: String, CaseIterable, Sendable {
    /// Without a permit, or with a lease that ended, nothing runs and nothing is left.
    case refusedStart = "a refused start leaves nothing"
    /// A permitted guest runs, is listed with its order and incarnation, and is never started twice.
    case start = "a permitted start is listed, and no second one is made"
    /// A definition that cannot be used starts nothing.
    case badDefinition = "an impossible definition starts nothing"
    /// A stopped guest ends as stopped, with its order.
    case stop = "a guest that is asked to stop ends as stopped"
    /// A killed guest also ends as stopped.
    case kill = "a killed guest ends as stopped"
    /// The next run of the manager finds the guest.
    case adoption = "the next manager finds the guest with its order"
    /// An incoming guest does not run, and can be cancelled.
    case prepareIncoming = "a guest that comes in does not run, and can be taken back"
    /// A migrating guest never runs twice, and does not run on the destination before `resume`.
    case migrateOut = "a guest that is handed over runs on one host at every moment"
    /// After a migration to an invalid address the guest keeps running.
    case lostMigration = "a handover to nowhere leaves the guest running"

    /// What the driver does wrong; empty when it keeps the clause.
    package func violations(on ground: any DriverGround) throws -> [String] {
        let testFailover = try DriverCase(ground)
        defer { testFailover.clear() }
        switch self {
        case .refusedStart: try testFailover.refusedStart()
        case .start: try testFailover.start()
        case .badDefinition: testFailover.badDefinition()
        case .stop: try testFailover.stop(byForce: false)
        case .kill: try testFailover.stop(byForce: true)
        case .adoption: try testFailover.adoption()
        case .prepareIncoming: try testFailover.prepareIncoming()
        case .migrateOut: try testFailover.migrateOut()
        case .lostMigration: try testFailover.lostMigration()
        }
        return testFailover.violations
    }
}

/// One clause under test.
final class DriverCase {
    let ground: any DriverGround
    private(set) var violations: [String] = []
    private(set) var drivers: [any HypervisorDriver] = []
    private static let name = "contract"

    init(_ ground: any DriverGround) throws {
        self.ground = ground
        for host in 0..<2 {
            let driver = try ground.makeDriver(host: host)
            _ = try driver.findGuests()
            drivers.append(driver)
        }
    }

    func clear() {
        for driver in drivers {
            for guest in driver.guests() { try? driver.kill(guest.name) }
            _ = eventually {
                _ = driver.ended()
                return driver.guests().isEmpty
            }
        }
    }

    // MARK: Help

    private func expect(_ isKept: Bool, _ violation: @autoclosure () -> String) {
        if !isKept { violations.append(violation()) }
    }

    private func eventually(_ condition: () -> Bool) -> Bool { ground.timeout.wait(until: condition) }

    private func order(_ definition: String) -> GuestSpec {
        GuestSpec(
            name: DriverCase.name,
            uuid: ground.uuid,
            memoryMiB: 64,
            definition: definition,
            orderID: "e3-17",
            incarnation: IncarnationNumber(5)
        )
    }

    private func isExecuting(_ host: Int) -> Bool { ground.isExecuting(DriverCase.name, host: host) }

    private func state(_ driver: any HypervisorDriver) -> Guest? {
        driver.guests().first { $0.name == DriverCase.name }
    }

    /// Starts a guest on host 0; a driver that needs time is asked again, as the manager does.
    private func start(
        _ definition: String,
        permit: () throws(StartRefusal) -> MonotonicInstant = { .distantFuture }
    ) throws(HypervisorError) {
        try drivers[0].begin(order(definition), timeout: ground.timeout, permit: permit) {
            expect(state(drivers[0]) != nil, "a guest that is being started is not listed")
        }
    }

    /// Resumes the guest that migrated to host 1.
    private func resume(_ permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError) {
        let driver = drivers[1]
        try driver.insist(on: DriverCase.name, timeout: ground.timeout) { () throws(HypervisorError) in
            try driver.resume(ground.uuid, permit: permit)
        }
    }

    private func end(of host: Int = 0) -> GuestEnd? {
        var ends: [GuestEnd] = []
        _ = eventually {
            ends += drivers[host].ended()
            return !ends.isEmpty
        }
        return ends.first
    }

    // MARK: Clauses

    func refusedStart() throws {
        let definition = ground.definition(.runs)
        do {
            try start(definition) { () throws(StartRefusal) in throw StartRefusal("no") }
            expect(false, "a start without a permit was no error")
        } catch { expect(error == .notPermitted("no"), "a refused start gave: \(error)") }
        do {
            try start(definition) { .distantPast }
            expect(false, "a start after the end of the lease was no error")
        } catch {
            if case .notPermitted = error {} else { expect(false, "a lease that ended gave: \(error)") }
        }
        expect(eventually { state(drivers[0]) == nil }, "a refused start left a guest")
        expect(!isExecuting(0), "a refused start executes")
    }

    func start() throws {
        try start(ground.definition(.runs))
        expect(eventually { isExecuting(0) }, "a permitted start does not execute")
        expect(eventually { state(drivers[0])?.state == .running }, "it is not listed as running")
        let guest = state(drivers[0])
        expect(guest?.orderID == "e3-17", "it is listed with order \(guest?.orderID ?? "none")")
        expect(guest?.incarnation == IncarnationNumber(5), "it is listed with another incarnation")
        do {
            try start(ground.definition(.runs))
            expect(false, "a second start was no error")
        } catch {
            if case .stillRuns = error {} else { expect(false, "a second start gave: \(error)") }
        }
        expect(isExecuting(0), "the refused second start ended the first")
    }

    func badDefinition() {
        let definition = ground.definition(.impossible)
        do {
            try start(definition)
            expect(false, "an impossible definition was no error")
        } catch {
            switch error {
            case .badDefinition, .failed: break
            case .notPermitted, .preparing, .stillRuns, .unusable, .locked, .held:
                expect(false, "it gave: \(error)")
            }
        }
        expect(eventually { state(drivers[0]) == nil }, "an impossible definition left a guest")
    }

    func stop(byForce: Bool) throws {
        try start(ground.definition(.runs))
        expect(eventually { isExecuting(0) }, "it does not execute")
        if byForce {
            try drivers[0].kill(ground.uuid)
        } else {
            try drivers[0].stop(ground.uuid, grace: .seconds(2))
        }
        let end = end()
        expect(end?.cause == .stopped, "it ended as \(end.map { "\($0.cause)" } ?? "nothing")")
        expect(end?.orderID == "e3-17", "its end names order \(end?.orderID ?? "none")")
        expect(!isExecuting(0) && state(drivers[0]) == nil, "it is reported as ended but is still there")
        try drivers[0].kill("not-there")
        try drivers[0].stop("not-there", grace: .seconds(1))
    }

    func adoption() throws {
        try start(ground.definition(.runs))
        expect(eventually { isExecuting(0) }, "it does not execute")
        let next = try ground.makeDriver(host: 0)
        _ = try next.findGuests()
        drivers.append(next)
        let found = state(next)
        expect(found?.orderID == "e3-17", "the next manager finds \(found.map { "\($0)" } ?? "nothing")")
        expect(found?.incarnation == IncarnationNumber(5), "it finds another incarnation")
        expect(isExecuting(0), "the adoption ended it")
    }

    func prepareIncoming() throws {
        let definition = ground.definition(.runs)
        try drivers[1].awaitIncoming(order(definition), timeout: ground.timeout)
        expect(state(drivers[1])?.state == .incoming, "it is not listed as incoming at once")
        expect(eventually { state(drivers[1])?.address != nil }, "it never gives an address")
        expect(!isExecuting(1), "it executes although nobody resumed it")
        try drivers[1].kill(ground.uuid)
        expect(end(of: 1)?.orderID == "e3-17", "after a cancel, it does not end with its order")
        expect(state(drivers[1]) == nil, "after a cancel, it is still listed")
    }

    func migrateOut() throws {
        let definition = ground.definition(.runs)
        try start(definition)
        expect(eventually { isExecuting(0) }, "it does not execute")
        try drivers[1].awaitIncoming(order(definition), timeout: ground.timeout)
        guard eventually({ state(drivers[1])?.address != nil }), let address = state(drivers[1])?.address
        else {
            return expect(false, "the destination never gives an address")
        }
        try drivers[0].migrateOut(ground.uuid, to: address)
        let end = end()
        expect(end?.cause == .migratedOut, "the source reports \(end.map { "\($0)" } ?? "nothing")")
        expect(!isExecuting(0), "it still executes on the source")
        expect(!isExecuting(1), "it executes on the destination before it is resumed")
        do {
            try resume { () throws(StartRefusal) in throw StartRefusal("no") }
            expect(false, "resuming without a permit was no error")
        } catch { expect(error == .notPermitted("no"), "resuming without a permit gave: \(error)") }
        expect(state(drivers[1])?.state == .incoming && !isExecuting(1), "a refusal changed its state")
        try resume { .distantFuture }
        expect(eventually { isExecuting(1) }, "after resume, it does not execute")
        expect(
            eventually { state(drivers[1])?.state == .running },
            "after resume, it is not listed as running"
        )
    }

    func lostMigration() throws {
        try start(ground.definition(.runs))
        expect(eventually { isExecuting(0) }, "it does not execute")
        var isReported = false
        do {
            try drivers[0].migrateOut(ground.uuid, to: "nowhere:0")
            isReported = eventually {
                _ = drivers[0].ended()
                return !drivers[0].failedMigrations().isEmpty
            }
        } catch { isReported = true }
        expect(isReported, "the failed migration is not reported")
        expect(eventually { state(drivers[0])?.state == .running }, "it is not listed as running")
        expect(isExecuting(0), "it does not keep running")
    }
}
