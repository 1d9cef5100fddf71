import ArgumentParser
import Config
import FoundationEssentials
import PoolChange
import Testing

@testable import Commands
@testable import holdfast_reference

@Suite("The reference and the schemas")
struct ReferenceTests {
    @Test("every command with --json has a schema")
    func schemas() throws {
        let commands = Reference.commands().filter {
            Holdfast.helpMessage(for: $0.type).contains("\n  --json")
        }
        #expect(Set(commands.map(\.words)).symmetricDifference(CommandAnswers.all.keys) == [])
        for (words, answers) in CommandAnswers.all { _ = try JSONSchema(title: words, answers: answers) }
    }

    @Test("the committed page is current")
    func page() throws {
        let path = #filePath.split(separator: "/Tests/").dropLast().joined(separator: "/Tests/")
        let committed = try String(contentsOfFile: path + "/docs/reference/settings.md", encoding: .utf8)
        let isCurrent = committed == Reference.page + "\n"
        #expect(isCurrent, "run 'make docs', and commit docs/reference/settings.md")
    }

    @Test("a schema has the types, the words and the fields that are always there")
    func fields() throws {
        let row = try JSONSchema(title: "", answers: [Overview.self]).definitions?["Overview.Row"]
        #expect(row?.required == ["name", "state", "tone"])
        #expect(row?.properties?["vmCount"]?.type == "integer")
        #expect(row?.properties?["tone"]?.words == ["good", "info", "warning", "bad"])
    }

    @Test("the help begins with a dozen commands that exist")
    func dozen() {
        let lines = Holdfast.configuration.discussion.split(separator: "\n").filter { $0.hasPrefix("  ") }
        let words = Set(lines.map { String($0.split(separator: "  ")[0]) })
        #expect(words.count == 12 && words.isSubset(of: Reference.commands().map(\.words)))
    }

    @Test("the reference has every key that the readers know, except those that serve the lab")
    func keys() {
        let sections = ["host", "pool", "statefile", "manager", "metrics", "paths", "flight-recorder"]
        let own = sections.map { "\($0).zzz = 1\n" }.joined() + "fencing.agent = [{ zzz = 1 }]"
        let receivers =
            "[alerts.receivers]\na = { type = 'mail', zzz = 1 }\nb = { type = 'webhook', zzz = 1 }"
        let errors = [
            #expect(throws: ConfigError.self) { try DaemonSettings(toml: own, file: "") },
            #expect(throws: ConfigError.self) { try AlertSettings(toml: receivers, file: "") },
        ]
        var known = Array(ConfigTree.poolDefaults.keys)
        for mistake in errors.flatMap({ $0?.mistakes ?? [] }) where mistake.key.hasSuffix(".zzz") {
            let section = String(mistake.key.dropLast(3)).replacing("[1]", with: ".N")
            let keys = mistake.problem.split(separator: "Known here: ")[1].split(separator: ", ")
            known += keys.map { (section.hasPrefix("alerts") ? "alerts.receivers.NAME." : section) + $0 }
        }
        #expect(known.count > 70)
        let ofLab = [
            "host.boot-id-file", "host.machine-id-file", "fencing.sysrq",
            "manager.libvirt-run-directory", "paths.run-directory",
        ]
        let listed = (SettingNote.pool + SettingNote.host).map(\.key) + ofLab
        for key in known { #expect(listed.contains { $0 == key || $0.hasPrefix(key + ".") }, "\(key)") }
    }
}
