import LinuxPlatform
package import ManagerAPI
import PoolModel
import Synchronization

/// The checks of disks for starts that libvirt's hook has asked about.
final class DiskChecks: Sendable {
    /// By request.
    private let verdicts = Mutex<[String: (verdict: DiskVerdict, askedAt: MonotonicInstant)]>([:])
    /// The driver's other queues can be full of calls that wait for the hook.
    private let queue: CallQueue
    private let changed: @Sendable () -> Void

    /// The hook has given up long before.
    private static let memory = TimeSpan.seconds(60)

    private static let timeout = TimeSpan.seconds(5)

    init(changed: @escaping @Sendable () -> Void) throws(SystemError) {
        self.changed = changed
        queue = try CallQueue(threadCount: 2)
    }

    deinit { queue.close() }

    /// Runs `check` once for each request, on a thread of its own, because a dead file server can hang it.
    func verdict(for request: String, check: @escaping @Sendable () -> DiskVerdict) -> DiskVerdict {
        if let known = verdicts.withLock({ $0[request] }) { return known.verdict }
        let now = BootClock().now()
        let pending = DiskVerdict.pending("its storage has not answered yet")
        verdicts.withLock { all in
            all = all.filter { now - $0.value.askedAt < DiskChecks.memory }
            all[request] = (pending, now)
        }
        queue.add { [self] in
            let verdict = BoundedCall.within(DiskChecks.timeout, check) ?? pending
            verdicts.withLock { $0[request]?.verdict = verdict }
            changed()
        }
        return pending
    }
}

extension LibvirtDriver {
    package func checkDisks(of definition: String, request: String, isIncoming: Bool) -> DiskVerdict {
        let domain: DomainXML
        do throws(DomainXMLError) { domain = try DomainXML(definition) } catch {
            return .refused("its definition cannot be read: \(error)")
        }
        let verdict = diskChecks.verdict(for: request) { [inspector] in
            PlacedDisks(domain, volumes: inspector.volumes).verdict(
                inspector.knowledge(nil),
                isIncoming: isIncoming
            )
        }
        // The source of a migration is a client of the same images.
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
    func verdict(_ knowledge: DiskKnowledge, isIncoming: Bool) -> DiskVerdict {
        if let mismatch = mismatch(knowledge) { return .refused("this host \(mismatch)") }
        if !isIncoming, knowledge.vms[uuid] != nil, let hold = overlay(knowledge) {
            return .refused("\(hold); \(hold.remedy(home: "this host"))")
        }
        let sharers = knowledge.register.sharers(of: files, besides: uuid)
        return .checked(shared: Dictionary(sharers.map { ($0.uuid, $0.other.name) }) { first, _ in first })
    }
}
