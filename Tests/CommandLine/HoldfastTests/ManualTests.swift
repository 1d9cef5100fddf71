import ArgumentParser
import FoundationEssentials
import Testing

@testable import Commands
@testable import holdfast_reference

@Suite("The manual page and the help")
struct ManualTests {
    @Test("the manual page has every command, by the words that are typed")
    func everyCommand() throws {
        let root = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
        var page = try String(contentsOfFile: "/\(root)/docs/reference/man/holdfast.1", encoding: .utf8)
        for font in ["\\fB", "\\fR", "\\fI"] { page = page.split(separator: font).joined() }
        let known = Reference.commands()
        #expect(known.count > 30)
        for command in known { #expect(page.contains(command.words), "holdfast \(command.words)") }
    }

    @Test("the commands in the systemd units are valid", arguments: ["leave", "evacuate"])
    func units(name: String) throws {
        let root = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
        let unit = try String(contentsOfFile: "/\(root)/systemd/holdfast-\(name).service", encoding: .utf8)
        let line = try #require(unit.split(separator: "\n").first { $0.hasPrefix("ExecStop=") })
        let command = try Holdfast.parseAsRoot(line.split(separator: " ").dropFirst().map(String.init))
        #expect(type(of: command)._commandName == name)
    }

    @Test("every command's help has an example")
    func everyExample() {
        for command in Reference.commands() {
            let parts = command.type.configuration.discussion.split(
                separator: "EXAMPLE",
                omittingEmptySubsequences: false
            )
            let hasExample = parts.dropFirst().contains { $0.contains("holdfast \(command.words)") }
            #expect(hasExample, "holdfast \(command.words)")
        }
    }
}
