import LivesetEngine
import PoolModel
import Simulator
import SimulatorScenarios
import SlowSuites
import Testing

/// The table of cases in docs/how-to/xcp-ng.md, with T = 60; the last host is the coordinator.
@Suite(.enabled(if: Slow.runs, "\(Slow.reason)"))
struct XAPIMatrixTests {
    /// Each fault is a letter and hosts: p power, n network cable, s storage, l the link between two hosts,
    /// x a clean shutdown, h heal the storage.
    ///
    /// `w` waits two minutes, `v` 55 s. `W` at the start names a host that weighs more.
    private static let cases: [(hosts: Int, faults: String, staying: String)] = [
        (2, "p1", "0"), (2, "n0", "1"), (2, "n1", "0"), (2, "l01", "01"), (2, "s0", "1"), (2, "s1", "0"),
        (2, "s01", "01"), (2, "s01 w h01", "01"), (2, "s01 w p1", ""), (2, "s01 l01", ""), (2, "l01 s0", "1"),
        (2, "x1 w s0", "0"), (2, "p1 w s0", "0"),
        (3, "n0", "12"), (3, "n012", "012"), (3, "s0", "12"), (3, "s01", "2"), (3, "s012", "012"),
        (3, "p2 s01 v h01", "01"), (3, "s012 n0 v h012", "12"), (2, "p1 s0 v h0", ""),
        (3, "s012 w p2", ""), (3, "s012 n0", ""), (3, "s01 n2", "2"), (3, "l01", "02"), (3, "l02", "12"),
        (3, "l12", "02"), (3, "p0", "12"), (3, "p01", "2"),
        (4, "l02 l03 l12 l13", "23"), (4, "l01 l02 l13 l23", "03"), (4, "W3 l03 l13 l23", "012"),
        (4, "W0 l02 l03 l12 l13", "01"),
        (3, "s2", "01"), (4, "s01", "23"),
        (4, "s012", "3"), (4, "l02 l03 l12 l13 s0", "23"), (4, "l02 l03 l12 l13 s0123", ""),
        (4, "l02 l13", "03"),
    ]

    @Test(arguments: cases)
    func theseHostsStay(hosts: Int, faults: String, staying: String) throws {
        let pool = try wholePool(hosts: hosts) { if faults.hasPrefix("W\($0)") { $1.weight = 1000 } }
        let world = pool.world
        // A link counts only once it has been up for a while.
        pool.run(for: .seconds(120))
        var gone: Set<Int> = []
        for fault in faults.split(separator: " ") {
            let rows = fault.compactMap(\.wholeNumberValue)
            switch fault.first {
            case "p": for row in rows { world.powerOff(row) }
            case "n": for row in rows { world.cutNetwork(of: row) }
            case "s": for row in rows { world.cutStorage(of: row) }
            case "h": for row in rows { world.healStorage(of: row) }
            case "l": world.cutLinks(between: rows[0], and: rows[1])
            case "x": pool.disarm(rows[0], evacuated: true, shuttingDown: true)
            case "v": pool.run(for: .seconds(55))
            default: pool.run(for: .seconds(120))
            }
        }
        pool.run(for: .seconds(240)) { _ in
            gone.formUnion((0..<hosts).filter { !world.isUp($0) || !world.isArmed($0) })
            return false
        }
        #expect(pool.violation == nil)
        #expect((0..<hosts).filter { !gone.contains($0) }.map(String.init).joined() == staying)
    }
}
