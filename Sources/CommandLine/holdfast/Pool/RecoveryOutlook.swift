import DaemonAPI
import ManagerAPI

/// For each running VM: when its restart would be ordered after its host fell silent, and what would help.
struct RecoveryOutlook: Codable {
    struct Row: Codable, Equatable {
        let vm: String
        let host: String
        /// Nil if the VM would not be restarted.
        let milliseconds: Int?
        /// `power` or `time`; nil if the VM would not be restarted.
        let proof: String?
        let advice: String
        /// When it would begin to boot with its links down; nil unless that comes before `milliseconds`.
        var earlyMilliseconds: Int?
    }

    /// D and one round: the wait when no agent answers.
    let byTimeMilliseconds: Int
    let vms: [Row]

    /// `own` is the host that was asked, which cannot check its own agents.
    init(timing: TimingReport, vms: [VMReport], agents: FenceListReport, own: String) {
        let round = timing.roundIntervalMilliseconds
        let byTime = timing.certainlyDeadMilliseconds + round
        byTimeMilliseconds = byTime
        self.vms = vms.compactMap { vm in
            guard let host = vm.host else { return nil }
            guard !vm.haRestartPriority.isEmpty else {
                let advice = "protect it: holdfast vm set \(vm.name) ha-restart-priority=restart"
                return Row(vm: vm.name, host: host, milliseconds: nil, proof: nil, advice: advice)
            }
            if let doubt = vm.doubt {
                return Row(vm: vm.name, host: host, milliseconds: nil, proof: nil, advice: doubt)
            }
            let levels = agents.levels.filter { $0.host == host }
            let usable = levels.first {
                $0.isVerified && ($0.state == .working || $0.state == .untested && host == own)
            }
            // Tn and a round until the view, the calls *off* and *status*, and the round that follows them.
            let byPower = usable.map {
                timing.networkTimeoutMilliseconds + 2 * round + 2 * ($0.answerMilliseconds ?? 500)
            }
            var advice: [String] = []
            if levels.isEmpty {
                advice.append("add a fence agent for \(host)")
            } else if !levels.contains(where: \.isVerified) {
                advice.append("verify the agents: holdfast fence verify \(host)")
            } else if usable == nil || usable != levels.first {
                advice.append("check the agents: holdfast fence test \(host)")
            }
            let isWanted = vm.policy?.earlyStart == .linksDown
            if let obstacle = vm.earlyStartObstacle {
                advice.append("it cannot start early: \(obstacle)")
            } else if !isWanted, vm.uuid != nil, usable == nil {
                advice.append("early-start=links-down")
            }
            if timing.networkTimeoutMilliseconds > 2000 { advice.append("a faster profile") }
            if vms.contains(where: { $0.host == host && $0.restarts(before: vm) }) {
                advice.append("a lower order: it waits for earlier groups")
            }
            let best = min(byPower ?? byTime, byTime)
            // Tn and a round until the view, and at most a second until the order.
            let early = timing.networkTimeoutMilliseconds + round + 1000
            return Row(
                vm: vm.name,
                host: host,
                milliseconds: best,
                proof: best < byTime ? "power" : "time",
                advice: advice.joined(separator: "; "),
                earlyMilliseconds: isWanted && vm.earlyStartObstacle == nil && early < best ? early : nil
            )
        }
    }

    /// Asks this host's daemon and manager.
    init(asking connection: Connection) throws(CommandFailure) {
        let status = try connection.ask(.daemon, StatusCommand())
        guard status.poolState == .active else {
            throw CommandFailure(
                .reduced,
                "this host is not a member of an active pool; 'holdfast status' says why"
            )
        }
        self.init(
            timing: status.timing,
            vms: try connection.ask(.manager, VMListCommand()).vms,
            agents: try connection.ask(.manager, FenceListCommand()),
            own: status.host
        )
    }

    func text(_ ink: Ink) -> String {
        guard !vms.isEmpty else { return "no VM runs in this pool" }
        var table = TextTable([
            "VM", "HOST", "RESTART AFTER", "PROOF", "BOOTS EARLY AFTER", "WHAT WOULD MAKE IT FASTER",
        ])
        for row in vms {
            table.add([
                .init(row.vm) { $0.strong }, .init(row.host), .init(TimeText.span(row.milliseconds)),
                .init(row.proof ?? "-"), .init(row.earlyMilliseconds.map { TimeText.span($0) } ?? "-"),
                .init(row.advice),
            ])
        }
        var lines = [
            "If a host of this pool fell silent now (estimates; add each guest's boot time):",
            table.text(ink),
        ]
        if vms.contains(where: { $0.proof == "power" }) {
            lines.append(
                "If the power device fails with its host, it takes \(TimeText.span(byTimeMilliseconds))."
            )
        }
        if vms.contains(where: { $0.earlyMilliseconds != nil }) {
            lines.append("A VM that boots early gets its network at the time under RESTART AFTER.")
        }
        lines.append(
            "Missing disks, NFS locks and a lack of memory can delay a restart: see 'holdfast pool check' and 'plan'."
        )
        return lines.joined(separator: "\n")
    }
}

extension VMReport {
    /// Whether this protected VM is in an earlier restart group; a negative order comes last.
    fileprivate func restarts(before other: VMReport) -> Bool {
        haRestartPriority == "restart" && order >= 0 && (other.order < 0 || order < other.order)
    }
}
