import ArgumentParser
import FailoverPlanner
import FoundationEssentials
import ManagerAPI

/// `holdfast plan`: how many host failures the pool can tolerate, and what limits that number.
struct Plan: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract: "Show how many host failures a pool can tolerate, what limits that, and what would help.",
        discussion: """
            This command analyses a saved pool and needs neither root nor a daemon. A pool tolerates n \
            failures if any n hosts can fail one after the other, in any order, and every protected VM can be \
            placed each time. Restarted VMs are not moved again to make room.

            VMs that are bound to one host are listed separately and do not affect the result for the others.

            --save asks this host's manager for the running pool and writes it to a file.

            EXAMPLE: holdfast plan --save pool.json
            EXAMPLE: holdfast plan --from pool.json --failures 1 --explain
            EXAMPLE: holdfast plan --from pool.json --fail lab1,lab2 --json
            """
    )

    @Option(
        help: ArgumentHelp("The saved pool; - for standard input.", valueName: "file"),
        completion: .file()
    )
    var from: String?

    @Option(help: ArgumentHelp("Save the running pool and exit.", valueName: "file"), completion: .file())
    var save: String?

    @Option(help: ArgumentHelp("How many failures the pool must tolerate.", valueName: "n"))
    var failures = 0

    @Option(
        help: ArgumentHelp("Comma-separated hosts or racks that count as already failed.", valueName: "hosts")
    )
    var fail: String?

    @Flag(help: "Show why the pool cannot tolerate one more failure, and what would help.")
    var explain = false

    @Flag(help: "Exit with 3 when there is no plan for the failures asked about.")
    var check = false

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard (from == nil) != (save == nil) else {
            throw ValidationError("give either --from FILE, to ask about a saved pool, or --save FILE")
        }
        guard (0...64).contains(failures) else {
            throw ValidationError("--failures \(failures): a pool has at most 64 hosts, so 0 to 64")
        }
    }

    func run() throws {
        if let save {
            let pool = try connection.ask(.manager, PoolPlanCommand()).pool
            return try TextFile.write(try Output.json(pool), to: save)
        }
        let from = from ?? "-"
        let pool = try SavedPoolFile.read(from)
        let names = (fail ?? "").split(separator: ",").map { $0.trimmed }.filter { !$0.isEmpty }
        let answer: PoolAnswer
        do throws(SavedPoolError) {
            answer = try PoolQuestion(pool, failing: names).answer(failures: failures)
        } catch {
            let status = if case .noSuchHost = error { ExitStatus.missing } else { ExitStatus.badData }
            throw CommandFailure(status, "\(from): \(error)")
        }
        try output.show(answer) { PlanText(answer: answer, failed: names, explains: explain, ink: $0).text }
        if check, !answer.planExists { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}

/// Saved pools as files.
enum SavedPoolFile {
    static func read(_ path: String) throws(CommandFailure) -> SavedPool {
        let text: Data
        do {
            text = path == "-" ? try Self.standardInput() : try Data(contentsOf: URL(filePath: path))
        } catch {
            throw CommandFailure(.missing, "\(path) cannot be read: \(FileWords.of(error))")
        }
        do {
            return try JSONDecoder().decode(SavedPool.self, from: text)
        } catch let error as DecodingError {
            throw CommandFailure(.badData, "\(path) is not a saved pool: \(words(error))")
        } catch {
            throw CommandFailure(.badData, "\(path) is not a saved pool: \(error)")
        }
    }

    private static func standardInput() throws -> Data {
        var data = Data()
        while let line = readLine(strippingNewline: false) { data.append(contentsOf: line.utf8) }
        return data
    }

    private static func words(_ error: DecodingError) -> String {
        func place(_ context: DecodingError.Context) -> String {
            let path = context.codingPath.map { $0.intValue.map { "[\($0)]" } ?? ".\($0.stringValue)" }
                .joined()
            return path.isEmpty ? "at the top" : "at \(path.drop { $0 == "." })"
        }
        return switch error {
        case .keyNotFound(let key, let context): "'\(key.stringValue)' is missing \(place(context))"
        case .typeMismatch(let type, let context): "\(type) is expected \(place(context))"
        case .valueNotFound(let type, let context): "\(type) is expected \(place(context)), found null"
        case .dataCorrupted(let context): "\(context.debugDescription) \(place(context))"
        @unknown default: "\(error)"
        }
    }
}

extension Substring {
    /// The text without the blanks around it.
    fileprivate var trimmed: String {
        var text = self.drop { $0 == " " }
        while text.hasSuffix(" ") { text.removeLast() }
        return String(text)
    }
}
