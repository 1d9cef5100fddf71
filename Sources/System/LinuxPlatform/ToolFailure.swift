import PoolModel

/// A command of LVM or DRBD has failed.
package struct ToolFailure: Error, CustomStringConvertible {
    /// The command, and its last lines.
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension ProgramRun {
    /// Runs a storage tool for up to 30 s, and returns its output; an error shows only four arguments.
    @discardableResult
    package static func tool(_ path: String, _ arguments: [String]) throws(ToolFailure) -> String {
        let (command, timeout) = ("'\(arguments.prefix(4).joined(separator: " "))'", TimeSpan.seconds(30))
        let result: ProgramRun
        do throws(SystemError) {
            let environment = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"]
            result = try ProgramRun(
                path,
                arguments,
                environment: environment,
                deadline: BootClock().now() + timeout
            )
        } catch { throw ToolFailure("\(command) cannot be run: \(error)") }
        guard result.ending != .exited(status: 0) else { return result.output }
        let said = result.output.split(separator: "\n").suffix(2).map { $0.drop(while: \.isWhitespace) }
            .joined(separator: " ")
        throw ToolFailure(
            result.ending == nil ? "\(command) did not end within \(timeout)" : "\(command) failed: \(said)"
        )
    }
}
