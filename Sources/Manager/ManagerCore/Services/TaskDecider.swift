import DaemonAPI
import Health
import ManagerAPI
import PoolModel

/// Carries out the requests that ask this host for an audit or a trial, and keeps its answers.
///
/// Each request is begun once. Its answer stays for as long as the request does.
struct TaskDecider {
    private var results: [String: HostAnswer] = [:]
    private var begun: Set<String> = []
    /// The requests that the running audit answers, all seen before it began; nil if none runs.
    private var audited: [String]?

    /// The critical conditions that the last audit has found; it is repeated until they are gone.
    private(set) var conditions: [Condition] = []
    private var repeatAt = MonotonicInstant.distantFuture

    private static let repeatInterval = TimeSpan.seconds(20)

    var answers: [HostAnswer] { results.values.sorted { $0.id < $1.id } }

    mutating func step(_ seen: ServiceSnapshot, into orders: inout [ServiceOrder]) {
        let own = seen.tasks.filter { $0.isMeant(for: seen.view.host) }
        begun.formIntersection(own.map(\.id))
        results = results.filter { begun.contains($0.key) }
        var audits: [String] = []
        for request in own where results[request.id] == nil {
            guard case .task(let task) = request.kind else { continue }
            let id = request.id
            switch task {
            case .audit: if !begun.contains(id) { audits.append(id) }
            case .trial(let trial):
                if begun.insert(id).inserted { orders.append(.begin(.trial(id: id, trial))) }
            case .unknown(let name):
                begun.insert(id)
                ended(id, error: HostRequest.refusal(ofUnknown: name, by: seen.view.host))
            // The loop that owns the driver answers these.
            case .protection, .standIn, .handStart: break
            }
        }
        guard !audits.isEmpty || seen.now >= repeatAt, audited == nil else { return }
        begun.formUnion(audits)
        guard let status = seen.status else {
            return audits.forEach { ended($0, error: "its daemon does not answer: \(seen.statusError)") }
        }
        var uris: [String: String] = [:]
        for (row, name) in seen.view.hosts.enumerated() where !name.isEmpty && name != seen.view.host {
            uris[name] = seen.view.core?.payloads[row]?.report.facts?.migrationURI
        }
        audited = audits
        orders.append(.begin(.audit(status, migrationURIs: uris)))
    }

    /// Answers a request, unless it was withdrawn; `error` is nil after a success.
    mutating func ended(_ id: String, error: String?) {
        guard begun.contains(id) else { return }
        results[id] = HostAnswer(id: id, isAccepted: error == nil, text: error ?? "done")
    }

    /// `audit` is nil if the host could not be measured.
    mutating func ended(_ audit: HostAudit?, on host: String, now: MonotonicInstant) {
        conditions = audit?.conditions(on: host).filter { $0.severity == .critical } ?? conditions
        repeatAt = conditions.isEmpty ? .distantFuture : now + TaskDecider.repeatInterval
        for id in audited.take() ?? [] {
            ended(id, error: audit == nil ? "its manager cannot start a thread" : nil)
            results[id]?.audit = audit
        }
    }
}
