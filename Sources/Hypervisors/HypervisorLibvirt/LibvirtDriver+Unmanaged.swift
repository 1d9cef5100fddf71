import DomainXML
package import HypervisorAPI
import LibvirtClient
import LinuxPlatform
import PoolModel

/// Unmanaged guests: domains that no start order started.
///
/// Each counts as running here and is left alone, whether or not it is registered. A second copy would
/// destroy its disks.
extension LibvirtDriver {
    /// Finds libvirt's domains that have no start order.
    func findUnmanaged(_ sight: Sight?, _ now: MonotonicInstant) {
        for domain in sight?.domains ?? [] where !domain.isIncoming {
            // One that was known by libvirt's files alone is now known by its uuid.
            guard runs[domain.name]?.record.uuid.isEmpty ?? true else { continue }
            let process = emulator.process(of: domain.name)
            runs[domain.name] = DomainRun(unmanaged: domain, process: process, now: now)
        }
    }

    /// Lists what runs while libvirt has not answered this manager yet.
    ///
    /// An earlier run may have reported these guests. If they were omitted now, another host would start
    /// them.
    func meetUnlisted() -> [String] {
        emulator.domains().compactMap { name in
            guard runs[name] == nil, let process = emulator.process(of: name), process.isRunning else {
                return nil
            }
            let domain = LibvirtDomain(name: name, uuid: "", id: 0, state: .running)
            let run = DomainRun(unmanaged: domain, process: process, now: clock.now())
            run.migrationBlocker = "libvirt there does not answer"
            runs[name] = run
            return "'\(name)' runs as process \(process.pid), as libvirt's files say; it does not answer yet"
        }
    }

    /// Records the order and ensures that a fence stops the domain.
    ///
    /// If the file is not written, the next run of the manager finds the domain unmanaged and adopts it
    /// again.
    package func adopt(_ order: GuestSpec) throws(HypervisorError) {
        guard let run = runs[order.name], run.isUnmanaged else { return }
        let definition = try? DomainXML(order.definition)
        if run.migrationBlocker == nil, definition?.uuid != run.record.uuid {
            // Another host would wait for the registered domain and never see it come.
            run.migrationBlocker = "its domain has another uuid than the registered one"
        }
        if let migrationBlocker = run.migrationBlocker {
            throw .preparing(name: order.name, reason: migrationBlocker)
        }
        run.follow(order, boot: settings.boot)
        run.migrationBlocker = definition?.migrationBlocker
        try enclose(run)
    }
}

extension DomainXML {
    /// What keeps the domain on its host, as a sentence; nil when nothing does.
    var migrationBlocker: String? { ties.first.map { "it has a \($0)" } }
}
