import LinuxPlatform
package import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// The checks of one kind for the starts that libvirt's hook has asked about.
final class HookChecks<Verdict: Sendable>: Sendable {
    /// By request.
    private let verdicts = Mutex<[String: (verdict: Verdict, askedAt: MonotonicInstant)]>([:])
    /// A separate queue, because the driver's other queues can be full of calls that wait for the hook.
    private let queue: CallQueue
    private let changed: @Sendable () -> Void
    private let pending: Verdict
    private let timeout: TimeSpan
    private let late: Verdict

    /// A check is `pending` until it ends, and `late` if it takes longer than `timeout`.
    init(pending: Verdict, timeout: TimeSpan, late: Verdict, changed: @escaping @Sendable () -> Void)
        throws(SystemError)
    {
        self.pending = pending
        self.timeout = timeout
        self.late = late
        self.changed = changed
        queue = try CallQueue(threadCount: 2)
    }

    deinit { queue.close() }

    /// Runs `check` once for each request, on a thread of its own, because a dead server can hang it.
    func verdict(for request: String, check: @escaping @Sendable () -> Verdict) -> Verdict {
        if let known = verdicts.withLock({ $0[request] }) { return known.verdict }
        let now = BootClock().now()
        verdicts.withLock { all in
            // Forget requests after a minute; the hook has given up long before.
            all = all.filter { now - $0.value.askedAt < .seconds(60) }
            all[request] = (pending, now)
        }
        queue.add { [self] in
            let verdict = BoundedCall.within(now + timeout - BootClock().now(), check) ?? late
            verdicts.withLock { $0[request]?.verdict = verdict }
            changed()
        }
        return pending
    }
}

extension LibvirtDriver {
    package func checkSource(of uuid: String, at address: String, request: String) -> SourceVerdict {
        sourceChecks.verdict(for: "\(request) \(address)") {
            do throws(LibvirtError) {
                return try LibvirtConnection(uri: address).keepsRunning(uuid) ? .keepsRunning : .mayBeSource
            } catch {
                return .unreachable
            }
        }
    }

    package func checkDisks(of definition: String, request: String, isIncoming: Bool) -> DiskVerdict {
        let domain: DomainXML
        do throws(DomainXMLError) { domain = try DomainXML(definition) } catch {
            return .refused("its definition cannot be read: \(error)")
        }
        guard !activations.isBusy(domain.uuid) else { return .pending("its disks are being given up") }
        let verdict = diskChecks.verdict(for: request) { [inspector, connection = monitor.connection] in
            guard domain.volumes.isEmpty || connection != nil else {
                return .pending("\(LibvirtDaemon.local) does not answer")
            }
            // The storage driver does not wait for the hook, so it can say where a volume is.
            let checks = connection.map { StartChecks(domain: domain, connection: $0) }
            if inspector.definition(of: domain.uuid) != nil {
                do throws(HypervisorError) {
                    try checks?.activateDisks(of: domain.name, ifAbsent: true)
                } catch {
                    return .refused(error.description)
                }
            }
            let placed = checks?.placed ?? PlacedDisks(domain, volumes: [:])
            return placed.verdict(
                inspector.knowledge(nil),
                storage: inspector.storage,
                isIncoming: isIncoming
            )
        }
        // Skip the check of RBD clients for a migration, whose source has the same images open.
        guard case .checked = verdict, !isIncoming, inspector.definition(of: domain.uuid) != nil else {
            return verdict
        }
        do throws(HypervisorError) {
            try rbd.admit(domain, request: request, former: FormerClients(), isForced: false)
            return verdict
        } catch {
            return if case .preparing(_, let reason) = error { .pending(reason) } else {
                .refused(error.description)
            }
        }
    }
}

extension PlacedDisks {
    func verdict(_ knowledge: DiskKnowledge, storage: StorageChecks? = nil, isIncoming: Bool) -> DiskVerdict {
        if let mismatch = mismatch(knowledge) ?? storage?.copy(self, knowledge) {
            return .refused("this host \(mismatch)")
        }
        // Check migrations too: they open the disks that the source's libvirt names, which can be old.
        if knowledge.vms[uuid] != nil, let hold = leftDisk(knowledge) ?? overlay(knowledge) {
            return .refused("\(hold); \(hold.remedy(home: isIncoming ? "its home" : "this host"))")
        }
        let sharers = knowledge.register.sharers(of: files, besides: uuid)
        let shared = Dictionary(sharers.map { ($0.uuid, $0.other.name) }) { first, _ in first }
        return .checked(shared: shared, local: local)
    }
}
