import ArgumentParser
import Explorer
import FoundationEssentials
import Glibc
import LivesetEngine
import PoolModel

/// Searches all interleavings within bounds and prints what was seen.
struct Exhaust: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Search all interleavings within bounds: of the rules for leases, and of whole engines.",
        discussion: """
            The rules for leases, vouches and certificates are searched completely, with D at its exact bound, and one \
            tick below it, where a violation must be found. Pools of two and of three whole engines are searched with \
            a bounded number of deviations. docs/internals/exhaustive.md lists what is left out.

            EXAMPLES:
              holdfast-sim exhaust --quick
              holdfast-sim exhaust --minutes 20 --json

            EXIT STATUS:
              0  all searches finished with the expected result
              1  a promise is broken, or a search missed an expected violation
              2  wrong arguments
              3  out of time or memory; no violation was found so far
            """
    )

    @Flag(help: "Use the small bounds: seconds instead of minutes.")
    var quick = false

    @Option(help: "Only the searches whose name or bounds contain this, such as '3 whole engines'.")
    var only: String?

    @Option(help: "Stop after this many minutes.")
    var minutes: Double?

    @Option(help: "The memory limit for visited states, in MiB.")
    var memory = 5120

    @Flag(help: "Print JSON for programs.")
    var json = false

    #if HOLDFAST_MUTANTS
        @Flag(help: "Break whole engines on purpose; --only names a mutant of docs/internals/mutants.md.")
        var mutants = false
    #endif

    func validate() throws {
        if let minutes, minutes <= 0 { throw ValidationError("--minutes must be more than 0") }
        if memory < 16 { throw ValidationError("--memory must be at least 16 MiB") }
    }

    func run() throws {
        #if HOLDFAST_MUTANTS
            if mutants { return try breakEngines() }
        #endif
        if !json { print(Line.head) }
        let ticker = Ticker(isShown: !json)
        let report = Explorer.run(
            cases,
            limit: minutes.map { .seconds($0 * 60) },
            memoryLimit: memory << 20,
            watch: ticker.show,
            reported: { if !json { show($0, ticker) } }
        )
        if json {
            print(try JSON.text(of: report.rows.map(Line.init)), terminator: "")
        } else {
            sum(up: report)
        }
        if report.isBroken { throw SimExit.broken }
        if !report.unfinished.isEmpty { throw ExitCode(3) }
    }

    #if HOLDFAST_MUTANTS
        private func breakEngines() throws {
            let chosen = only.map { name in Mutant.allCases.filter { $0.rawValue == name } }
            var survivors = 0
            for mutant in chosen ?? PoolMutants.known {
                guard let found = PoolMutants.find(mutant) else {
                    print("NOT FOUND \(mutant.rawValue)")
                    survivors += 1
                    continue
                }
                print("found \(mutant.rawValue): \(found.tried.name), \(found.tried.bounds)")
                for step in found.report.path { print("    \(step)") }
            }
            if survivors > 0 { throw SimExit.broken }
        }
    #endif

    private var cases: [ExplorerCase] {
        let small =
            CoreCases.quick + PoolCases.quick + [ExplorerCase(ownershipActions: 3)] + ExplorerCase.mirrors
            + [ExplorerCase(recoveryCommands: 3)]
        let all =
            quick
            ? small
            : small + [4, 5].map(ExplorerCase.init(ownershipActions:))
                + [ExplorerCase(recoveryCommands: 4)] + PoolCases.long + CoreCases.long
        guard let only else { return all }
        return all.filter { "\($0.name), \($0.bounds)".contains(only) }
    }

    private func show(_ row: ExplorerRow, _ ticker: Ticker) {
        ticker.clear()
        print(Line(row).text)
        if row.report.end == .violated, !row.isAsExpected {
            for step in row.report.path { print("    \(step)") }
        }
    }

    private func sum(up report: ExplorerReport) {
        let count = report.rows.count
        guard !report.isBroken else { return print("BROKEN: a search did not end as it must; see above") }
        guard !report.unfinished.isEmpty else {
            return print("all \(count) searches saw everything within bounds, or found what they must")
        }
        print("NOT FINISHED: \(report.unfinished.count) of \(count) searches; what they saw was clean:")
        for tried in report.unfinished { print("    \(tried.name), \(tried.bounds)") }
    }
}

/// Shows the progress of the current search on a terminal.
private final class Ticker {
    private let isShown: Bool
    private let began = ContinuousClock.now
    private var shownAt: ContinuousClock.Instant

    init(isShown: Bool) {
        self.isShown = isShown && isatty(STDOUT_FILENO) == 1
        shownAt = began
    }

    func show(_ tried: ExplorerCase, _ report: SearchReport) {
        let now = ContinuousClock.now
        guard isShown, now - shownAt > .milliseconds(500) else { return }
        shownAt = now
        let seconds = Int((now - began) / .seconds(1))
        let text = "\(tried.name), \(tried.bounds): \(report.states) states, \(seconds) s in all"
        print("\r\u{1B}[K\(text)", terminator: "")
        fflush(nil)
    }

    func clear() { if isShown { print("\r\u{1B}[K", terminator: "") } }
}

/// One row of the table.
private struct Line: Encodable {
    let name: String
    let bounds: String
    let end: String
    let expected: String
    let isAsExpected: Bool
    let states: Int
    let transitions: Int
    let depth: Int
    let megabytes: Int
    let seconds: Double
    let path: [String]

    init(_ row: ExplorerRow) {
        name = row.tried.name
        bounds = row.tried.bounds
        end = row.report.end.rawValue
        expected = row.tried.expected.rawValue
        isAsExpected = row.isAsExpected
        (states, transitions, depth) = (row.report.states, row.report.transitions, row.report.depth)
        megabytes = row.report.bytes >> 20
        seconds = Double((row.time / .milliseconds(100)).rounded()) / 10
        path = row.report.path
    }

    static var head: String {
        columns("what", "bounds", "states", "transitions", "depth", "MiB", "s", "end")
    }

    var text: String {
        let verdict = isAsExpected ? end : end == "cut" ? "NOT FINISHED" : "\(end), has to be \(expected)"
        return Line.columns(
            name,
            bounds,
            "\(states)",
            "\(transitions)",
            "\(depth)",
            "\(megabytes)",
            "\(seconds)",
            verdict
        )
    }

    private static func columns(_ cells: String...) -> String {
        let widths = [58, 16, 10, 11, 5, 5, 7, 0]
        var line = ""
        for (cell, width) in zip(cells, widths) {
            let room = max(0, width - cell.count)
            let isText = width > 12 || width == 0
            line +=
                isText
                ? cell + String(repeating: " ", count: room) : String(repeating: " ", count: room) + cell
            line += "  "
        }
        return line
    }
}
