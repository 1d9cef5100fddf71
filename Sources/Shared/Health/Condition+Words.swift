package import DaemonAPI

extension Condition {
    /// How much a condition matters, the gravest first.
    package enum Severity: String, Codable, CaseIterable, Sendable {
        /// A VM is down, would stay down or could run twice. The pool sends an alert.
        case critical
        /// Something has failed, is switched off or is not known.
        case error
        /// Protection is incomplete for now, as planned.
        case pending
        /// A weak spot of the set-up. The operator can acknowledge it.
        case warning
        /// Worth knowing.
        case note

        /// Whether the pool may not be called protected.
        package var reducesProtection: Bool { self == .critical || self == .error || self == .pending }
    }

    package var kind: Kind { code.kind }
    package var severity: Severity { kind.severity }

    /// What is wrong, without a full stop; the host `viewer` is called "this host".
    package func text(for viewer: String? = nil) -> String {
        fill(kind.message, subject == viewer.map(Subject.host) ? "this host" : subject.name)
    }

    /// `text`, with the subject in front unless the text names it or it is the viewer.
    package func message(for viewer: String? = nil) -> String {
        let text = text(for: viewer)
        switch subject {
        case .pool, .rule: return text
        case .host(let name) where name == viewer: return text
        case .host(let name), .vm(let name): return kind.namesSubject ? text : "\(name): \(text)"
        }
    }

    /// What to do, as whole sentences; empty if the message says it.
    package var remedy: String {
        fill((details["xapi"] == nil ? nil : kind.xapiRemedy) ?? kind.remedy, subject.name)
    }

    /// The command that `remedy` recommends; nil unless it can be run on this host as it stands.
    package var command: String? {
        guard details["xapi"] == nil, let command = kind.command.map({ fill($0, subject.name) }) else {
            return nil
        }
        return command.hasPrefix("holdfast ") ? command : nil
    }

    /// Whether the condition says that one host's failure would keep its VM down.
    package var leavesVMUnprotected: Bool {
        [
            .vmAtRisk, .vmUnverified, .vmLocalDisk, .mirrorDegraded, .mirrorResync, .mirrorSplit, .vmSuspect,
            .vmAtRiskForWork, .hostServesDisk, .untriedStorage,
        ].contains(
            code
        )
    }

    /// All of the condition's words, for a message of XAPI.
    package var xapiText: String {
        let start = subject == .pool ? "In the pool, " : "Host \(subject.name): "
        return ["\(start)\(text(for: subject.name)).", kind.consequence, remedy].filter { !$0.isEmpty }
            .joined(separator: " ")
    }

    /// All of the condition's words, for the journal of the host that has found it.
    package var journalText: String {
        let own = subject == .pool ? on("this host") : self
        return ["\(own.text()).", kind.consequence, own.remedy].filter { !$0.isEmpty }.joined(separator: " ")
    }

    /// A copy of the condition, with the remedy for a pool below XAPI.
    var underXAPI: Condition {
        kind.xapiRemedy == nil ? self : Condition(code, subject, details.merging(["xapi": "true"]) { $1 })
    }

    /// The message and the remedy, for a reader who sees nothing else.
    package var alertText: String { remedy.isEmpty ? message() : "\(message()). \(remedy)" }

    /// Fills one of its kind's texts.
    func fill(_ text: String, _ name: String) -> String {
        MessageTemplate(text).filled { MessageTemplate.subjectKeys.contains($0) ? name : details[$0] ?? "?" }
    }
}

extension [Condition] {
    /// Each condition once: the gravest first, and otherwise in the order of the table.
    package var ranked: [Condition] {
        count < 2 ? self : uniqued.map { ($0.code.rank, $0) }.sorted { $0.0 < $1.0 }.map { $0.1 }
    }

    /// Whether no condition says that protection is reduced or not known.
    package var isProtected: Bool { !contains(where: \.severity.reducesProtection) }

    /// The first line of `holdfast status`.
    package var headline: Headline {
        let gravest = ranked.first { $0.severity.reducesProtection || $0.kind.headline != nil }
        guard let gravest else { return Headline("Protected", .good) }
        return gravest.kind.headline
            ?? Headline("Protection is reduced", gravest.severity == .critical ? .bad : .warning)
    }
}

/// The verdict on a pool in a few words.
package struct Headline: Equatable, Sendable {
    package enum Tone: String, Codable, CaseIterable, Sendable { case good, info, warning, bad }

    package let text: String
    package let tone: Tone

    init(_ text: String, _ tone: Tone) {
        self.text = text
        self.tone = tone
    }
}

/// A text with placeholders such as `{host}`.
package struct MessageTemplate {
    /// The placeholders that stand for the subject's name.
    static let subjectKeys: Set = ["host", "vm"]

    /// Text and placeholders take turns, beginning with text.
    private let parts: [String]

    package init(_ text: String) {
        parts = text.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }.map(String.init)
    }

    var hasSubject: Bool {
        parts.enumerated().contains { !$0.isMultiple(of: 2) && MessageTemplate.subjectKeys.contains($1) }
    }

    /// The text with a value in place of each placeholder; braces in the values stay as they are.
    package func filled(_ value: (String) -> String) -> String {
        parts.enumerated().map { $0.isMultiple(of: 2) ? $1 : value($1) }.joined()
    }
}
