import ArgumentParser
import Config
import DaemonAPI
import Foundation
import Health
import ManagerAPI
import PoolModel
import Testing

@testable import Commands
@testable import ManagerCore
@testable import ManagerRuntime

@Suite("All conditions in all views")
struct ViewsTests {
    private static let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/") + "/"
    private let ink = Ink(isColoured: false)

    private func sample(_ code: Condition.Code) -> Condition {
        Condition(code, code.kind.message.contains("{vm}") ? .vm("web") : .host("lab2"))
    }

    /// By view: its text, and the severity that it shows; the page draws what `status` prints.
    private func views(of condition: Condition) -> [String: (text: String, severity: String?)] {
        var (pool, audit, list) = (PoolPicture(), AuditReport(), VMListReport())
        pool.managers = ConditionsCommand.Reply(conditions: [condition])
        audit.setFindings([condition], ignoring: [])
        list.conditions = [condition]
        func firstWord(_ text: some StringProtocol) -> String {
            String(text.drop { !$0.isLetter }.prefix(while: \.isLetter))
        }
        let (check, line) = (audit.text(ink), String(VMListText.of(list, ink).drop { $0 != "!" }))
        var views: [String: (text: String, severity: String?)] = [
            "pool check": (check, firstWord(check)), "vm list and vm protect": (line, firstWord(line)),
            "XAPI": (condition.xapiText, nil),
        ]
        // The headline and the table of hosts tell of a maintenance.
        if condition.severity.reducesProtection,
            ![.ownMaintenance, .hostInMaintenance].contains(condition.code)
        {
            let report = SampleReports.healthy()
            let lines = OverviewText(overview: Overview(report, pool), report: report, ink: ink).lines
            views["status"] = (lines.joined(separator: "\n"), nil)
        }
        if let alert = PoolAlert(condition), let problem = Problem(alert) {
            var incident = Incident(id: "1", openedWallSeconds: 1, level: problem.level, title: problem.title)
            incident.problems = [problem]
            let mail = IncidentText(
                incident: incident,
                settings: AlertSettings(),
                host: "lab1",
                wallSeconds: 1
            )
            // Receivers have no level for planned work that is overdue.
            views["mail"] = (
                mail.subject + "\n" + mail.body, condition.severity == .pending ? nil : problem.level.rawValue
            )
        }
        return views
    }

    @Test(
        "every view has the same severity, sentence and remedy, in an operator's words",
        arguments: Condition.Code.allCases
    )
    func agreement(code: Condition.Code) throws {
        let condition = sample(code)
        let views = views(of: condition)
        #expect((views["mail"] == nil) == (code.kind.alert == nil))
        #expect(
            MessageTemplate(code.kind.message).filled { _ in "" }.count > 0,
            "it has no message of its own"
        )
        for (name, view) in views {
            let message = condition.text(for: name == "XAPI" ? condition.subject.name : nil)
            #expect(view.text.lowercased().contains(message.lowercased()), "\(name)")
            #expect(condition.remedy.isEmpty || view.text.contains(condition.remedy), "\(name)")
            #expect(view.severity ?? condition.severity.rawValue == condition.severity.rawValue, "\(name)")
            try expectPlain(view.text)
        }
    }

    @Test("the causes in the history are in an operator's words")
    func causes() throws {
        for cause in HostFailure.Cause.allCases {
            try expectPlain(
                HostFailure(host: "lab2", incarnation: 1, cause: cause, began: TimeRange(0, 0)).story
            )
        }
    }

    @Test("no text in the sources names a command that does not exist")
    func commands() throws {
        let root = Self.root + "Sources/"
        for path in try FileManager.default.subpathsOfDirectory(atPath: root) where path.hasSuffix(".swift") {
            expectCommandsExist(in: try String(contentsOfFile: root + path, encoding: .utf8))
        }
    }

    @Test("the manual has the daemon's own time for a failover")
    func figures() throws {
        let seconds = [true, false].map {
            (Timing(.standard).certainlyDead(isGated: $0).inMilliseconds + 500) / 1000
        }
        let phrases = [
            ("README.md", "After \(seconds[0]) s"), ("docs/start/how-it-works.md", "after \(seconds[0]) s"),
            ("docs/how-to/fence-agents.md", "the default | \(seconds[0]) s"),
            ("docs/how-to/fence-agents.md", "without the gate | \(seconds[1]) s"),
        ]
        for (file, phrase) in phrases {
            #expect(try String(contentsOfFile: Self.root + file, encoding: .utf8).contains(phrase), "\(file)")
        }
    }

    private func expectPlain(_ text: String) throws {
        let jargon = try Regex(
            #"incarnation|liveset|epoch|\bviews?\b|certified|death cert"#
                + #"| lease\b|\bslot|vouch|register|file:/|\[[A-Z]+-"#
        )
        #expect(text.firstMatch(of: jargon) == nil, "\(text)")
        expectCommandsExist(in: text)
    }

    private func expectCommandsExist(in text: String) {
        for piece in text.components(separatedBy: "'holdfast ").dropFirst() {
            let words = piece.prefix { $0.isLowercase || $0 == " " || $0 == "-" }.split(separator: " ")
            var command: any ParsableCommand.Type = Holdfast.self
            for word in words.prefix(while: { !$0.hasPrefix("-") }) {
                let below = command.configuration.subcommands
                guard !below.isEmpty else { break }
                guard
                    let next = below.first(where: {
                        $0._commandName == word || $0.configuration.aliases.contains(String(word))
                    })
                else {
                    Issue.record("there is no 'holdfast \(words.joined(separator: " "))'")
                    break
                }
                command = next
            }
        }
    }
}
