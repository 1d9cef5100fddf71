import CephAccess
import LinuxPlatform
import ManagerAPI
import PoolModel
import Synchronization

/// Carries out the looks of `RBDSchedule`, and the check of a VM's watchers before its start.
///
/// No call blocks.
final class RBDMonitor: Sendable {
    /// The check of one start.
    private struct Gate {
        let request: String
        /// Nil lets the start pass.
        var objection: HypervisorError?
        /// When the last check ended; nil while one runs.
        var checkedAt: MonotonicInstant?
    }

    let book = Mutex(RBDSchedule())
    /// By UUID.
    private let gates = Mutex<[String: Gate]>([:])
    /// The UUIDs of the VMs whose former clients are being blocklisted.
    private let releasing = Mutex<Set<String>>([])
    private let isClosed = Atomic(false)
    private let watch: LibvirtMonitor
    private let queue: CallQueue
    private let waker: Waker
    private let changed: @Sendable () -> Void

    /// How long a start may rely on a check.
    private static let gateLife = TimeSpan.seconds(5)

    init(watch: LibvirtMonitor, changed: @escaping @Sendable () -> Void) throws(SystemError) {
        self.watch = watch
        self.changed = changed
        queue = try CallQueue(threadCount: 8)
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-rbd") { [self] in
            while !isClosed.load(ordering: .relaxed) {
                let pause: Double = look() ? 0.25 : book.withLock { $0.vms.isEmpty } ? 600 : 1
                _ = waker.wait(until: BootClock().now() + .seconds(pause))
            }
        }
    }

    func close() {
        isClosed.store(true, ordering: .relaxed)
        waker.wake()
        queue.close()
    }

    func track(_ vm: TrackedVM, disks: [RBDDisk]) {
        book.withLock { $0.track(vm.uuid, disks: disks, isWantedOn: vm.isWantedOn) }
        if !disks.isEmpty { waker.wake() }
    }

    /// `run` describes the emulator of the VM with a UUID.
    func follow(_ run: (String) -> RBDSchedule.Run?) {
        var runs: [String: RBDSchedule.Run] = [:]
        for uuid in book.withLock({ $0.vms }).keys { runs[uuid] = run(uuid) }
        if book.withLock({ [runs] in $0.follow(runs) }) { waker.wake() }
    }

    /// Returns whether a look was due.
    private func look() -> Bool {
        guard let connection = watch.connection,
            let look = book.withLock({ $0.nextLook(now: BootClock().now()) })
        else { return false }
        let answer = look.account.inspect(look.disks, connection) {
            $0.checksCapabilities = look.checksCapabilities
            $0.living = look.living
        }
        var failed: [String: [String]] = [:]
        // An emulator that waits for Ceph may not answer libvirt.
        for (uuid, run) in look.runs
        where run.hasDiskError && answer.findings.contains(where: { $0.error == nil }) {
            failed[uuid] = connection.failedDisks(of: uuid)
        }
        book.withLock { [failed] in $0.take(answer, of: look, failedTargets: failed, now: BootClock().now()) }
        changed()
        return true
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
        let known = gates.withLock { $0[uuid] }.flatMap { $0.request == request ? $0 : nil }
        let gate = known ?? Gate(request: request, objection: asking, checkedAt: .distantPast)
        let age = now - (gate.checkedAt ?? now)
        guard gate.objection != nil || age > RBDMonitor.gateLife else { return }
        if age >= .seconds(1), let connection = watch.connection {
            gates.withLock { $0[uuid] = Gate(request: request, objection: gate.objection ?? asking) }
            queue.add { [self] in
                guard gates.withLock({ $0[uuid]?.request }) == request else { return }
                let found = objection(to: StartChecks(domain: domain, connection: connection), former)
                let ended = Gate(
                    request: request,
                    objection: isForced ? nil : found,
                    checkedAt: BootClock().now()
                )
                gates.withLock { if $0[uuid]?.request == request { $0[uuid] = ended } }
                changed()
            }
        }
        throw gate.objection ?? asking
    }

    private func objection(to checks: StartChecks, _ former: FormerClients) -> HypervisorError? {
        let name = checks.domain.name
        let (groups, connection) = (Dictionary(grouping: checks.rbdDisks, by: \.account), checks.connection)
        let findings = groups.flatMap { account, disks in
            zip(disks, account.inspect(disks, connection) { _ in }.findings)
        }
        let uuid = checks.domain.uuid
        // The monitors need a second for a blocklist entry. The emulator starts meanwhile.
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
        book.withLock { $0.predecessors[uuid] = watchers }
        for (disk, finding) in findings {
            if let error = finding.error {
                // An upgraded host may lack the package, or a private secret's keyring. Its VMs must still
                // fail over, and the obstacle tells the operator. With a wrong key the emulator fails too.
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
