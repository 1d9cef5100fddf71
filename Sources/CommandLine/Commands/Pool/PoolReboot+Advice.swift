import ManagerAPI

extension PoolReboot {
    /// What to do after the reboots have stopped, with the command for the remaining hosts.
    var advice: String {
        guard let last = try? connection.ask(.manager, SequenceCommand()).last,
            last.progress.state == .failed,
            let hosts = last.unrebooted
        else { return "see 'holdfast pool reboot --status'" }
        guard !hosts.isEmpty else { return "no further host needs a reboot; see 'holdfast status'" }
        let hadRestarts = last.request.steps.contains { ($0.body as? MaintenanceRequest)?.restarts == true }
        let restarted = hadRestarts ? [] : hosts.flatMap(vmsToRestart)
        let command =
            ["holdfast pool reboot"] + hosts + (hadRestarts || !restarted.isEmpty ? ["--restart"] : [])
        return "see 'holdfast status', then finish with '\(command.joined(separator: " "))'"
            + (restarted.isEmpty ? "" : ", which restarts \(restarted.joined(separator: ", "))")
    }

    /// The VMs that can leave the host only by a restart.
    private func vmsToRestart(on host: String) -> [String] {
        var question = HostEvacuationCommand(host: host)
        (question.restarts, question.reboots) = (true, true)
        let steps = (try? connection.ask(.manager, question))?.steps ?? []
        return steps.filter { $0.isRestart && $0.target != nil }.map(\.vm)
    }
}
