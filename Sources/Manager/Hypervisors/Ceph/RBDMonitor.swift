import CephAccess
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Keeps probing the RBD disks of the pool, and checks a VM's watchers before its start.
///
/// No call blocks.
final class RBDMonitor: Sendable {
    /// The check of one start.
    private struct StartCheck {
        let request: String
        /// Nil lets the start pass.
        var obstacle: HypervisorError?
        /// When the last check ended; nil while one runs.
        var checkedAt: MonotonicInstant?
    }

    let state = Mutex(RBDState())
    /// By UUID.
    private let startChecks = Mutex<[String: StartCheck]>([:])
    /// The UUIDs of the VMs whose former clients are being blocklisted.
    private let releasing = Mutex<Set<String>>([])
    private let prober = Prober<RBDDisk, Never>(name: "hf-rbd", batchLimit: 32, slack: .seconds(5))
    private let monitor: LibvirtMonitor
    private let queue: CallQueue
    private let changed: @Sendable () -> Void

    /// How long a start may rely on a check.
    private static let startCheckLifetime = TimeSpan.seconds(5)

    init(monitor: LibvirtMonitor, changed: @escaping @Sendable () -> Void) throws(SystemError) {
        self.monitor = monitor
        self.changed = changed
        queue = try CallQueue(threadCount: 8)
        prober.start { [self] disks, report in
            guard let connection = monitor.connection else { return }
            probe(disks, connection)
            let known = state.withLock { $0 }
            for disk in disks { report(disk, nil, known.pause(after: disk)) }
        }
    }

    func close() {
        prober.close()
        queue.close()
    }

    func track(_ vm: TrackedVM, disks: [RBDDisk]) {
        let former = state.withLock { $0.vms[vm.uuid] }
        guard former?.disks ?? [] != disks || former?.isDesiredOn == !vm.isDesiredOn else { return }
        change { $0.track(vm.uuid, disks: disks, isDesiredOn: vm.isDesiredOn) }
        prober.hurry(disks, isUrgent: false)
    }

    func keep(_ uuids: Set<String>) { change { $0.keep(uuids) } }

    /// Changes the state and updates the prober, in which each account has its own lane.
    private func change(_ body: (inout RBDState) -> Void) {
        state.withLock { state in
            body(&state)
            prober.track(
                Dictionary(state.vms.values.flatMap(\.disks).map { ($0, "\($0.account.hashValue)") }) { $1 }
            )
        }
    }

    /// `run` describes the emulator of the VM with a UUID.
    func update(_ run: (String) -> RBDState.Run?) {
        var runs: [String: RBDState.Run] = [:]
        for uuid in state.withLock({ $0.vms }).keys { runs[uuid] = run(uuid) }
        prober.hurry(state.withLock { [runs] in $0.update(runs) })
    }

    private func probe(_ disks: [RBDDisk], _ connection: LibvirtConnection) {
        let look = state.withLock { $0.look(at: disks, now: BootClock().now()) }
        let answer = look.account.inspect(look.disks, connection) {
            $0.checksCapabilities = look.checksCapabilities
            $0.living = look.living
        }
        var failed: [String: [String]] = [:]
        // Ask libvirt only if Ceph answers: an emulator that waits for Ceph may not answer libvirt.
        for (uuid, run) in look.runs
        where run.hasDiskError && answer.findings.contains(where: { $0.error == nil }) {
            failed[uuid] = connection.failedDisks(of: uuid)
        }
        state.withLock { [failed] in $0.apply(answer, of: look, failedTargets: failed, now: BootClock().now())
        }
        changed()
    }

    // MARK: Starts

    func admit(_ domain: DomainXML, for order: GuestSpec) throws(HypervisorError) {
        let isForced = order.overrides.trustsRecord
        try admit(domain, request: order.orderID, former: order.formerClients, isForced: isForced)
    }

    /// Throws `preparing` until Ceph has just said that no unknown client has the VM's images open.
    ///
    /// RBD lets two emulators write one image, so nothing else would refuse the second.
    func admit(_ domain: DomainXML, request: String, former: FormerClients, isForced: Bool)
        throws(HypervisorError)
    {
        guard !domain.volumes.isEmpty || !domain.rbdDisks(pool: { _ in nil }).isEmpty else { return }
        let (uuid, now) = (domain.uuid, BootClock().now())
        let asking = HypervisorError.preparing(name: domain.name, reason: "its storage has not answered yet")
        let known = startChecks.withLock { $0[uuid] }.flatMap { $0.request == request ? $0 : nil }
        let startCheck = known ?? StartCheck(request: request, obstacle: asking, checkedAt: .distantPast)
        let age = now - (startCheck.checkedAt ?? now)
        guard startCheck.obstacle != nil || age > RBDMonitor.startCheckLifetime else { return }
        if age >= .seconds(1), let connection = monitor.connection {
            startChecks.withLock {
                $0[uuid] = StartCheck(request: request, obstacle: startCheck.obstacle ?? asking)
            }
            queue.add { [self] in
                guard startChecks.withLock({ $0[uuid]?.request }) == request else { return }
                let found = obstacle(to: StartChecks(domain: domain, connection: connection), former)
                let ended = StartCheck(
                    request: request,
                    obstacle: isForced ? nil : found,
                    checkedAt: BootClock().now()
                )
                startChecks.withLock { if $0[uuid]?.request == request { $0[uuid] = ended } }
                changed()
            }
        }
        throw startCheck.obstacle ?? asking
    }

    private func obstacle(to checks: StartChecks, _ former: FormerClients) -> HypervisorError? {
        let name = checks.domain.name
        let (groups, connection) = (Dictionary(grouping: checks.rbdDisks, by: \.account), checks.connection)
        let findings = groups.flatMap { account, disks in
            zip(disks, account.inspect(disks, connection) { _ in }.findings)
        }
        let uuid = checks.domain.uuid
        // Blocklist in the background while the emulator starts; Ceph's monitors need a second for that.
        if !former.ended.isEmpty, findings.contains(where: { $0.1.error == nil }),
            releasing.withLock({ $0.insert(uuid).inserted })
        {
            queue.add { [self] in
                for (account, disks) in groups {
                    _ = account.inspect(disks, connection) { $0.ended = former.ended }
                }
                _ = releasing.withLock { $0.remove(uuid) }
            }
        }
        let watchers = Set(findings.flatMap(\.1.watchers))
        state.withLock { $0.predecessors[uuid] = watchers }
        for (disk, finding) in findings {
            if let error = finding.error {
                // Start anyway: an upgraded host may lack the package, or a private secret's keyring. The
                // obstacle tells the operator, and with a wrong key the emulator fails by itself.
                if error.kind == .noProgram || error.kind == .login { continue }
                let reason = "this host \(disk.obstacle(error))"
                return error.kind == .unreachable
                    ? .preparing(name: name, reason: reason) : .failed(name: name, reason: reason)
            }
            guard disk.isExclusive, let stranger = former.strangers(among: finding.watchers).min() else {
                continue
            }
            return .preparing(
                name: name,
                reason:
                    "the Ceph client \(stranger), which the pool does not know, has \(disk.image) open, and both"
                    + " could write; end that program, or run 'ceph osd blocklist add \(stranger)'"
            )
        }
        return nil
    }
}
