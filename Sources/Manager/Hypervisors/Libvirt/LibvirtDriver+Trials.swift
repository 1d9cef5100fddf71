import LinuxPlatform
package import ManagerAPI
package import PoolModel
import Synchronization

extension LibvirtDriver {
    /// After this time the stand-in is killed.
    ///
    /// After 5 s more, a trial that has asked for no stand-in is over.
    private static let trialLimit = TimeSpan.seconds(30)
    /// What the kernel must have available; a guest that never runs does not touch its own memory.
    private static let standInMiB = 512

    package func dueTrial(after delay: TimeSpan) -> String? {
        let due = trials.shared.withLock {
            $0.schedule.due(after: delay, now: clock.now(), wallSeconds: WallClock.secondsSince1970)
        }
        guard !due.isEmpty, hostRefusal == nil else { return nil }
        let (obstacles, freeMiB) = (inspector.obstacles, freeMiB)
        let sizes = trials.shared.withLock { $0.sizes }
        return due.first { runs[$0] == nil && obstacles[$0] == nil && sizes[$0] ?? 0 <= freeMiB }
    }

    package func refusal(ofTrial uuid: String) -> TrialOutcome? {
        if runs[uuid] != nil { return TrialOutcome(.proved, "runs it") }
        if let reason = hostRefusal { return TrialOutcome(.notTried, reason) }
        if let obstacle = inspector.obstacles[uuid] { return TrialOutcome(.failed, obstacle.description) }
        guard let size = trials.shared.withLock({ $0.sizes[uuid] }), size > freeMiB else { return nil }
        return TrialOutcome(.notTried, "has \(max(freeMiB, 0)) MiB free, and the VM needs \(size)")
    }

    private var freeMiB: Int { totalMiB - runs.values.reduce(0) { $0 + $1.record.memoryMiB } }

    private var hostRefusal: String? {
        guard error == nil, trials.shared.withLock({ $0.trial == nil }) else {
            return "gets no answer from its libvirt"
        }
        guard address.folders != nil else { return "does not share its files with libvirt" }
        let available = HostMemory.availableMiB ?? 0
        return available < LibvirtDriver.standInMiB ? "has only \(available) MiB of memory available" : nil
    }

    package func beginTrial(of uuid: String, isAwaited: Bool) {
        let now = clock.now()
        trials.change {
            $0.trial = (uuid, isAwaited, now)
            $0.isAborted = false
            $0.outcome = TrialOutcome(.notTried, "gets no answer from its libvirt")
        }
    }

    package var isTrying: Bool {
        let (begun, isAborted) = trials.shared.withLock { ($0.trial?.begun, $0.isAborted) }
        guard let begun else { return false }
        let age = clock.now() - begun
        if isAborted || age > LibvirtDriver.trialLimit { abortTrial() }
        // Until libvirt's call returns, an emulator can still appear.
        return age < LibvirtDriver.trialLimit + .seconds(5) || trials.shared.withLock { $0.hasAsked }
    }

    package func abortTrial() {
        trials.shared.withLock { $0.isAborted = true }
        killStandIn()
    }

    private func killStandIn() {
        // Check the UUID before the kill, because an old pid file can name any process.
        guard let pid = emulator.process(of: StandIn.name)?.pid else { return }
        Emulator.kill(Emulator.process(pid, uuid: trials.uuid))
    }

    package var lastTrial: TrialOutcome { trials.shared.withLock { $0.outcome } }

    /// As `DriverChecks.testDomain`; an emulator that hangs is killed, so that its start fails.
    func lastTestDomain() -> DriverChecks.Dated? {
        let test = trials.shared.withLock { $0.test }
        if let begun = test.begunAt, clock.now() - begun > LibvirtDriver.trialLimit { killStandIn() }
        return test.last
    }

    /// Adds what trials, versions and drives show.
    func addFindings(to inspection: inout Inspection) {
        let (installed, replaced) = trials.shared.withLock { shared in
            inspection.proofs = shared.proofs
            inspection.versions = shared.versions
            return (shared.versions.qemu, shared.replacedEmulators)
        }
        let oversized = runs.filter { uuid, run in
            let qemu = run.record.process.flatMap { replaced[$0] } ?? installed
            return HypervisorVersions.oversizesVirtqueues(qemu: qemu) && lives[uuid]?.hasVirtioDevice == true
        }
        if !oversized.isEmpty { inspection.oversizedVirtqueues = oversized.keys.sorted() }
        if monitor.error(now: clock.now()) != nil { inspection.failedDaemon = .local }
        let missing = lives.compactMapValues(\.missingMedia).filter { runs[$0.key] != nil }
        inspection.unreadableMedia = media.unreadable
        inspection.missingMedia = missing.isEmpty ? nil : missing
        let flags = lives.compactMapValues(\.hasHTFlag).filter { runs[$0.key] != nil }
        if !flags.isEmpty { inspection.htFlags = flags }
    }
}
