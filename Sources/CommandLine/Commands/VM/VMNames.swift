import ArgumentParser
import DaemonAPI
import Health
import ManagerAPI
import PoolModel

/// The VMs of the pool that a command is about.
struct VMNames: ParsableArguments {
    @Argument(help: ArgumentHelp("One or more VMs.", valueName: "name"))
    var names: [String]
}

extension RequestCommand {
    /// Makes one request for each VM; with `advice`, it then follows each to its end.
    ///
    /// A misspelt name stops the command before the first request. After a refusal, the other VMs go on.
    func request<Kind: Request>(
        forEach names: [String],
        _ make: (String) -> Kind,
        advice: ((String) -> String)? = nil
    ) throws(CommandFailure) {
        let names = names.uniqued
        func label(_ name: String) -> String { names.count > 1 ? "\(name): " : "" }
        if names.count > 1 { try connection.requireVMs(names) }
        var accepted: [String] = []
        var failures: [(name: String, error: CommandFailure)] = []
        var skipped: ArraySlice<String> = []
        for (index, name) in names.enumerated() {
            do throws(CommandFailure) {
                try conclude(submit(make(name)), label: label(name))
                accepted.append(name)
            } catch {
                failures.append((name, error))
                if error.status == .refused { continue }
                // Skip the rest: without a manager or a master, each further request would wait in vain.
                skipped = names.dropFirst(index + 1)
                break
            }
        }
        for name in accepted where waiting.wait > 0 && skipped.isEmpty {
            guard let advice else { break }
            do throws(CommandFailure) {
                try connection.showProgress(
                    make(name),
                    for: .seconds(900),
                    output,
                    label: label(name),
                    advice: advice(name)
                )
            } catch { failures.append((name, error)) }
        }
        guard let first = failures.first?.error else { return }
        var lines = failures.map { label($0.name) + $0.error.message }
        if !skipped.isEmpty { lines.append("nothing was requested for \(skipped.joined(separator: ", "))") }
        throw CommandFailure(first.status, lines.joined(separator: "\n"), code: first.code)
    }
}

extension Connection {
    /// Returns the list of VMs, and throws if it lacks one of these.
    @discardableResult
    func requireVMs(_ names: [String]) throws(CommandFailure) -> VMListReport {
        let list = try ask(.manager, VMListCommand())
        let missing = Set(names).subtracting(list.vms.map(\.name)).sorted().map { "'\($0)'" }
        guard !missing.isEmpty else { return list }
        throw CommandFailure(
            .missing,
            "there is no VM \(missing.joined(separator: " or ")) in the pool, so nothing was done;"
                + " 'holdfast vm list' shows all, and 'holdfast vm protect' adds one",
            code: AdminErrorCode.unknownVM.rawValue
        )
    }
}
