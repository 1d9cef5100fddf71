import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

// Trials with a watchdog that cannot be stopped once it is armed (decision 0061).
extension VMTrials {
    /// Each step lasts longer than the watchdog timeout, so a missed feed causes a reset.
    static func noWayOut(_ drill: VMDrill) -> VMTrial {
        VMTrial(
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
            return VMTrial.Outcome(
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
            let leave = "holdfast host leave --stop-vms --wait 90 --by holdfast-lab"
            switch self {
            case .left: try drill.order(host, leave, seconds: 120)
            case .daemonKilled: try drill.order(host, "kill -9 $(pidof holdfastd)")
            case .stopped:
                // A new run of the daemon joins.
                let isBack = try drill.wait(seconds: 60) { drill.status(of: host)?.phase == .member }
                guard isBack else { throw LabError("\(host.name) does not join again") }
                try drill.order(host, leave, seconds: 120)
                try drill.order(host, "touch /run/stopped.holdfastd; kill $(pidof holdfastd)")
            case .started: try drill.order(host, "rm /run/stopped.holdfastd")
            }
        }
    }
}
