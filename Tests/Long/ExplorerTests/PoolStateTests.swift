import FoundationEssentials
import PoolModel
import Testing

@testable import Explorer

@Suite("What a search of whole engines knows a state by")
struct PoolStateTests {
    /// The names that the state's hash takes, `words.carry(&name` or `name` in a loop or a call.
    private func source(_ file: String) throws -> String {
        let root = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4)
        let path = root.joined(separator: "/") + "/Sources/Proof/Explorer/Pool/" + file
        let text = try String(contentsOf: URL(filePath: path), encoding: .utf8)
        return text.split(separator: "\nextension ").last.map(String.init) ?? ""
    }

    @Test("every field of the world is in the hash, but for those left out with a reason")
    func worldIsWhole() throws {
        let parts: [(Any, String, Set<String>)] = [
            // The time is what a hash looks back from; a row is its place; the newest ballots follow from the
            // sub-blocks.
            (ExploredPoolState(hostCount: 2), "ExploredPoolState.swift", ["step", "moment", "ballots"]),
            (ExploredHost(row: HostIndex(0)), "ExploredHost.swift", ["row"]),
        ]
        for (part, file, leftOut) in parts {
            let text = try source(file)
            let words = Set(text.split { !$0.isLetter }.map(String.init))
            let fields = Set(Mirror(reflecting: part).children.compactMap(\.label))
            #expect(fields.count > 8)
            #expect(leftOut.isSubset(of: fields))
            let missing = fields.subtracting(words).subtracting(leftOut)
            #expect(missing.isEmpty, "the hash of \(type(of: part)) leaves out \(missing.sorted())")
        }
    }

    private func pool(_ start: PoolStart) throws -> Pool {
        let pool = Pool(hostCount: 3)
        try #require(start.prepare(pool))
        return pool
    }

    @Test("a pool that is put back goes on as it did", arguments: PoolStart.allCases)
    func imagesAreWhole(start: PoolStart) throws {
        let pool = try pool(start)
        let image = pool.image()
        let before = pool.fingerprint()
        var hashes: [UInt64] = []
        for _ in 0..<30 {
            pool.pass(steps: 1)
            hashes.append(pool.fingerprint())
        }
        pool.restore(image)
        #expect(pool.fingerprint() == before)
        for hash in hashes {
            pool.pass(steps: 1)
            #expect(pool.fingerprint() == hash)
        }
    }

    @Test("a pool comes to rest when nothing goes wrong any more", arguments: PoolStart.allCases)
    func poolsComeToRest(start: PoolStart) throws {
        let pool = try pool(start)
        pool.pass(steps: 100)
        let rest = pool.fingerprint()
        pool.pass(steps: 12)
        #expect(pool.fingerprint() == rest)
        #expect(pool.violation == nil)
    }

    @Test("a script tries every combination of deviations within its budget once")
    func scriptsAreComplete() {
        let host = HostIndex(0)
        var script = Script(budget: 2)
        var seen: Set<[Deviation?]> = []
        var count = 0
        repeat {
            seen.insert((0..<5).map { _ in script.pick([.boots(host), .powerLost(host), .pathLost(host)]) })
            count += 1
        } while script.next()
        // None, one of three at five places, two of three at ten pairs of places.
        #expect(count == 1 + 5 * 3 + 10 * 9)
        #expect(seen.count == count)
    }
}
