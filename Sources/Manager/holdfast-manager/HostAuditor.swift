import Config
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore
import PoolModel
import Synchronization

/// Runs this host's part of `holdfast pool check` whenever any host's report requests it.
///
/// The measurements take seconds and may hang, so they have their own thread.
final class HostAuditor: Sendable {
    private struct Content {
        var requests: [(request: AuditRequest, at: MonotonicInstant)] = []
        var answered: [AuditRequest] = []
        var result: HostAudit?
        var isBusy = false
        var waker: Waker?
    }

    private let settings: DaemonSettings
    private let probes: HostProbes
    private let content = Mutex(Content())
    private let thread = Mutex<PlatformThread?>(nil)

    /// How long a request stays in this host's report.
    private static let lifetime = TimeSpan.seconds(60)
    /// Callers within this time share a request, so that the read-only group cannot keep the hosts busy.
    private static let sharing = TimeSpan.seconds(2)

    init(_ settings: DaemonSettings) { (self.settings, probes) = (settings, HostProbes(settings)) }

    /// Sets the waker of the thread that calls `note`.
    func wakes(_ waker: Waker) { content.withLock { $0.waker = waker } }

    /// Requests an audit of all hosts.
    func request(now: MonotonicInstant) -> AuditRequest {
        content.withLock { content in
            if let last = content.requests.last, now - last.at < HostAuditor.sharing { return last.request }
            let request = AuditRequest(id: String(KernelRandom.bits64(), radix: 36))
            content.requests.append((request, now))
            content.waker?.wake()
            return request
        }
    }

    /// Begins an audit if one is wanted, and returns what this host reports.
    ///
    /// Does not block.
    func note(_ view: ManagerView, _ status: StatusReport?, now: MonotonicInstant) -> AuditNote {
        var others: [String: AuditNote] = [:]
        for (row, payload) in view.core?.payloads ?? [:]
        where row < view.hosts.count && !view.hosts[row].isEmpty {
            if view.hosts[row] != view.host { others[view.hosts[row]] = payload.report.facts?.audit }
        }
        var note = AuditNote()
        note.migrationURI = settings.manager.driver == .libvirt ? settings.migrationURI : nil
        let due: [AuditRequest]? = content.withLock { content in
            content.requests.removeAll { now - $0.at > HostAuditor.lifetime }
            note.requests = content.requests.map(\.request)
            let wanted = note.requests + others.values.flatMap(\.requests)
            content.answered.removeAll { !wanted.contains($0) }
            if content.answered.isEmpty { content.result = nil }
            (note.answered, note.result) = (content.answered, content.result)
            guard status != nil, !content.isBusy, !wanted.allSatisfy(content.answered.contains) else {
                return nil
            }
            content.isBusy = true
            return wanted
        }
        if let due, let status { begin(due, status, others.compactMapValues(\.migrationURI)) }
        return note
    }

    private func begin(_ requests: [AuditRequest], _ status: StatusReport, _ uris: [String: String]) {
        let started = try? PlatformThread.start(name: "hf-audit") { [self] in
            let result = probes.measure(status, migrationURIs: uris)
            content.withLock { content in
                (content.answered, content.result, content.isBusy) = (requests, result, false)
                content.waker?.wake()
            }
        }
        if started == nil { content.withLock { $0.isBusy = false } }
        // The former thread has done its last step.
        thread.withLock { exchange(&$0, with: started) }?.join()
    }
}

extension DaemonSettings {
    /// Where other hosts' libvirtd reach this one's.
    var migrationURI: String { manager.migrationURI ?? "qemu+tls://\(host.name)/system" }
}
