import ArgumentParser
import LabPlatform
import LabWorld

/// The options that select a lab.
struct LabChoice: ParsableArguments {
    @Option(help: "The lab's name. Each lab on a machine needs its own.")
    var id = "lab"

    @Option(help: "The lab's directory (default: /run/holdfast-lab/ID).")
    var directory: String?

    var path: String { directory ?? LabPlan.usualDirectory(id: id) }

    func session() throws(LabError) -> LabSession { try LabSession(directory: path) }
}

/// Runs a command's body.
///
/// On a lab error, prints it and exits with status 2.
func orExplain(_ body: () throws(LabError) -> Void) throws {
    do {
        try body()
    } catch {
        Terminal.complain("holdfast-lab: \(error)")
        throw ExitCode(2)
    }
}
