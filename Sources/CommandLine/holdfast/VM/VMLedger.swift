import ArgumentParser
import DaemonAPI
import ManagerAPI

struct VMLedger: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ledger",
        abstract: "Show what was started, restarted and stopped, and the certificates behind it.",
        discussion: "EXAMPLE: holdfast vm ledger database"
    )

    @Argument(help: "Show only the entries of this VM.")
    var name: String?

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var command = LedgerCommand()
        command.vm = name
        let report = try connection.ask(.manager, command)
        try output.show(report) { ink in
            let lines = report.entries.flatMap { LedgerText.lines($0, hosts: report.hosts, ink) }
            return lines.isEmpty ? "nothing is on record" : lines.joined(separator: "\n")
        }
    }
}

/// A line of the ledger as text, with the proofs behind it below.
enum LedgerText {
    static func lines(_ entry: LedgerEntry, hosts: [String], _ ink: Ink) -> [String] {
        let host = entry.host.flatMap { hosts.indices.contains($0) ? hosts[$0] : nil }
        let time = ink.faint(TimeText.instant(wallMilliseconds: entry.wallSeconds * 1000))
        let place = host.map { " on \($0)" } ?? ""
        let head = "\(time)  \(ink.strong(entry.vm)) \(entry.kind.rawValue)\(place): \(entry.text)"
        // A restart's text already includes its proof. List only the other proofs.
        let proofs = entry.proofs.map(\.sentence).filter { !entry.text.contains($0) }
        let times = entry.recovery.map { ["    \($0.sentence)"] } ?? []
        return [head] + proofs.map { "    proof: \($0)" } + times
    }
}
