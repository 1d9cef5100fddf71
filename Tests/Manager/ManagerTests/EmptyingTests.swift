import DaemonAPI
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("Emptying a host whose VMs do not migrate, and shutting the pool down")
struct EmptyingTests {
    private func failMigration(_ lab: inout RunningPool) throws {
        for _ in 0..<120 where lab.target("a") == nil { lab.wait(1) }
        let order = try #require(lab.pool.record.vm("a")?.startOrders.last { $0.arrival != nil })
        func result(_ outcome: StartOrderResult.Outcome, _ text: String) -> StartOrderResult {
            StartOrderResult(
                orderID: order.orderID,
                vm: "a",
                outcome: outcome,
                ranSeconds: 0,
                cause: .reported(error: text)
            )
        }
        // The destination is first, and does not know why.
        lab.pool.reports[0]?.running[0].state = .leaving
        lab.pool.reports[order.host]?.results.append(result(.ended, "its emulator ended"))
        lab.wait(1)
        lab.pool.reports[0]?.running[0].state = .running
        lab.pool.reports[0]?.results.append(result(.notMigrated, "extra features: ht"))
        lab.wait(1)
    }

    @Test("maintenance gives up after three failed migrations, says why, and restarts the VM if allowed")
    func failedMigrations() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        var request = MaintenanceRequest(host: 0, isOn: true)
        lab.ask(request)
        for _ in 0..<3 { try failMigration(&lab) }
        lab.wait(400)
        #expect(
            lab.target("a") == nil && lab.note("a").contains("3 migrations have failed: extra features: ht")
        )
        #expect(lab.reports.evacuation(of: 0)?.steps.first?.isGivenUp == true)
        request.restarts = true
        lab.ask(request)
        try failMigration(&lab)
        #expect(lab.pool.startOrder("a")?.mustStop == true)
        lab.pool.end("a", outcome: .stopped)
        lab.wait(1)
        #expect(lab.pool.place("a") == 1)
    }

    private func reboot(_ hosts: Int..., in lab: inout RunningPool) {
        let steps = hosts.map { host in
            var step = MaintenanceRequest(host: host, isOn: true)
            step.rebootsFrom = "boot-\(host)"
            return step
        }
        lab.ask(SequenceRequest(.reboot, token: "t", steps: steps))
        lab.wait(2)
    }

    @Test("a host whose reboot has failed does not reboot later by itself")
    func failedReboot() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        reboot(0, in: &lab)
        #expect(lab.pool.record.maintenance(of: 0)?.rebootsFrom != nil)
        for _ in 0..<3 { try failMigration(&lab) }
        lab.wait(3)
        #expect(lab.pool.record.sequence?.outcome?.message.contains("maintenance off lab1") == true)
        #expect(lab.pool.record.isInMaintenance(0) && lab.pool.record.maintenance(of: 0)?.rebootsFrom == nil)
    }

    @Test("a reboot is called off if another host fails before its host may go")
    func lateFailure() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        lab.lose(2)
        #expect(
            lab.pool.record.sequence?.outcome?.message == "lab2 is not rebooted: lab3 is out of the pool"
        )
        #expect(!lab.pool.record.isInMaintenance(1))
    }

    private func setLibvirt(of host: Int, isDown: Bool, _ lab: inout RunningPool) {
        var report = HypervisorReport()
        report.isDown = isDown
        lab.pool.reports[host]?.hypervisor = report
        lab.wait(6)
    }

    @Test("a libvirt that does not answer delays the reboots, and ends them at the step's time limit")
    func busyDestination() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        reboot(0, in: &lab)
        try #require(lab.target("a") == 1)
        setLibvirt(of: 1, isDown: true, &lab)
        try failMigration(&lab)
        #expect(lab.pool.record.sequence?.outcome == nil && lab.pool.record.isInMaintenance(0))
        #expect(lab.pool.record.maintenance(of: 0)?.mayReboot == nil)
        lab.pool.seconds += 3600
        lab.wait(2)
        #expect(lab.pool.record.sequence?.outcome?.state == .failed && !lab.pool.record.isInMaintenance(0))
    }

    @Test("an empty host may reboot only once every other libvirt answers again")
    func pauseBeforeReboot() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        setLibvirt(of: 0, isDown: true, &lab)
        lab.lose(1)
        #expect(lab.pool.record.sequence?.outcome == nil && lab.pool.record.isInMaintenance(1))
        #expect(lab.pool.record.maintenance(of: 1)?.mayReboot == nil)
        setLibvirt(of: 0, isDown: false, &lab)
        #expect(lab.pool.record.maintenance(of: 1)?.mayReboot == true)
    }

    @Test("a libvirt that does not answer hides no other host's failure from the reboots")
    func pauseAndFailure() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        setLibvirt(of: 0, isDown: true, &lab)
        lab.lose(2)
        #expect(lab.pool.record.sequence?.outcome?.message.hasSuffix("lab3 is out of the pool") == true)
    }

    /// lab2 has booted, lab1 is next, and the libvirt of lab3 does not answer.
    private func pausedBetweenHosts() throws -> RunningPool {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, 0, in: &lab)
        lab.pool.reports[1]?.boot = "next"
        setLibvirt(of: 2, isDown: true, &lab)
        try #require(lab.pool.record.sequence?.index == 1 && lab.pool.record.sequence?.outcome == nil)
        try #require(!lab.pool.record.isInMaintenance(0))
        return lab
    }

    @Test("the turn of the next host begins only once every libvirt answers again")
    func pauseBetweenHosts() throws {
        var lab = try pausedBetweenHosts()
        setLibvirt(of: 2, isDown: false, &lab)
        #expect(lab.pool.record.rebootingHost == 0 && lab.pool.record.isInMaintenance(0))
    }

    @Test("the wait between two hosts ends after an hour, also under a new master")
    func pauseThatLasts() throws {
        var lab = try pausedBetweenHosts()
        lab.decider = RestartDecider()
        lab.pool.seconds += 3600
        lab.wait(2)
        let outcome = try #require(lab.pool.record.sequence?.outcome)
        #expect(
            outcome.state == .failed && outcome.message.hasPrefix("lab1 is not rebooted: lab3 gets no answer")
        )
    }

    @Test("the wait between two hosts ends when a host fails, or when high availability goes off")
    func pauseThatIsEnded() throws {
        var lab = try pausedBetweenHosts()
        lab.lose(1)
        #expect(lab.pool.record.sequence?.outcome?.message == "lab1 is not rebooted: lab2 is out of the pool")
        lab = try pausedBetweenHosts()
        lab.pool.reports[0]?.interruptedSequence = "t"
        setLibvirt(of: 2, isDown: false, &lab)
        #expect(lab.pool.record.sequence?.outcome?.message == RunningSequence.interruption)
        #expect(!lab.pool.record.isInMaintenance(0))
    }

    @Test(
        "a libvirt that does not answer refuses the first reboot, and does not delay the end after the last"
    )
    func pauseAtEitherEnd() {
        var lab = RunningPool(["a": (0, 100)])
        setLibvirt(of: 2, isDown: true, &lab)
        reboot(1, in: &lab)
        #expect(lab.pool.record.sequence?.outcome?.state == .failed)
        lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        lab.pool.reports[1]?.boot = "next"
        setLibvirt(of: 2, isDown: true, &lab)
        #expect(lab.pool.record.sequence?.outcome?.state == .done)
    }

    @Test("a host may reboot only after it has left, and only while the other hosts are well")
    func wordForReboot() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        #expect(lab.pool.record.maintenance(of: 1)?.mayReboot == nil)
        lab.lose(1)
        #expect(lab.pool.record.maintenance(of: 1)?.mayReboot == true)
        #expect(lab.pool.record.maintenance(of: 1)?.logText == "may reboot now")
        lab.pool.silent = [2]
        lab.wait(1)
        #expect(lab.pool.record.maintenance(of: 1)?.mayReboot == false)
        #expect(lab.pool.record.maintenance(of: 1)?.logText.hasPrefix("must not begin its reboot") == true)
    }

    @Test("a reboot whose step has timed out does not happen later")
    func timedOut() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(0, in: &lab)
        lab.pool.seconds += 3600
        lab.wait(2)
        #expect(lab.pool.record.sequence?.outcome?.state == .failed)
        #expect(lab.pool.record.maintenance(of: 0)?.rebootsFrom == nil)
    }

    @Test("a second operator cannot take over the maintenance of a reboot")
    func secondOperator() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        #expect(lab.ask(MaintenanceRequest(host: 1, isOn: true))?.contains("'pool reboot' of test") == true)
        #expect(lab.pool.record.maintenance(of: 1)?.rebootsFrom != nil)
    }

    @Test("the reboots end once any host has seen high availability off, also after that host's boot")
    func switchedOff() {
        var lab = RunningPool(["a": (0, 100)])
        reboot(1, in: &lab)
        var (agent, off) = (OrderFollower(host: 2, boot: "former", previous: nil), lab.pool.liveset)
        off.poolState = .disabled
        agent.learn(lab.pool.record)
        agent.learn(off)
        agent = OrderFollower(
            host: 2,
            boot: "next",
            previous: agent.report([], totalMiB: 0, requests: [], beat: 0)
        )
        lab.pool.reports[2]?.interruptedSequence =
            agent.report([], totalMiB: 0, requests: [], beat: 1).interruptedSequence
        lab.wait(1)
        #expect(lab.pool.record.sequence?.outcome?.message.contains("switched off") == true)
        #expect(!lab.pool.record.isInMaintenance(1))
    }

    @Test("the reboots stop if a VM does not return")
    func failedReturn() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        reboot(1, in: &lab)
        lab.pool.record.update("a") { $0.migration.movedFrom = 1 }
        lab.pool.reports[1]?.boot = "next"
        for _ in 0..<3 { try failMigration(&lab) }
        lab.wait(3)
        #expect(lab.pool.record.sequence?.outcome?.message.contains("a does not return to lab2") == true)
        #expect(lab.pool.record.vm("a")?.migration.request == nil)
    }

    @Test("a VM that cannot return still leaves a host in maintenance")
    func returnWithoutRoom() {
        var lab = RunningPool(["a": (0, 300), "big": (1, 900)])
        lab.pool.record.update("a") { $0.migration.request = MoveRequest(host: 1, isReturn: true) }
        #expect(lab.ask(MaintenanceRequest(host: 0, isOn: true)) == nil)
        #expect(lab.target("a") == 2)
    }

    @Test("a template does not wait for the moment in which its clone is down")
    func template() {
        var lab = RunningPool(["base": (0, 100), "web": (1, 100)])
        lab.ask(.stop(name: "base", isForced: true))
        lab.pool.end("base", outcome: .stopped)
        lab.wait(1)
        lab.needs("base") { $0.disks = ["/base": .write] }
        lab.needs("web") { $0.disks = ["/base": .read, "/web": .write] }
        #expect(lab.ask(.start(name: "base", host: nil))?.contains("'web' has the disk /base") == true)
        lab.lose(1)
        #expect(lab.pool.place("base") == nil)
    }

    @Test("an outage ends when the operator stops a VM that a disk error has paused")
    func stoppedWhilePaused() throws {
        var lab = RunningPool(["a": (0, 100)])
        lab.pool.reports[0]?.running[0].state = .paused
        lab.pool.reports[0]?.running[0].stall = .diskError
        let vm = try #require(lab.pool.record.vm("a"))
        var report = HypervisorReport()
        report.stalls = [
            GuestStall(
                number: 1,
                uuid: vm.uuid,
                orderID: vm.startOrders[0].orderID,
                cause: .diskError,
                began: TimeRange(1000, 1001)
            )
        ]
        lab.pool.reports[0]?.hypervisor = report
        lab.wait(1)
        lab.ask(.stop(name: "a", isForced: true))
        lab.pool.end("a", outcome: .stopped)
        lab.wait(1)
        #expect(lab.pool.record.history.outages.map { $0.ended != nil } == [true])
    }

    @Test("--restart stops no VM for which the other hosts only lack the memory")
    func nowhere() {
        var lab = RunningPool(hosts: 2, ["a": (0, 600), "b": (1, 600)])
        var request = MaintenanceRequest(host: 0, isOn: true)
        request.restarts = true
        #expect(lab.ask(request)?.contains("MiB free") == true)
    }

    @Test("--restart stops a VM that cannot leave its host last, and starts it when the host is back")
    func confined() {
        var lab = RunningPool(hosts: 2, ["a": (0, 100), "web": (0, 100)])
        lab.ask(VMSettingsChange(name: "a", settings: ["agile": "false"]))
        var request = MaintenanceRequest(host: 0, isOn: true)
        #expect(lab.ask(request)?.contains("--restart") == true)
        request.restarts = true
        #expect(lab.ask(request) == nil)
        #expect(lab.target("web") == 1 && lab.pool.startOrder("a")?.mustStop == nil)
        lab.ask(.stop(name: "web", isForced: true))
        lab.pool.record.update("web") { $0.startOrders.removeLast() }
        lab.pool.end("web", outcome: .stopped)
        lab.wait(1)
        #expect(lab.pool.startOrder("a")?.mustStop == true)
        lab.pool.end("a", outcome: .stopped)
        lab.wait(120)
        #expect(lab.pool.status("a")?.reason.code == "host-rebooting")
        #expect(lab.reports.vmConditions.map(\.code) == [.vmStoppedForWork])
        #expect(lab.reports.list().unprotectedNames == ["a"])
        lab.ask(MaintenanceRequest(host: 0, isOn: false))
        lab.wait(2)
        #expect(lab.pool.place("a") == 0)
    }

    @Test("a migration leaves room for the VM that is restarted")
    func roomForRestart() {
        var lab = RunningPool(["fw": (0, 600), "web": (0, 300), "x": (1, 300), "y": (2, 600)])
        lab.pool.reports[0]?.running[0].migrationBlocker = .sharedDirectory
        var request = MaintenanceRequest(host: 0, isOn: true)
        request.restarts = true
        #expect(lab.ask(request) == nil)
        #expect(lab.target("web") == 2)
    }

    @Test("a host that boots during the pool's shutdown takes part in it, and an old limit does not count")
    func lateHost() {
        var lab = RunningPool(["db": (0, 100), "web": (1, 100)])
        lab.ask(VMSettingsChange(name: "web", settings: ["order": "1"]))
        var old = Maintenance(host: 2, by: "ups", wallSeconds: 0)
        (old.endingBoot, old.poolShutdown) = ("earlier", PoolShutdown(limitSeconds: 5, powersOff: true))
        lab.lose(2)
        lab.pool.record.maintenance = [old]
        var request = PoolShutdownRequest(PoolShutdown(limitSeconds: 60, powersOff: true))
        request.boots = [0: "boot-0", 1: "boot-1"]
        lab.ask(request)
        #expect(lab.pool.startOrder("web")?.graceSeconds == 25)
        lab.pool.liveset.members[2] = 2
        (lab.pool.liveset.liveset, lab.pool.liveset.storageLive) = ([0, 1, 2], [0, 1, 2])
        lab.pool.reports[2] = PoolFixture.report(2, number: 2, epoch: lab.pool.liveset.epoch)
        lab.pool.end("web", outcome: .stopped)
        lab.wait(2)
        #expect(lab.pool.record.maintenance(of: 2)?.endingBoot == "boot-2" && lab.pool.place("web") == nil)
        #expect(lab.pool.startOrder("db")?.mustStop == true)
    }

    @Test(
        "a host that shuts down migrates its VMs only if the others do not follow",
        arguments: [false, true]
    )
    func shutdownsApart(othersFollow: Bool) {
        var lab = RunningPool(["db": (0, 100)])
        func shutDown(_ host: Int) {
            var request = MaintenanceRequest(host: host, isOn: true)
            request.endingBoot = "boot-\(host)"
            lab.ask(request)
        }
        shutDown(0)
        lab.wait(3)
        #expect(lab.target("db") == nil && lab.pool.startOrder("db")?.mustStop == nil)
        if othersFollow { [1, 2].forEach(shutDown) }
        lab.wait(3)
        #expect((lab.target("db") == nil) == othersFollow)
        #expect((lab.pool.startOrder("db")?.mustStop == true) == othersFollow)
    }

    @Test("maintenance waits for a backup")
    func backup() {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        lab.inspect(0) { $0.jobs = ["a": .backup] }
        #expect(lab.reports.evacuation(of: 0)?.steps.first?.waitsFor == "a backup job")
        #expect(lab.ask(MaintenanceRequest(host: 0, isOn: true)) == nil)
        #expect(lab.target("a") == nil && lab.note("a").contains("a backup job has to end"))
        lab.inspect(0) { $0.jobs = nil }
        lab.wait(1)
        #expect(lab.target("a") == 1)
    }

    @Test("the last group stops first, and a slow one does not use up the time of the others")
    func shutdown() {
        var lab = RunningPool(["db": (0, 100), "app": (1, 100), "web": (2, 100)])
        for (order, vm) in ["db", "app", "web"].enumerated() {
            lab.ask(VMSettingsChange(name: vm, settings: ["order": "\(order)"]))
        }
        var request = PoolShutdownRequest(PoolShutdown(limitSeconds: 60, powersOff: true))
        request.boots = lab.pool.reports.mapValues(\.boot)
        lab.ask(request)
        func graces() -> [Int?] { ["db", "app", "web"].map { lab.pool.startOrder($0)?.graceSeconds } }
        #expect(graces() == [nil, nil, 15])
        lab.wait(4)
        lab.pool.end("web", outcome: .stopped)
        lab.wait(1)
        #expect(graces() == [nil, 30, nil])
        // The host of app hangs.
        lab.wait(34)
        #expect(graces()[0] == nil)
        lab.wait(1)
        #expect(graces()[0] == 15)
        lab.wait(45)
        #expect(lab.pool.record.maintenance?.allSatisfy { $0.poolShutdown?.isOverdue == true } == true)
        request.shutdown = nil
        lab.ask(request)
        lab.wait(1)
        #expect(lab.pool.record.maintenance == nil && lab.pool.place("web") == 2)
    }
}
