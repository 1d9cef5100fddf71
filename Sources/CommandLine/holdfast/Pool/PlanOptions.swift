import ArgumentParser
import FailoverPlanner
import FoundationEssentials
import ManagerAPI

/// The options of `pool status` that ask about another situation than the present one.
struct PlanOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Ask about a saved pool, without root; - for standard input.", valueName: "file"),
        completion: .file()
    )
    var from: String?

    @Option(help: ArgumentHelp("Save the running pool and exit.", valueName: "file"), completion: .file())
    var save: String?

    @Option(help: ArgumentHelp("How many failures the pool must tolerate.", valueName: "n"))
    var failures: Int?

    @Option(
        help: ArgumentHelp("Comma-separated hosts or racks that count as already failed.", valueName: "hosts")
    )
    var fail: String?

    var isGiven: Bool { from != nil || save != nil || failures != nil || fail != nil }

    func validate() throws {
        guard from == nil || save == nil else {
            throw ValidationError("--from and --save exclude each other")
        }
        if let failures, !(0...64).contains(failures) {
            throw ValidationError("--failures \(failures): a pool has at most 64 hosts, so 0 to 64")
        }
    }

    func run(_ connection: Connection, _ output: Output) throws {
        let pool = try from.map(SavedPoolFile.read) ?? connection.ask(.manager, PoolPlanCommand()).pool
        if let save { return try TextFile.write(try Output.json(pool), to: save) }
        if from == nil { connection.noteBlindness(output) }
        let names = (fail ?? "").split(separator: ",").map { $0.trimmed }.filter { !$0.isEmpty }
        let answer: PoolAnswer
        do throws(SavedPoolError) {
            answer = try PoolQuestion(pool, failing: names).answer(failures: failures ?? 0)
        } catch {
            let status = if case .noSuchHost = error { ExitStatus.missing } else { ExitStatus.badData }
            throw CommandFailure(status, "\(from ?? "this pool"): \(error)")
        }
        try output.show(answer) { PlanText(answer: answer, failed: names, ink: $0).text }
        if !answer.planExists { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}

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
