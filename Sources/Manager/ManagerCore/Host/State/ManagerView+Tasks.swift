package import ManagerAPI

// The requests that hosts answer in their own reports, as this host has read them.
extension ManagerView {
    /// The requests to hosts that stand now.
    ///
    /// A dead host cannot withdraw its requests, so those of a silent manager do not count.
    package var tasks: [HostRequest] {
        guard let core else { return [] }
        guard !core.requests.isEmpty || !core.areaMonitor.tasks.isEmpty || core.newestRecord?.sequence != nil
        else { return [] }
        let others = core.areaMonitor.tasks.filter {
            $0.key != core.orders.host && !core.silentHosts.contains($0.key)
        }
        var all = core.tasks + others.values.joined()
        if let sequence = core.newestRecord?.sequence, sequence.begunAt != nil, let step = sequence.step,
            step.addressee != .master
        {
            all.append(step)
        }
        return all.sorted { $0.id < $1.id }
    }

    /// What hosts have answered to a request so far, by name.
    package func answers(to id: String) -> [String: HostAnswer] {
        var answers: [String: HostAnswer] = [:]
        for (row, name) in hosts.enumerated() where !name.isEmpty {
            let given = name == host ? core?.answers : core?.payloads[row]?.report.answers
            answers[name] = given?.first { $0.id == id }
        }
        return answers
    }

    /// The addressees from which an answer can still come.
    func awaited(by request: HostRequest) -> [String] {
        let (answers, silent) = (answers(to: request.id), core?.silentHosts ?? [])
        return hosts.enumerated().filter { row, name in
            !name.isEmpty && request.isMeant(for: name) && answers[name] == nil && !silent.contains(row)
        }.map(\.element)
    }
}
