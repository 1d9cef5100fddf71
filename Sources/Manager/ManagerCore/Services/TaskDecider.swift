import DaemonAPI
import Health
import ManagerAPI
import PoolModel

/// Carries out the requests to this host that need no driver, and keeps its answers.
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
    /// The age beyond which an order for the daemon is not carried out; its sender waits for 60 s.
    private static let orderSeconds: Int64 = 60

    var answers: [HostAnswer] { results.values.sorted { $0.id < $1.id } }

    mutating func step(_ seen: ServiceSnapshot, agents: FenceAgentDecider, into orders: inout [ServiceOrder])
    {
        let own = seen.tasks.filter { $0.isMeant(for: seen.view.host) }
        begun.formIntersection(own.map(\.id))
        results = results.filter { begun.contains($0.key) }
        var audits: [String] = []
        for request in own where results[request.id] == nil {
            let id = request.id
            switch request.kind {
            case is AuditRequest: if !begun.contains(id) { audits.append(id) }
            case let asked as HostOrderRequest:
                guard begun.insert(id).inserted else { break }
                let isFresh = abs(seen.wallSeconds - asked.givenAt) < TaskDecider.orderSeconds
                guard isFresh else { ended(id, error: "the order has come too late; repeat it"); break }
                orders.append(.pass(id: id, asked.order.command(by: request.by)))
            case let asked as TestAgentsRequest: test(asked, id: id, seen, agents, &orders)
            case let asked as VerifyAgentsRequest: verify(asked, id: id, seen, agents, &orders)
            case let unknown as UnknownRequest:
                begun.insert(id)
                ended(id, error: unknown.refusal(by: seen.view.host))
            // The loop that owns the driver answers all other requests.
            default: break
            }
        }
        guard !audits.isEmpty || seen.now >= repeatAt, audited == nil else { return }
        begun.formUnion(audits)
        guard let status = seen.status else {
            return audits.forEach { ended($0, error: "its daemon does not answer: \(seen.statusError)") }
        }
        var uris: [String: String] = [:]
        for (row, name) in seen.view.hosts.enumerated() where !name.isEmpty && name != seen.view.host {
            uris[name] = seen.view.core?.payloads[row]?.report.hypervisor?.migrationURI
        }
        audited = audits
        orders.append(.begin(.audit(status, migrationURIs: uris)))
    }

    private mutating func test(
        _ asked: TestAgentsRequest,
        id: String,
        _ seen: ServiceSnapshot,
        _ agents: FenceAgentDecider,
        _ orders: inout [ServiceOrder]
    ) {
        guard !begun.insert(id).inserted else {
            if let refusal = seen.refusal(toRunAgentsOf: asked.host, agents) {
                return ended(id, error: refusal)
            }
            return orders.append(.agents(.testAsked(host: asked.host, trustsAgain: asked.trustsAgain)))
        }
        let levels = agents.report(now: seen.now).levels.filter { $0.host == asked.host }
        guard !levels.contains(where: \.isBeingChecked) else { return }
        ended(id, error: nil)
        results[id]?.levels = levels
    }

    private mutating func verify(
        _ asked: VerifyAgentsRequest,
        id: String,
        _ seen: ServiceSnapshot,
        _ agents: FenceAgentDecider,
        _ orders: inout [ServiceOrder]
    ) {
        guard agents.verification == nil else { return }
        let words = "level \(asked.level) of \(asked.host)"
        let level = agents.report(now: seen.now).levels.first {
            $0.host == asked.host && $0.level == asked.level
        }
        guard !begun.contains(id) else {
            let failure =
                level?.verificationError ?? (level?.isVerified == true ? nil : "it has no such agent")
            let error = failure.map { "\(words) is not verified: \($0). Check that every host has power" }
            return ended(id, error: error, text: "\(words) is verified")
        }
        let row = seen.view.hosts.firstIndex(of: asked.host)
        let isEmptied = row.flatMap { seen.view.core?.newestRecord?.isInMaintenance($0) } == true
        let refusal =
            seen.refusal(toRunAgentsOf: asked.host, agents)
            ?? (isEmptied ? nil : "somebody has ended the maintenance of \(asked.host)")
        // Wait until this host has read the report that shows the other host empty.
        guard refusal != nil || seen.view.hostsUnderTest.contains(asked.host) else { return }
        begun.insert(id)
        guard refusal == nil else { return ended(id, error: refusal) }
        orders.append(.agents(.verificationAsked(host: asked.host, level: asked.level)))
    }

    /// Answers a request, unless it was withdrawn; `error` is nil after a success.
    mutating func ended(_ id: String, error: String?, code: AdminErrorCode? = nil, text: String = "done") {
        guard begun.contains(id) else { return }
        results[id] = HostAnswer(id: id, isAccepted: error == nil, text: error ?? text)
        results[id]?.code = code?.rawValue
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

extension ServiceSnapshot {
    fileprivate func refusal(toRunAgentsOf host: String, _ agents: FenceAgentDecider) -> String? {
        guard agents.levels.contains(where: { $0.host == host }) else {
            return "no [[fencing.agent]] has host = \"\(host)\"; 'holdfast fence list' shows the agents"
        }
        guard host != view.host else { return "a host never runs its own fence agents" }
        return incarnationsError.map { "no agent runs unless the daemon reports the pool's hosts: \($0)" }
    }
}
