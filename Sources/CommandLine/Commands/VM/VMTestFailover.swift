import ArgumentParser
import ManagerAPI

struct VMTestFailover: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test-failover",
        abstract: "Prove that other hosts can start a libvirt VM, with a paused test VM.",
        discussion: """
            The test VM has the VM's emulator, machine type, CPU, firmware and emulated devices. It has scratch \
            disks and no network, never runs, and is removed at once. The VM itself is not touched.

            The exit status is 3 unless every host that was asked could start the VM.

            EXAMPLE: holdfast vm test-failover web
            EXAMPLE: holdfast vm test-failover web --host lab2 --json
            """
    )

    @OptionGroup var vms: VMNames
    @Option(help: "Only on this host.") var host: String?
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        _ = try connection.row(host)
        try connection.requireVMs(vms.names)
        var isProved = true
        for name in vms.names {
            if vms.names.count > 1 { output.printStep(output.ink.strong("\(name):")) }
            if try !prove(name) { isProved = false }
        }
        if !isProved { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    /// Prints each host's result, and returns whether all could start the VM.
    private func prove(_ name: String) throws -> Bool {
        let vm = try connection.ask(.manager, VMWhyCommand(vm: name)).vm
        // Wait a little longer than the minute after which the manager ends the request.
        let status = try connection.submit(TestVMRequest(uuid: vm.uuid, host: host), by: nil, wait: 70)
        let check = try connection.check(name)
        let hosts = try connection.ask(.manager, HostListCommand()).hosts.map(\.name).filter {
            !$0.isEmpty && $0 == host ?? $0
        }
        var outcomes: [String: TestFailoverOutcome] = [:]
        for host in hosts {
            var outcome =
                status.answers?[host]?.testFailover ?? TestFailoverOutcome(.notTried, "has not answered")
            // A test VM does not need the VM's disks and firmware state, so the other checks count too.
            if let reason = check.obstacles[host],
                outcome.result != .failed
            {
                outcome.result = .failed
                outcome.text = reason
            }
            if outcome.result == .proved, host != vm.host {
                outcome.untried += (check.notChecked?[name] ?? []).filter { !outcome.untried.contains($0) }
            }
            outcomes[host] = outcome
        }
        try output.show(CommandAnswers.TestFailovers(hosts: outcomes)) { ink in
            var table = TextTable(["HOST", "RESULT", "NOTE"])
            for (host, outcome) in outcomes.sorted(by: { $0.key < $1.key }) {
                let isProved = outcome.result == .proved
                let word = TextTable.Cell(
                    isProved && !outcome.untried.isEmpty ? "proved in part" : outcome.result.rawValue
                ) { ink in
                    { isProved ? ink.good($0) : ink.bad($0) }
                }
                table.add([.init(host), word, .init(outcome.text)])
            }
            let untried = Set(outcomes.values.flatMap(\.untried)).sorted().joined(separator: ", ")
            return table.text(ink) + (untried.isEmpty ? "" : "\n\(ink.warning("~ "))not tried: \(untried)")
        }
        return outcomes.values.allSatisfy { $0.result == .proved }
    }
}
