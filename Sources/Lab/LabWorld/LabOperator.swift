package import LabPlatform

/// Runs `holdfast` on the hosts of a lab, as an operator would.
package struct LabOperator {
    private let plan: LabPlan

    package init(_ plan: LabPlan) { self.plan = plan }

    private func paths(_ host: Int) -> HostPaths { LabPaths(root: plan.directory).host("lab\(host)") }

    private func command(_ words: [String], on host: Int) throws(LabError) -> ProgramStart {
        var start = ProgramStart(plan.binaries + "/holdfast", words)
        if plan.mode == .netns {
            let topology = try Topology(NetworkPlan(plan))
            start = ProgramStart(
                topology.ip,
                ["netns", "exec", topology.plan.namespace(host), start.path] + words
            )
        }
        start.environment = [
            "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOLDFAST_RUN_DIRECTORY=\(paths(host).run)",
        ]
        return start
    }

    @discardableResult
    private func run(_ words: [String], on host: Int) throws(LabError) -> String {
        let (end, output) = try Processes.outcome(command(words, on: host))
        guard end == .exited(0) else {
            throw LabError(
                "'holdfast \(words.prefix(3).joined(separator: " "))' on lab\(host): \(end): \(output)"
            )
        }
        return output
    }

    /// Runs `pool create` on the first host, and then `pool join` on each further one.
    ///
    /// They join in order, so that each host has the same row in every lab.
    func makePool() throws(LabError) {
        let token = try LabSetup.token(in: run(LabSetup(plan, host: 1).create, on: 1))
        for host in 2...plan.hostCount { try run(LabSetup(plan, host: host).join(token: token), on: host) }
    }

    /// Makes a change, and repeats its command while faults defeat it.
    ///
    /// It prints each failure, and gives up after ten minutes.
    package func make(_ change: LabChange, via member: Int) throws(LabError) {
        let deadline = LabClock.now + 600 * LabClock.second
        var token: String?
        while true {
            do throws(LabError) {
                return try attempt(change, via: member, token: &token)
            } catch {
                guard LabClock.now < deadline else { throw error }
                LabDescriptor(duplicating: 1).write(text: "\(LabClock.now) \(change.sentence): \(error)\n")
                LabPoller.wait(for: 2000)
            }
        }
    }

    private func attempt(_ change: LabChange, via member: Int, token: inout String?) throws(LabError) {
        switch change {
        case .set(let setting): try run(["pool", "set", setting, "--yes"], on: member)
        case .rotateKey: try run(["pool", "key", "rotate", "--yes"], on: member)
        case .address(let host, let isSpare):
            let address = plan.address(isSpare ? NetworkPlan.spare(host) : host, on: .mgmt)
            let words = [
                "pool", "network", "address", "lab\(host)", address, "--network", LabLink.mgmt.poolName,
                "--yes",
            ]
            try run(words, on: member)
        case .remove(let host):
            do throws(LabError) { try run(["pool", "remove", "lab\(host)", "--yes"], on: member) } catch {
                // The pool has finished what an earlier attempt began.
                guard error.description.contains("there is no host 'lab\(host)' in the pool") else {
                    throw error
                }
            }
        case .add(let host), .replace(let host):
            // With its file written, a host finishes the join by itself.
            guard !FileTree.exists(paths(host).configuration) else { return }
            let valid =
                if let token { token } else {
                    try LabSetup.token(
                        in: run(["pool", "tokens", "new", "--uses", "1", "--json"], on: member)
                    )
                }
            token = valid
            let words = LabSetup(plan, host: host).join(token: valid)
            try run(words + (change == .replace(host: host) ? ["--replace"] : []), on: host)
        }
    }
}
