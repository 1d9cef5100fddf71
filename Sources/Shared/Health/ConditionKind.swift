package import DaemonAPI
package import PoolModel

extension Condition {
    /// One row of the table of conditions.
    package struct Kind: Sendable {
        package let code: Code
        package let severity: Severity
        /// A `MessageTemplate` for `Condition.text`.
        package let message: String
        /// What follows from the condition, as whole sentences.
        package let consequence: String
        /// A `MessageTemplate` for `Condition.remedy`.
        package let remedy: String
        /// A `MessageTemplate` for `Condition.command`, which `remedy` names as `{command}`.
        let command: String?
        /// This text replaces `remedy` below XAPI.
        package let xapiRemedy: String?
        /// This headline replaces the usual headline if this is the gravest condition.
        package let headline: Headline?
        /// Nil if the condition is not alerted; every critical condition is.
        package let alert: Alert?

        init(
            _ code: Code,
            _ severity: Severity,
            _ message: String,
            consequence: String,
            remedy: String,
            command: String? = nil,
            xapiRemedy: String? = nil,
            headline: Headline? = nil,
            alert: Alert? = nil
        ) {
            self.code = code
            self.severity = severity
            self.message = message
            self.consequence = consequence
            self.remedy = MessageTemplate(remedy).filled { $0 == "command" ? command ?? "" : "{\($0)}" }
            self.command = command
            self.xapiRemedy = xapiRemedy
            self.headline = headline
            self.alert = alert ?? (severity == .critical ? .general : nil)
        }

        /// Whether the message says which host or VM it is about.
        package var namesSubject: Bool { MessageTemplate(message).hasSubject }

        fileprivate static let byCode = Dictionary(uniqueKeysWithValues: all.map { ($0.code, $0) })
        fileprivate static let ranks = Dictionary(
            uniqueKeysWithValues: zip(
                Severity.allCases.flatMap { severity in all.filter { $0.severity == severity }.map(\.code) },
                0...
            )
        )
    }

    /// How a condition that lasts is reported.
    package struct Alert: Sendable {
        package let event: EventKind
        /// How long the condition must last.
        package let delay: TimeSpan
        /// The event for the condition's end, and a `MessageTemplate` for that event's sentence; nil if there
        /// is none.
        package let end: (event: EventKind, message: String)?
        /// How long the condition must be gone before it counts as ended.
        package let endDelay: TimeSpan

        /// Conditions shorter than this are not reported.
        package static let settling = TimeSpan.seconds(5)
        /// The time after which an ordinary restart or repair is over.
        package static let timeout = TimeSpan.seconds(30)

        /// For the critical conditions that have no event of their own.
        static let general = Alert(
            .condition,
            after: timeout,
            end: (.conditionEnded, "this is over: {message}"),
            endDelay: settling
        )

        init(
            _ event: EventKind,
            after delay: TimeSpan = settling,
            end: (EventKind, String)? = nil,
            endDelay: TimeSpan = .zero
        ) {
            self.event = event
            self.delay = delay
            self.end = end
            self.endDelay = endDelay
        }
    }

    /// The sentence of the event for the condition's end; nil if there is none.
    package var endText: String? {
        guard let end = kind.alert?.end else { return nil }
        var ended = self
        ended.details["message"] = message()
        return ended.fill(end.message, subject.name)
    }
}

extension Condition.Code {
    package var kind: Condition.Kind {
        guard let kind = Condition.Kind.byCode[self] else { preconditionFailure("\(self) has no row") }
        return kind
    }

    /// The code's place if the table is sorted by severity, the gravest first.
    var rank: Int { Condition.Kind.ranks[self] ?? .max }
}
