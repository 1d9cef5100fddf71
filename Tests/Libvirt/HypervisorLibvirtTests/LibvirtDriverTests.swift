import Glibc
import HypervisorContract
import Hypervisors
import LabPlatform
import LabWorld
import LinuxPlatform
import ManagerAPI
import PoolModel
import Testing

extension LibvirtTests {
    /// What libvirt may do that the contract does not ask of every driver: hang, end, know somebody else's
    /// domains.
    @Suite("The libvirt driver and a libvirtd in trouble")
    struct LibvirtDriverTests {
        private let ground: LibvirtGround
        private let clock = BootClock()
        private let order = GuestSpec(
            name: "contract",
            uuid: LibvirtGround.uuid,
            memoryMiB: 64,
            definition: LibvirtGround.definition,
            orderID: "e3-17",
            incarnation: IncarnationNumber(5)
        )

        init() throws { ground = try LibvirtGround() }

        private func eventually(_ condition: () throws -> Bool) rethrows -> Bool {
            try ground.timeout.wait(until: condition)
        }

        private func makeDriver() throws -> any HypervisorDriver {
            let driver = try ground.makeDriver(host: 0)
            _ = try driver.findGuests()
            return driver
        }

        private func start(_ driver: any HypervisorDriver) throws {
            try driver.begin(order, timeout: ground.timeout)
        }

        private func guest(_ driver: any HypervisorDriver) -> Guest? {
            driver.guests().first { $0.name == "contract" }
        }

        private func clear(_ driver: any HypervisorDriver) {
            try? driver.kill("contract")
            let isCleared = eventually {
                _ = driver.ended()
                return guest(driver) == nil
            }
            #expect(isCleared, "it was not cleared away")
        }

        private func end(_ driver: any HypervisorDriver) -> GuestEnd? {
            var ends: [GuestEnd] = []
            _ = eventually {
                ends += driver.ended()
                return !ends.isEmpty
            }
            return ends.first
        }

        private func signal(_ number: Int32) throws {
            let pid = try #require(ground.pid(ofDaemon: 0))
            #expect(Processes.signal(pid, number) == 0)
        }

        @Test("a VM that shuts down is distinguished from one whose emulator was killed")
        func ends() throws {
            let driver = try makeDriver()
            defer { clear(driver) }
            // The power button is the operator's stop. A write to the ACPI port is the guest's own.
            for cause in [GuestEnd.Cause.destroyed, .shutDown] {
                try start(driver)
                // Both are noticed only once the guest has booted.
                let isOff = eventually {
                    _ =
                        cause == .destroyed
                        ? ground.ask(0, "shutdown", "contract")
                        : ground.ask(0, "qemu-monitor-command", "contract", "--hmp", "o/h 0x604 0x2000")
                    clock.sleep(until: clock.now() + .milliseconds(500))
                    let list = ground.ask(0, "list", "--all")
                    return list.contains("State") && !list.contains("contract")
                }
                #expect(isOff)
                #expect(end(driver)?.cause == cause)
            }
            try start(driver)
            let pid = try #require(guest(driver).flatMap { Int32($0.detail.dropFirst(4)) })
            Processes.end(pid)
            let end = end(driver)
            #expect(end?.cause == .crashed)
            #expect(end?.orderID == "e3-17")
        }

        @Test(
            "while libvirtd hangs the VM counts as running, for the next manager as well, and no call hangs"
        )
        func hang() throws {
            let driver = try makeDriver()
            defer { clear(driver) }
            try start(driver)
            try signal(SIGSTOP)
            defer { try? signal(SIGCONT) }
            let begun = clock.now()
            _ = driver.ended()
            try driver.stop("contract", grace: .seconds(3600))
            #expect(guest(driver)?.state == .stopping)
            let next = try makeDriver()
            #expect(guest(next)?.orderID == "e3-17")
            #expect(clock.now() - begun < .seconds(15))
            #expect(eventually { next.error != nil })
            #expect(guest(next) != nil)
            try signal(SIGCONT)
            #expect(eventually { next.error == nil })
            _ = next.ended()
        }

        @Test("a VM runs on while libvirtd is killed and comes back")
        func restart() throws {
            let driver = try makeDriver()
            defer { clear(driver) }
            try start(driver)
            let before = try #require(ground.pid(ofDaemon: 0))
            try signal(SIGKILL)
            let isBack = eventually {
                #expect(driver.ended().isEmpty)
                return ground.pid(ofDaemon: 0) != before && driver.error == nil
            }
            #expect(isBack)
            #expect(guest(driver)?.state == .running)
            #expect(ground.isExecuting("contract", host: 0))
        }

        @Test(
            "a domain that somebody else started is never started twice, and like any other once it has an order"
        )
        func unmanaged() throws {
            let driver = try makeDriver()
            defer { clear(driver) }
            try startByHand()
            #expect(
                eventually {
                    _ = driver.ended()
                    return guest(driver) != nil
                }
            )
            #expect(guest(driver)?.orderID == nil)
            do {
                try driver.start(order) { .distantFuture }
                Issue.record("a second one was started")
            } catch {
                if case .stillRuns = error {} else { Issue.record("it gave: \(error)") }
            }
            #expect(ground.isExecuting("contract", host: 0))
            try driver.adopt(order)
            #expect(guest(driver)?.orderID == "e3-17")
            #expect(guest(try makeDriver())?.orderID == "e3-17")
            #expect(ground.ask(0, "destroy", "contract").contains("destroyed"))
            let end = end(driver)
            #expect(end?.cause == .destroyed)
            #expect(end?.orderID == "e3-17")
        }

        private func startByHand() throws {
            let file = ground.directory(of: 0) + "/stranger.xml"
            try FileTree.write(order.definition, to: file)
            #expect(ground.ask(0, "create", file).contains("created"))
        }

        @Test("a manager that starts while libvirtd hangs knows what somebody else started before")
        func unmanagedBehindSilence() throws {
            try startByHand()
            try signal(SIGSTOP)
            defer { try? signal(SIGCONT) }
            let driver = try makeDriver()
            defer {
                try? signal(SIGCONT)
                clear(driver)
            }
            #expect(guest(driver)?.state == .running)
            _ = driver.ended()
            #expect(guest(driver)?.orderID == nil)
            #expect(throws: HypervisorError.self) { try driver.adopt(order) }
            try signal(SIGCONT)
            let isTaken = eventually {
                _ = driver.ended()
                try? driver.adopt(order)
                return guest(driver)?.orderID == "e3-17"
            }
            #expect(isTaken)
        }

        @Test("a VM that is saved by hand is reported as saved, and is found again once it is restored")
        func saved() throws {
            let driver = try makeDriver()
            defer { clear(driver) }
            try start(driver)
            let file = ground.directory(of: 0) + "/contract.save"
            #expect(ground.ask(0, "save", "contract", file).contains("saved"))
            #expect(end(driver)?.cause == .saved)
            #expect(ground.ask(0, "restore", file).contains("restored"))
            let isMet = eventually {
                _ = driver.ended()
                return guest(driver)?.state == .running
            }
            #expect(isMet && guest(driver)?.orderID == nil)
        }

        @Test("a definition is listed with its autostart, which can be switched off, and can be removed")
        func autostart() throws {
            let driver = try #require(try makeDriver() as? LibvirtDriver)
            let uuid = try DomainXML(order.definition).uuid
            let file = ground.directory(of: 0) + "/defined.xml"
            try FileTree.write(order.definition, to: file)
            #expect(ground.ask(0, "define", file).contains("defined"))
            #expect(ground.ask(0, "autostart", "contract").contains("marked as autostarted"))
            func shows(_ autostarts: Bool?, after chore: () -> Void) -> Bool {
                eventually {
                    _ = driver.ended()
                    if driver.domains?[uuid]?.autostarts == autostarts { return true }
                    chore()
                    return false
                }
            }
            #expect(shows(true) { _ = driver.hasListed(since: .distantFuture) })
            #expect(shows(false) { driver.setAutostart(uuid, false) })
            #expect(shows(nil) { driver.undefine(uuid) })
            #expect(!ground.ask(0, "list", "--all").contains("contract"))
        }
    }
}

/// libvirt's own test driver: no daemon, no emulator, domains that exist in this process only.
@Suite("The libvirt driver on test:///default")
struct TestDriverTests {
    private static let uuid = "11111111-2222-3333-4444-555555555555"

    private func definition(uuid: String = uuid, devices: String = "") -> String {
        "<domain type='test'><name>test</name><uuid>\(uuid)</uuid><memory>8388608</memory>"
            + "<devices>\(devices)</devices></domain>"
    }

    private func makeDriver(_ directory: String) throws -> LibvirtDriver {
        try LibvirtDriver(
            LibvirtAddress(uri: "test:///default", runDirectory: nil, migrationURI: "test:///default"),
            DriverSettings(boot: "boot-1", directory: directory, guestCgroup: nil, totalMiB: 1024)
        )
    }

    @Test("a device that is passed through binds a VM to its host, and is read in its definition")
    func migrationBlocker() throws {
        let driver = try makeDriver("/tmp/holdfast-libvirt-test-never-made")
        let bound = definition(
            devices: "<hostdev mode='subsystem' type='pci'><source>"
                + "<address domain='0x0000' bus='0x03' slot='0x00' function='0x0'/></source></hostdev>"
        )
        #expect(driver.needs(of: bound).migrationBlocker == .passedThrough(device: "0000:03:00.0"))
        #expect(driver.needs(of: definition()).migrationBlocker == nil)
    }

    private func order(uuid: String) -> GuestSpec {
        GuestSpec(
            name: "test",
            uuid: uuid,
            memoryMiB: 8192,
            definition: definition(uuid: uuid),
            orderID: "e3-17",
            incarnation: IncarnationNumber(5)
        )
    }

    @Test("it lists the domain that libvirt's test driver always has, adopts it, and reports its end")
    func listing() throws {
        let directory = "/tmp/holdfast-libvirt-test-\(Processes.ownPid)"
        defer { FileTree.removeAll(directory) }
        let driver = try makeDriver(directory)
        #expect(try driver.findGuests().isEmpty)
        _ = driver.ended()
        #expect(driver.guests().map(\.name) == ["test"])
        #expect(driver.guests().first?.orderID == nil)
        let other = try makeDriver(directory)
        _ = try other.findGuests()
        _ = other.ended()
        #expect(throws: HypervisorError.self) { try other.adopt(order(uuid: Self.uuid)) }
        #expect(other.guests().first?.orderID == nil)
        let uuid = try #require(driver.guests().first?.uuid)
        try driver.adopt(order(uuid: uuid))
        #expect(driver.guests().first?.orderID == "e3-17")
        try driver.kill("test")
        var ends: [GuestEnd] = []
        var rounds = 0
        while !driver.guests().isEmpty, rounds < 500 {
            ends += driver.ended()
            BootClock().sleep(until: BootClock().now() + .milliseconds(20))
            rounds += 1
        }
        #expect(driver.guests().isEmpty)
        #expect(ends.map(\.cause) == [.stopped] && ends.first?.orderID == "e3-17")
    }
}
