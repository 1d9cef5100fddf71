import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

// Trials with a watchdog that cannot be stopped once it is armed (decision 0061).
extension VMCases {
    /// Each step lasts longer than the watchdog timeout, so a missed feed causes a reset.
    static func noWayOut(_ drill: VMDrill) -> VMCase {
        VMCase(
            name: "nowayout",
            expected:
                "leave, kill the daemon, leave again, stop and start it: the watchdog is fed and no host is reset"
        ) { drill throws(LabError) in
            let host = drill.host(victim)
            let since = LabClock.now
            let vms = drill.vms.filter { drill.writer(of: $0)?.contains(host.name) == true }
            var seen: [String] = []
            for step in LeaveStep.allCases {
                try step.carryOut(drill, host)
                let ended = try drill.watch(seconds: drill.timing.watchdog.inSeconds * 2.5, since: since)
                guard ended.isEmpty else {
                    seen.append("\(step.rawValue): reset \(ended.joined(separator: ", "))")
                    break
                }
            }
            if seen.isEmpty {
                for vm in vms {
                    try drill.order(drill.host(1), "holdfast vm start \(vm) --by holdfast-lab")
                }
                if host.line(with: "feeds it until the daemon is started again", since: since) == nil {
                    seen.append("nothing was left behind to feed it")
                }
            }
            return VMCase.Outcome(
                seen: seen.isEmpty ? "no host was reset" : seen.joined(separator: ", "),
                seconds: Double(LabClock.now - since) / 1e9,
                isAsExpected: seen.isEmpty
            )
        }
    }

    /// The steps of the trial, in order.
    private enum LeaveStep: String, CaseIterable {
        case left
        case daemonKilled = "its daemon was killed"
        case stopped = "it left again, and its daemon was stopped"
        case started = "its daemon was started"

        func carryOut(_ drill: VMDrill, _ host: VMHost) throws(LabError) {
            switch self {
            case .left:
                let vms = drill.vms.filter { drill.writer(of: $0)?.contains(host.name) == true }
                try drill.leave(host, stopping: vms)
            case .daemonKilled: try drill.order(host, "kill -9 $(pidof holdfastd)")
            case .stopped:
                // A new run of the daemon joins.
                let isBack = try drill.wait(seconds: 60) { drill.status(of: host)?.phase == .member }
                guard isBack else { throw LabError("\(host.name) does not join again") }
                try drill.leave(host, stopping: [])
                try drill.order(host, "touch /run/stopped.holdfastd; kill $(pidof holdfastd)")
            case .started: try drill.order(host, "rm /run/stopped.holdfastd")
            }
        }
    }
}

extension VMDrill {
    /// Takes a host out of the pool until the next run of its daemon.
    func leave(_ host: VMHost, stopping vms: [String]) throws(LabError) {
        for vm in vms { try order(host, "holdfast vm stop \(vm) --by holdfast-lab") }
        let isEmpty = try wait(seconds: 90) { status(of: host)?.hasGuests == false }
        guard isEmpty else { throw LabError("guests still run on \(host.name)") }
        try order(host, "holdfast host leave --wait 90 --by holdfast-lab", seconds: 120)
    }
}
