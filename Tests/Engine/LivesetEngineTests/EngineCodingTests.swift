import FoundationEssentials
import PoolModel
import Testing

@testable import LivesetEngine

/// The state as words is complete: a field that is forgotten there would make a replay another run.
@Suite("The engine's state as words")
struct EngineCodingTests {
    private static func source(_ file: String) throws -> String {
        let root = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4)
        let path = root.joined(separator: "/") + "/Sources/Engine/LivesetEngine/" + file
        return try String(contentsOf: URL(filePath: path), encoding: .utf8)
    }

    /// The fields that `text` codes: `coder.code(&name`, elements of `name` included.
    private static func coded(in text: String) -> Set<String> {
        var names: Set<String> = []
        for piece in text.split(separator: "code(&").dropFirst() {
            names.insert(String(piece.prefix { $0.isLetter || $0.isNumber }))
        }
        return names
    }

    /// Marks show which clauses a run has passed; nothing is decided by them.
    private static let marks: Set<String> = ["marks", "reached"]

    @Test("every variable of the engine is coded")
    func engineIsWhole() throws {
        let body = try Self.source("Engine.swift").split(separator: "public struct Engine").last ?? ""
        let end = body.split(separator: "\n}\n").first ?? ""
        var variables: Set<String> = []
        for line in end.split(separator: "\n") where line.hasPrefix("    var ") && !line.hasSuffix("}") {
            variables.insert(String(line.dropFirst(8).prefix { $0.isLetter || $0.isNumber }))
        }
        #expect(variables.count > 35)
        let coded = Self.coded(in: try Self.source("Engine+Coding.swift"))
        #expect(variables.subtracting(coded).subtracting(Self.marks).isEmpty)
    }

    @Test("every field of the engine's parts is coded")
    func partsAreWhole() throws {
        let parts: [(Any, String)] = [
            (RoundState(), "Engine+Coding.swift"), (PublishedRow(), "Engine+Coding.swift"),
            (LastAnnounced(), "Engine+Coding.swift"), (FenceProgress(), "Engine+Coding.swift"),
            (PeerRecord(host: HostIndex(0)), "PeerRecord.swift"), (LeaseRule(), "LeaseRule.swift"),
            (PartitionRule(), "PartitionRule.swift"), (MastershipRule(), "MastershipRule.swift"),
            (Proposer(), "Proposer.swift"), (BallotBook(owner: HostIndex(0)), "BallotBook.swift"),
            (SendLog(), "SendLog.swift"), (NetworkHealth(now: .distantPast), "NetworkHealth.swift"),
        ]
        for (part, file) in parts {
            let fields = Set(Mirror(reflecting: part).children.compactMap(\.label))
            #expect(!fields.isEmpty)
            let missing = fields.subtracting(Self.coded(in: try Self.source(file))).subtracting(Self.marks)
            #expect(missing.isEmpty, "\(type(of: part)) does not code \(missing.sorted())")
        }
    }

    @Test("a state that is put back is the same, and every word counts")
    func everyWordCounts() throws {
        var engine = Self.engine()
        var words = StateCoder(rowCount: 3)
        engine.code(in: &words)
        let list = words.list
        for index in list.indices {
            // Small enough for every field but a truth; those are covered by 0 and 1.
            var changed = list
            changed[index] = list[index] == 1 ? 0 : 1
            var other = Self.engine()
            words.beginPuttingBack(changed)
            other.code(in: &words)
            guard words.isPutBackWhole else { continue }
            words.beginTakingOut()
            other.code(in: &words)
            // An optional that is not there keeps no content.
            #expect(words.list == changed || words.list[index] == list[index], "word \(index)")
        }
    }

    private static func engine() -> Engine {
        Engine(
            settings: EngineSettings(
                own: HostIndex(1),
                hostCount: 3,
                timing: Timing(.fast),
                largestD: .seconds(12)
            ),
            start: EngineStart(boot: BootID(5), nonce: RunNonce(6), persisted: nil),
            now: MonotonicInstant(nanoseconds: 1_000_000_000)
        )
    }
}
