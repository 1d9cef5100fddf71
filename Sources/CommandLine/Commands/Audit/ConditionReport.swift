import DaemonAPI
import Health

/// A condition with its words, as `--json` and `pool check` print it.
struct ConditionReport: Codable, Equatable {
    let code: Condition.Code
    let severity: Condition.Severity
    /// The hosts for which `text` is true; empty if it is about the pool or a VM.
    var hosts: [String] = []
    var vm: String?
    let text: String
    let consequence: String
    let remedy: String
    /// As in `Condition`.
    let command: String?
    let details: [String: String]

    init(_ condition: Condition) {
        code = condition.code
        severity = condition.severity
        text = condition.text()
        consequence = condition.kind.consequence
        remedy = condition.remedy
        command = condition.command
        details = condition.details
        if case .host(let name) = condition.subject { hosts = [name] }
        if case .vm(let name) = condition.subject { vm = name }
    }

    /// The text, with its subject in front unless it names that itself.
    var line: String {
        let subject = vm ?? hosts.joined(separator: ", ")
        return subject.isEmpty || code.kind.namesSubject ? text : "\(subject): \(text)"
    }

    /// The severity, the sentence and the remedy, for a list that is about something else.
    var summary: String {
        "\(severity.rawValue): \(PlainWords.printable(line))" + (remedy.isEmpty ? "" : ". \(remedy)")
    }

    /// The gravest first, with equal conditions of several hosts joined into one.
    static func all(of conditions: [Condition]) -> [ConditionReport] {
        var joined: [ConditionReport] = []
        var places: [[String?]: Int] = [:]
        for report in conditions.ranked.map(ConditionReport.init) {
            let key = [report.code.rawValue, report.vm, report.text, report.remedy]
            if let place = places[key] {
                joined[place].hosts += report.hosts
            } else {
                places[key] = joined.count
                joined.append(report)
            }
        }
        return joined
    }
}
