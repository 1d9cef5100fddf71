import LinuxPlatform
package import ManagerAPI
package import PoolModel
import Synchronization

extension LibvirtDriver {
    /// After this time the test VM is killed.
    ///
    /// After 5 s more, a test failover that has asked for no test VM is over.
    private static let testFailoverLimit = TimeSpan.seconds(30)
    /// What the kernel must have available; a guest that never runs does not touch its own memory.
    private static let testVMMiB = 512

    package func dueTestFailover(after delay: TimeSpan) -> String? {
        let due = testFailovers.shared.withLock {
            $0.schedule.due(after: delay, now: clock.now(), wallSeconds: WallClock.secondsSince1970)
        }
        guard !due.isEmpty, hostRefusal == nil else { return nil }
        let (obstacles, freeMiB) = (inspector.obstacles, freeMiB)
        let sizes = testFailovers.shared.withLock { $0.sizes }
        return due.first { runs[$0] == nil && obstacles[$0] == nil && sizes[$0] ?? 0 <= freeMiB }
    }

    package func refusal(ofTestFailover uuid: String) -> TestFailoverOutcome? {
        if runs[uuid] != nil { return TestFailoverOutcome(.proved, "runs it") }
        if let reason = hostRefusal { return TestFailoverOutcome(.notTried, reason) }
        if let obstacle = inspector.obstacles[uuid] {
            return TestFailoverOutcome(.failed, obstacle.description)
        }
        guard let size = testFailovers.shared.withLock({ $0.sizes[uuid] }), size > freeMiB else { return nil }
        return TestFailoverOutcome(.notTried, "has \(max(freeMiB, 0)) MiB free, and the VM needs \(size)")
    }

    private var freeMiB: Int { totalMiB - runs.values.reduce(0) { $0 + $1.record.memoryMiB } }

    private var hostRefusal: String? {
        guard error == nil, testFailovers.shared.withLock({ $0.testFailover == nil }) else {
            return "gets no answer from its libvirt"
        }
        guard address.directories != nil else { return "does not share its files with libvirt" }
        let available = HostMemory.availableMiB ?? 0
        return available < LibvirtDriver.testVMMiB ? "has only \(available) MiB of memory available" : nil
    }

    package func beginTestFailover(of uuid: String, isAwaited: Bool) {
        let now = clock.now()
        testFailovers.change {
            $0.testFailover = (uuid, isAwaited, now)
            $0.isAborted = false
            $0.outcome = TestFailoverOutcome(.notTried, "gets no answer from its libvirt")
        }
    }

    package var isTrying: Bool {
        let (begun, isAborted) = testFailovers.shared.withLock { ($0.testFailover?.begun, $0.isAborted) }
        guard let begun else { return false }
        let age = clock.now() - begun
        if isAborted || age > LibvirtDriver.testFailoverLimit { abortTestFailover() }
        // Until libvirt's call returns, an emulator can still appear.
        return age < LibvirtDriver.testFailoverLimit + .seconds(5)
            || testFailovers.shared.withLock { $0.hasAsked }
    }

    package func abortTestFailover() {
        testFailovers.shared.withLock { $0.isAborted = true }
        killTestVM()
    }

    private func killTestVM() {
        // Check the UUID before the kill, because an old pid file can name any process.
        guard let pid = emulator.process(of: TestVM.name)?.pid else { return }
        Emulator.kill(Emulator.process(pid, uuid: testFailovers.uuid))
    }

    package var lastTestFailover: TestFailoverOutcome { testFailovers.shared.withLock { $0.outcome } }

    /// As `DriverChecks.testDomain`; an emulator that hangs is killed, so that its start fails.
    func lastTestDomain() -> DriverChecks.Dated? {
        let (isStuck, last) = testFailovers.shared.withLock { shared in
            (shared.test.isStuck(now: clock.now()) { emulator.process(of: TestVM.name) }, shared.test.last)
        }
        if isStuck { killTestVM() }
        return last
    }

    /// Adds what test failovers, versions and drives show.
    func addFindings(to inspection: inout Inspection) {
        let (installed, replaced) = testFailovers.shared.withLock { shared in
            inspection.proofs = shared.proofs
            inspection.versions = shared.versions
            return (shared.versions.qemu, shared.replacedEmulators)
        }
        let oversized = runs.filter { uuid, run in
            let qemu = run.record.process.flatMap { replaced[$0] } ?? installed
            return HypervisorVersions.oversizesVirtqueues(qemu: qemu)
                && liveDomains[uuid]?.hasVirtioDevice == true
        }
        if !oversized.isEmpty { inspection.oversizedVirtqueues = oversized.keys.sorted() }
        if monitor.error(now: clock.now()) != nil { inspection.failedDaemon = .local }
        let missing = liveDomains.compactMapValues(\.missingMedia).filter { runs[$0.key] != nil }
        inspection.unreadableMedia = media.unreadable
        inspection.missingMedia = missing.isEmpty ? nil : missing
        let flags = liveDomains.compactMapValues(\.hasHTFlag).filter { runs[$0.key] != nil }
        if !flags.isEmpty { inspection.htFlags = flags }
    }
}
