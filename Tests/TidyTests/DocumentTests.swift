import FoundationEssentials
import Testing

@Suite("Documents and code name the same things")
struct DocumentTests {
    private static let families: Set<Substring> = [
        "SAFE", "LIVE", "INC", "TIME", "VIEW", "LEASE", "FAULT", "DEAD", "JOIN", "LEAVE", "ACT", "REC",
        "WRITE",
    ]

    /// Clause ids such as `LEASE-S` or `VIEW-2a` in square brackets, and where they stand.
    private func clauses(in text: String) -> Set<String> {
        var found: Set<String> = []
        for piece in text.split(separator: "[").dropFirst() {
            guard let end = piece.firstIndex(of: "]") else { continue }
            for item in piece[..<end].split(separator: ",") {
                let id = item.split(separator: " ").first.map(String.init) ?? ""
                let parts = id.split(separator: "-", omittingEmptySubsequences: false)
                guard parts.count == 2, let family = parts.first, let number = parts.last else { continue }
                guard Self.families.contains(family), !number.isEmpty else { continue }
                guard number.allSatisfy({ $0.isUppercase || $0.isNumber || "a"..."d" ~= $0 }) else {
                    continue
                }
                found.insert(id)
            }
        }
        return found
    }

    @Test("every clause that code cites is a clause of docs/internals/protocol.md")
    func citedClausesExist() throws {
        let known = clauses(in: try SourceTree.text(of: "docs/internals/protocol.md"))
        #expect(known.count > 30)
        let files = try SourceTree.files(in: "Sources") + SourceTree.files(in: "Tests")
        for file in files where file.target != "TidyTests" {
            let unknown = clauses(in: file.text).subtracting(known)
            #expect(unknown.isEmpty, "\(file.path) cites \(unknown.sorted())")
        }
    }

    @Test("every source file or directory that the documents name exists")
    func namedFilesExist() throws {
        let manager = FileManager.default
        let root = SourceTree.root
        let paths = try (SourceTree.files(in: "Sources") + SourceTree.files(in: "Tests")).map(\.path)
        for document in [
            "docs/internals/protocol.md", "docs/internals/architecture.md", "docs/internals/timing.md",
        ] {
            let text = try SourceTree.text(of: document)
            for word in text.split(whereSeparator: { " `|(),\n".contains($0) }) {
                if word.hasPrefix("Sources/") || word.hasPrefix("Tests/") {
                    #expect(manager.fileExists(atPath: "\(root)/\(word)"), "\(document) names \(word)")
                } else if word.hasSuffix(".swift"), word.contains("/") {
                    let found = paths.contains { $0.hasSuffix("/" + word) }
                    #expect(found, "\(document) names \(word)")
                }
            }
        }
    }

    @Test("every document, script or source file that a comment names exists")
    func filesInCommentsExist() throws {
        var paths = try FileManager.default.contentsOfDirectory(atPath: SourceTree.root).map { "/" + $0 }
        for directory in ["docs", "scripts", "findings", "Benchmarks", "Sources", "Tests"] {
            paths += try FileManager.default.subpathsOfDirectory(atPath: "\(SourceTree.root)/\(directory)")
                .map {
                    "/\(directory)/\($0)"
                }
        }
        for file in try SourceTree.files(in: "Sources") + SourceTree.files(in: "Tests") {
            for line in file.lines where line.drop(while: { $0 == " " }).hasPrefix("//") {
                for var word in line.split(whereSeparator: { " `'\"(),;:[]".contains($0) }) {
                    if word.hasSuffix(".") { word.removeLast() }
                    guard [".md", ".swift", ".sh"].contains(where: word.hasSuffix) else { continue }
                    let exists = paths.contains { $0.hasSuffix("/" + word) }
                    #expect(exists, "\(file.path) names \(word)")
                }
            }
        }
    }

    @Test("every manual page has the programs' version")
    func versionsAgree() throws {
        let text = try SourceTree.text(of: "Sources/Engine/PoolModel/HoldfastVersion.swift")
        let version = try #require(text.split(separator: "\"").dropFirst().first)
        for page in [
            "holdfast.1", "holdfast-sim.1", "holdfastd.8", "holdfast-manager.8",
        ] {
            #expect(
                try SourceTree.text(of: "docs/reference/man/\(page)").contains("Holdfast \(version)"),
                "\(page)"
            )
        }
    }

    @Test("each thing that SECURITY.md says somebody cannot do links to a test, whose function is the anchor")
    func securityClaimsAreTested() throws {
        let section = try SourceTree.text(of: "SECURITY.md").split(separator: "\n## ")[1]
        let rows = section.split(separator: "\n").filter { $0.hasPrefix("| ") }.dropFirst()
        #expect(rows.count > 10)
        for claim in rows.flatMap({ $0.split(separator: " | ")[2].split(separator: ";") }) {
            let links = claim.split(separator: "](").dropFirst().map {
                $0.prefix { $0 != ")" }.split(separator: "#")
            }
            #expect(!links.isEmpty, "no test tries to \(claim)")
            for link in links {
                let text = try SourceTree.text(of: String(link[0]))
                #expect(["func", "def"].contains { text.contains("\($0) \(link.last ?? "")(") }, "\(link)")
            }
        }
    }

    @Test("every relative link in the documents leads somewhere")
    func linksLead() throws {
        let manager = FileManager.default
        var documents = ["README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md"]
        documents += try SourceTree.files(in: "docs", suffixes: [".md"]).map(\.path)
        for document in documents {
            let directory = document.split(separator: "/").dropLast().joined(separator: "/")
            for piece in try SourceTree.text(of: document).split(separator: "](").dropFirst() {
                let target = piece.prefix { $0 != ")" && $0 != "#" }
                if target.isEmpty || target.contains("://") { continue }
                let path = SourceTree.root + "/" + (directory.isEmpty ? "" : directory + "/") + target
                #expect(manager.fileExists(atPath: path), "\(document) links to \(target)")
            }
        }
    }
}
