import LinuxPlatform
package import ManagerAPI
import PoolModel

/// Unmanaged guests: domains that no start order started.
///
/// Each counts as running here and is left alone, whether or not it is registered. A second copy would
/// destroy its disks.
extension LibvirtDriver {
    /// Finds libvirt's domains that have no start order.
    func findUnmanaged(_ snapshot: LibvirtSnapshot?, _ now: MonotonicInstant) {
        for domain in snapshot?.domains ?? [] where !domain.isIncoming {
            // Drop the entry that libvirt's files gave without a UUID.
            if runs[domain.name]?.record.uuid == "" { runs[domain.name] = nil }
            guard runs[domain.uuid] == nil else { continue }
            let process = emulator.process(of: domain.name)
            runs[domain.uuid] = DomainRun(unmanaged: domain, process: process, now: now)
        }
    }

    /// Notes the disks of unmanaged guests, so that no host starts a VM on one of these disks.
    ///
    /// The same goes for any guest that has files open of which libvirt says nothing.
    func recordUnmanagedDisks(_ snapshot: LibvirtSnapshot?) {
        let former = exchange(&unmanaged, with: [:])
        for (uuid, texts) in snapshot?.texts ?? [:]
        where runs[uuid]?.isUnmanaged == true || texts.open?.unlisted.isEmpty == false {
            if let known = former[uuid], known.texts == texts {
                unmanaged[uuid] = known
            } else if let domain = try? DomainXML(texts.state) {
                let guest = UnmanagedGuest(name: domain.name, uuid: uuid, disks: domain.needs.disks ?? [:])
                unmanaged[uuid] = (texts, guest)
            }
        }
        guard unmanaged.mapValues(\.texts) != former.mapValues(\.texts) else { return }
        inspector.track(unmanaged: unmanaged.mapValues(\.texts))
    }

    /// Lists what runs while libvirt has not answered this manager yet.
    ///
    /// An earlier run may have reported these guests. If they were omitted now, another host would start
    /// them.
    func meetUnlisted() -> [String] {
        emulator.domains().compactMap { name in
            let uuid = emulator.uuid(of: name)
            guard run(uuid ?? name) == nil, let process = emulator.process(of: name), process.isRunning else {
                return nil
            }
            let domain = LibvirtDomain(name: name, uuid: uuid ?? "", id: 0, state: .running)
            let found = DomainRun(unmanaged: domain, process: process, now: clock.now())
            runs[uuid ?? name] = found
            return "'\(name)' runs as process \(process.pid), as libvirt's files say; it does not answer yet"
        }
    }

    /// Records the order and ensures that a fence stops the domain.
    ///
    /// If the file is not written, the next run of the manager finds the domain unmanaged and adopts it
    /// again.
    package func adopt(_ order: GuestSpec) throws(HypervisorError) {
        let definition = try? DomainXML(order.definition)
        guard let run = runs[definition?.uuid ?? order.uuid], monitor.snapshot != nil else {
            throw .preparing(name: order.name, reason: "libvirt does not list a domain with its uuid")
        }
        guard run.isUnmanaged else { return }
        failures[run.record.uuid] = nil
        files.remove(run.record.uuid)
        run.adopt(order, boot: settings.boot)
        run.migrationBlocker = definition?.migrationBlocker
        try enclose(run)
    }
}

extension DomainXML {
    /// What keeps the domain on its host, as a sentence; nil when nothing does.
    var migrationBlocker: MigrationObstacle? { migrationBlockers.first.map { .definition(part: $0) } }
}
