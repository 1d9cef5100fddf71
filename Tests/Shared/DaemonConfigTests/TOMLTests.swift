import Control
import LinuxPlatform
import PoolModel
import Testing

@testable import Config

/// Compares what we read and write through toml++ with Python's tomllib.
@Suite struct TOMLTests {
    private static let documents = [
        "# note\r\n[host]\nname = \"lab1\" # note\nweight = 1_000\n\n[a.b.c]\nd = true\n[a]\ne = false\n",
        "[[net]]\nname = 'a'\npeers = { \"x.y\" = \"::1\", z.w = 2 }\n[net.more]\nk = 1\n[[net]]\nname = 'b'\n",
        "a = [ 1, -2, +3, 0x1f, 0o17, 0b11, ] \nb = [\n 1.5, # note\n 2e3, -0.5E-2, inf ]\nc = [[], {}]\n",
        #"a = "t\tq\"b\\u\u00e9\U0001F600""# + "\nb = 'c:\\d'\n\"\" = 1\n'k k' = 9223372036854775807\n",
        "a = \"\"\"\nx \\\n  y\"z\"\"\"\"\nb = '''\nq\r\n'r'''''\n",
        "a.b.c = 1\na.b.d = 2\n[a.e]\nf.g = 3\n[h.i.j]\n[h]\nk = []\n",
    ]

    /// Prints each document that tomllib reads differently from our rewritten one; null stands for a refusal.
    private static let comparison = """
        import json, sys, tomllib
        def values(text):
            try:
                return json.dumps(tomllib.loads(text), sort_keys=True)
            except tomllib.TOMLDecodeError:
                return None
        for given, rewritten in json.load(open(sys.argv[1])):
            if values(given) != (rewritten and (values(rewritten) or "broken")):
                sys.exit(f"{given!r} became {rewritten!r}")
        """

    private func compare(_ documents: [String], as name: String) throws {
        let pairs = documents.map {
            [$0, (try? TOML.values(of: $0)).map { TOML.text(of: $0) + "\n" }]
        }
        #expect(pairs.contains { $0[1] == nil } && pairs.contains { $0[1] != nil })
        let file = "holdfast-toml-\(name)-\(OwnProcess.number)"
        try WholeFile.write([pairs.jsonBytes()], as: file, in: "/tmp")
        defer { try? SmallFile.remove("/tmp/" + file) }
        let python = try ChildProcess.start(
            "/usr/bin/env",
            ["python3", "-c", Self.comparison, "/tmp/" + file],
            errors: 2
        )
        #expect(python.ending(deadline: .distantFuture) == .exited(status: 0))
    }

    @Test func bothReadersAgreeOnDocumentsThatLackAnyOneCharacter() throws {
        for toml in Self.documents { _ = try TOML.values(of: toml) }
        let damaged = Self.documents.map { Array($0.unicodeScalars) }.flatMap { text in
            text.indices.map { String(String.UnicodeScalarView(text[..<$0] + text[($0 + 1)...])) }
        }
        try compare(Self.documents + damaged, as: "damaged")
    }

    @Test(arguments: ["1979-05-27 07:32:00Z", "07:32:00", "1979-05-27 # note"])
    func aDateIsRecognised(text: String) throws {
        #expect(try TOML.values(of: "a = " + text) == ["a": .other("date or time")])
    }

    @Test func valuesComeBeforeTablesAndListsOfTables() throws {
        let toml = "[p]\nb = 1\na = ['x', 'y']\n[[h.n]]\nto.lab1 = 'b'\nu = 2\n[h]\np = 1\n[e]\n[f.g]"
        let expected =
            "[e]\n\n[f.g]\n\n[h]\np = 1\n\n[[h.n]]\nu = 2\n\n[h.n.to]\nlab1 = \"b\"\n\n"
            + "[p]\na = [ \"x\", \"y\" ]\nb = 1\n"
        #expect(TOML.text(of: try TOML.values(of: toml)) == expected)
    }

    @Test(arguments: [
        ("a = 1\nb = lab1", 2, "a text in quotes"),
        ("a = 10.0.0.1", 1, "a text in quotes"),
        ("a = fast", 1, "a text in quotes"),
        ("a = 8s", 1, "a text in quotes"),
        ("a = \"x\nb = 1", 1, "closing quote"),
        ("[a]\nb = 1\n[a]", 3, "'a'; remove one of the two"),
        ("a = 1\n a = 2", 2, "'a'; remove one of the two"),
        ("[a\n", 1, "expected ']'"),
        ("a: 1", 1, "expected '='"),
        ("a = { b = 1,\nc = 2 }", 1, "must stay on one line"),
        ("a = \"c:\\dir\"", 1, "write a backslash as"),
        ("a = " + String(repeating: "[", count: 300), 1, "depth"),
    ])
    func aSyntaxErrorNamesItsPlace(toml: String, line: Int, problem: String) throws {
        let mistake = try #require(throws: ConfigMistake.self) { try TOML.values(of: toml) }
        #expect(mistake.problem.hasPrefix("line \(line), column "), "\(mistake)")
        #expect(mistake.problem.contains(problem), "\(mistake)")
    }

    @Test(arguments: ["a = 777777777777777777777", "a = 7e777", "a = tru7", "a = \"\\7\"", "a = \"x\"7"])
    func aSyntaxErrorRepeatsNoValue(toml: String) throws {
        let mistake = try #require(throws: ConfigMistake.self) { try TOML.values(of: toml) }
        #expect(mistake.problem.split(separator: "TOML").last?.contains("7") == false, "\(mistake)")
    }

    @Test func deepNestingIsRefused() {
        let toml = String(repeating: "a.", count: 100) + "a = 1"
        #expect(throws: ConfigMistake.self) { try TOML.values(of: toml) }
    }
}
