import Testing

@Suite("The habits of CONTRIBUTING.md")
struct HabitTests {
    private static let width = 110
    private static let textWidth = 120
    private static let functionLimit = 70

    private func everything() throws -> [SourceFile] {
        try SourceTree.files(in: "Sources", suffixes: [".swift", ".c", ".h"])
            + SourceTree.files(in: "Tests", suffixes: [".swift"])
    }

    @Test("a function fits one screen: at most 70 lines")
    func functionsAreShort() throws {
        for file in try everything() where file.isSwift {
            for function in FunctionLengths.of(file) {
                #expect(
                    function.lineCount <= Self.functionLimit,
                    "\(file.path):\(function.line): \(function.lineCount) lines"
                )
            }
        }
    }

    @Test("a line is at most 110 characters wide, 120 where it holds text for people")
    func linesAreNarrow() throws {
        for file in try everything() {
            let code = file.codeLines
            for (index, line) in file.lines.enumerated() where line.count > Self.width {
                let isComment = line.drop { $0 == " " }.hasPrefix("//")
                let holdsText = file.isSwift && !isComment && code[index].count < line.count
                let limit = holdsText ? Self.textWidth : Self.width
                #expect(line.count <= limit, "\(file.path):\(index + 1)")
            }
        }
    }

    @Test("a file is named after its idea")
    func filesAreNamedAfterIdeas() throws {
        let empty = [
            "Utils", "Util", "Helpers", "Helper", "Manager", "Common", "Types", "Misc", "Extensions",
        ]
        for file in try everything() {
            let stem = file.name.split(separator: ".").first.map(String.init) ?? ""
            #expect(!empty.contains(stem), "\(file.path)")
            #expect(stem != "Placeholder", "\(file.path): this target is not written yet")
        }
    }

    @Test("a task left open names its issue: TODO(#12)")
    func tasksNameTheirIssue() throws {
        let marks = ["TO" + "DO", "FIX" + "ME", "XX" + "X"]
        for file in try everything() {
            for (index, line) in file.lines.enumerated() {
                for mark in marks where line.contains(mark) && !line.contains("(#") {
                    Issue.record("\(file.path):\(index + 1): \(mark) without an issue number")
                }
            }
        }
    }

    @Test("product code does not trap on what is not a bug")
    func nothingIsForced() throws {
        for file in try SourceTree.files(in: "Sources") {
            for (index, line) in file.codeLines.enumerated() {
                for phrase in ["try!", "fatalError(", " as! "] where line.contains(phrase) {
                    Issue.record("\(file.path):\(index + 1): \(phrase)")
                }
            }
        }
    }

    @Test("errno is read in C only; the lab, which is no product, may read it")
    func errnoStaysInC() throws {
        for file in try SourceTree.files(in: "Sources") where file.target != "LabPlatform" {
            for (line, word) in file.uses(of: ["errno"]) {
                Issue.record("\(file.path):\(line): \(word): the C layer returns it")
            }
        }
    }

    @Test("identifiers use the standard words: error, timeout, request, log, store, queue")
    func wordsAreStandard() throws {
        let banned: Set = [
            "trouble", "patience", "wish", "wishe", "tell", "keeper", "desk", "courier", "board",
        ]
        let shippedDirectories = ["Manager", "CommandLine", "Daemon"].map { "Sources/\($0)/" }
        for file in try everything() where file.isSwift {
            let isShipped = shippedDirectories.contains(where: file.path.hasPrefix)
            let banned = banned.union(
                isShipped
                    ? [
                        "objection", "hindrance", "shortcoming", "book", "sight", "folder", "ledger", "trial",
                        "mend",
                    ] : []
            )
            for (index, line) in file.codeLines.enumerated() {
                var word = ""
                for character in line + " " {
                    if !character.isLowercase {
                        if word.hasSuffix("s"), !banned.contains(word) { word.removeLast() }
                        if banned.contains(word) { Issue.record("\(file.path):\(index + 1): \(word)") }
                        word = ""
                    }
                    if character.isLetter { word += character.lowercased() }
                }
            }
        }
    }

    private func managersAndShells() throws -> [SourceFile] {
        try SourceTree.files(in: "Sources").filter {
            ["Manager", "CommandLine", "Daemon"].contains($0.directory)
        }
    }

    @Test("a function's verb says what it does: apply, consume, record or sync, and not take, note or follow")
    func verbsAreStandard() throws {
        for file in try SourceTree.files(in: "Sources") {
            for (index, line) in file.codeLines.enumerated() where line.contains("func ") {
                let isVague = line.contains(/func (take(?!Over)|note|follow)[A-Z(<]/)
                #expect(!isVague, "\(file.path):\(index + 1)")
            }
        }
    }

    @Test("types have standard names: monitor, snapshot, schedule, log, listener")
    func typeNamesAreStandard() throws {
        for file in try managersAndShells() {
            for (index, line) in file.codeLines.enumerated() {
                let words = line.split(whereSeparator: { " :<".contains($0) })
                let name = words.drop { !["struct", "class", "enum"].contains($0) }.dropFirst().first ?? ""
                let isHomespun = ["Watch", "Book", "Sight", "Ears"].contains { name.hasSuffix($0) }
                #expect(!isHomespun, "\(file.path):\(index + 1): \(name)")
            }
        }
    }

    @Test("no two types share a name")
    func typeNamesAreUnique() throws {
        var homes: [String: String] = [:]
        for file in try SourceTree.files(in: "Sources") {
            for name in file.typeNames {
                let other = homes.updateValue(file.path, forKey: name)
                #expect(other == nil, "\(name) is in \(file.path) and in \(other ?? "")")
            }
        }
    }

    @Test("each field that the parts of the manager's loop share has one writer")
    func sharedFieldsHaveOneWriter() throws {
        let assignment = /(?:^|[\s({,])((?:view|digest|hypervisor)\.\w+)[\w.?\[\]]*\)? \+?=\s/
        var writers: [Substring: String] = [:]
        for file in try SourceTree.files(in: "Sources/Manager/ManagerCore/Host/Loop")
        where file.name != "ManagerLoop.swift" {
            for field in file.codeLines.flatMap({ $0.matches(of: assignment) }).map(\.1) {
                let other = writers.updateValue(file.name, forKey: field) ?? file.name
                #expect(other == file.name, "\(file.name) and \(other) both write \(field)")
            }
        }
        #expect(writers["hypervisor.drifts"] == "DefinitionFollower.swift")
    }

    @Test("a host is called a host")
    func hostsAreHosts() throws {
        let foreign: Set = ["STONITH", "stonith", "Stonith"]
        for file in try SourceTree.files(in: "Sources") {
            for (line, word) in file.uses(of: foreign) {
                Issue.record("\(file.path):\(line): \(word); see docs/internals/glossary.md")
            }
        }
    }
}
