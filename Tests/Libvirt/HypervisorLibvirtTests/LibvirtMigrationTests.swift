import Glibc
import HypervisorContract
import LabPlatform
import LabWorld
import LinuxPlatform
import ManagerAPI
import PoolModel
import Testing

extension LibvirtTests {
    /// Migrations that are cut off: the VM runs on one host at every moment.
    @Suite("A migration whose source or destination dies never leaves two running")
    struct LibvirtMigrationTests {
        private let ground: LibvirtGround
        private let clock = BootClock()
        private let drivers: [any HypervisorDriver]
        private let name = "contract"

        init() throws {
            let ground = try LibvirtGround()
            self.ground = ground
            drivers = try [0, 1].map { host in
                let driver = try ground.makeDriver(host: host)
                _ = try driver.findGuests()
                return driver
            }
        }

        private func order(_ orderID: String) -> GuestSpec {
            GuestSpec(
                name: name,
                uuid: LibvirtGround.uuid,
                memoryMiB: 64,
                definition: LibvirtGround.definition,
                orderID: orderID,
                incarnation: IncarnationNumber(5)
            )
        }

        private func eventually(_ condition: () throws -> Bool) rethrows -> Bool {
            try ground.timeout.wait(until: condition)
        }

        private func guest(_ host: Int) -> Guest? {
            _ = drivers[host].ended()
            return drivers[host].guests().first { $0.name == name }
        }

        private func clear() {
            for driver in drivers { try? driver.kill(name) }
            #expect(eventually { guest(0) == nil && guest(1) == nil }, "it was not cleared away")
        }

        private func signal(_ host: Int, _ number: Int32) throws {
            let pid = try #require(ground.pid(ofDaemon: host))
            #expect(Processes.signal(pid, number) == 0)
        }

        /// Starts the VM on host 0 and has it sent to host 1, whose libvirtd hangs.
        private func beginSending() throws {
            try drivers[0].begin(order("e3-1"), timeout: ground.timeout)
            try drivers[1].awaitIncoming(order("e3-2"), timeout: ground.timeout)
            let address = try #require(guest(1)?.address)
            try signal(1, SIGSTOP)
            try drivers[0].migrateOut(name, to: address)
            clock.sleep(until: clock.now() + .seconds(1))
            #expect(guest(0)?.state == .leaving)
            #expect(ground.isExecuting(name, host: 0))
        }

        private func expectStayed() {
            var failures: [FailedMigration] = []
            let isReported = eventually {
                _ = guest(0)
                failures += drivers[0].failedMigrations()
                return !failures.isEmpty
            }
            #expect(isReported, "nobody was told that it stays")
            #expect(eventually { guest(0)?.state == .running && ground.isExecuting(name, host: 0) })
            #expect(eventually { ground.ask(1, "list").contains("Id") })
            #expect(!ground.isExecuting(name, host: 1))
        }

        @Test("a VM migrated by hand is reported as migrated, not crashed, and is found on its new host")
        func byHand() throws {
            defer { clear() }
            try drivers[0].begin(order("e3-1"), timeout: ground.timeout)
            _ = ground.ask(0, "migrate", "--live", "--p2p", name, ground.migrationURI(of: 1))
            #expect(ground.isExecuting(name, host: 1))
            var ends: [GuestEnd] = []
            let isReported = eventually {
                ends += drivers[0].ended()
                return !ends.isEmpty
            }
            #expect(isReported && ends.first?.cause == .saved)
            #expect(ends.first?.orderID == "e3-1")
            #expect(eventually { guest(1)?.state == .running })
            #expect(guest(1)?.orderID == nil)
        }

        @Test("the destination's libvirtd dies while it is sent: it runs on where it was")
        func lostDestination() throws {
            defer { clear() }
            try beginSending()
            try signal(1, SIGKILL)
            expectStayed()
        }

        @Test("the source's libvirtd dies while it is sent: it runs on where it was")
        func lostSource() throws {
            defer { clear() }
            try beginSending()
            try signal(0, SIGKILL)
            try signal(1, SIGCONT)
            expectStayed()
        }
    }
}
