import DaemonAPI
import ManagerAPI

/// What the master does with one type of `Request`.
protocol MasterRequest: Request {
    /// The name of the VM concerned; nil if there is none.
    var subject: String? { get }
    /// For the history, such as "stop it".
    var words: String { get }
    /// The request in words, with the values that it replaces.
    func words(before record: PoolRecord) -> String
    /// Why the request cannot be applied; nil if it can. Its `subject` exists, unless it is a `Registration`.
    func refusal(_ transaction: RecordTransaction) -> String?
    /// A refusal that is likely to be brief, for which a sequence waits; nil if there is none.
    func delay(_ transaction: RecordTransaction) -> String?
    /// Whether the request asks more of the pool, so that `Admission` must check the failover plan.
    func addsLoad(to record: PoolRecord) -> Bool
    /// The answer to the operator, from the record before the change.
    func acceptance(_ transaction: RecordTransaction) -> String
    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64)
    /// How far the pool has come since `apply`.
    func progress(_ transaction: RecordTransaction) -> RequestProgress
}

extension MasterRequest {
    var subject: String? { nil }
    func words(before record: PoolRecord) -> String { words }
    func refusal(_ transaction: RecordTransaction) -> String? { nil }
    func delay(_ transaction: RecordTransaction) -> String? { nil }
    func addsLoad(to record: PoolRecord) -> Bool { false }
    func progress(_ transaction: RecordTransaction) -> RequestProgress { RequestProgress(.done, "done") }
}

extension HostRequest {
    /// Nil for a request to hosts.
    var change: (any MasterRequest)? { kind as? any MasterRequest }
    /// The VM concerned, or "(pool)" if there is none.
    var vm: String { change?.subject ?? "(pool)" }
    var words: String { change?.words ?? "a task for hosts" }
}

/// The rules that hold for all requests to the master.
package enum RequestRules {
    package static let whileDisabled =
        "high availability is off, so no host acts as master, and VMs and settings of the pool stay as they are;"
        + " 'holdfast pool ha-enable' switches it on"

    /// The answer to `request`; `PoolRecord.apply` then carries out an accepted one.
    static func answer(_ request: HostRequest, _ transaction: RecordTransaction) -> HostAnswer {
        var answer = HostAnswer(
            id: request.id,
            isAccepted: false,
            text: "hosts answer this request themselves"
        )
        guard let change = request.change else { return answer }
        if let name = change.subject, !(change is Registration), transaction.record.vm(name) == nil {
            answer.text = unknown(name)
            answer.code = AdminErrorCode.unknownVM.rawValue
            return answer
        }
        let refusal = change.refusal(transaction) ?? Admission.refusal(of: change, transaction)
        answer.isAccepted = refusal == nil
        answer.text = refusal ?? change.acceptance(transaction)
        return answer
    }

    package static func unknown(_ name: String) -> String {
        "there is no VM '\(name)' in the pool; 'holdfast vm list' shows all, and 'holdfast vm protect' adds one"
    }

    static func wrongHost(_ host: Int?, _ liveset: LivesetSnapshot) -> String? {
        guard let host, !liveset.hasHost(host) else { return nil }
        return "there is no host in row \(host); the pool has \(liveset.rows.count)"
    }
}

extension PoolRecord {
    /// Applies a request that was accepted, and notes it in the history.
    mutating func carryOut(_ request: HostRequest, _ wallSeconds: Int64) {
        guard let change = request.change, (change as? PoolSettingsChange)?.isDryRun != true else { return }
        let text = "\(request.by) asked: \(change.words(before: self))"
        change.apply(to: &self, by: request.by, wallSeconds: wallSeconds)
        history.add(.request, vm: request.vm, host: nil, text: text, wallSeconds: wallSeconds)
    }
}

extension UnknownRequest: MasterRequest {
    var words: String { name }
    func refusal(_ transaction: RecordTransaction) -> String? {
        refusal(by: transaction.name(transaction.input.liveset.own))
    }
    func acceptance(_ transaction: RecordTransaction) -> String { preconditionFailure("it is refused") }
    func apply(to record: inout PoolRecord, by name: String, wallSeconds: Int64) {}
}

extension [String: String] {
    /// Settings as an operator types them.
    var words: String { words(were: nil) }

    /// The settings in words, each with its former value.
    func words(were old: [String: String]?) -> String {
        sorted(by: <).map { key, value in
            let former = old.map { $0[key] ?? "" }.map { " (was \($0.isEmpty ? "not set" : $0.prefix(80)))" }
            return "\(key)=\(value.prefix(80))" + (former ?? "")
        }.joined(separator: " ")
    }
}
