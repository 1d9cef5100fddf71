import DaemonAPI
import ManagerAPI

/// What a drill will touch.
///
/// It is pure.
struct DrillImpact: Codable, Equatable {
    /// What happens to the host.
    var effect: String
    /// For each VM that is stopped and restarted, the host that the plan gives it, where the plan names one.
    var restarts: [String: String] = [:]
    /// VMs that are stopped, and restarted only if there is room.
    var bestEffort: [String] = []
    /// For each VM that is stopped and stays down, why.
    var losses: [String: String] = [:]
    /// VMs of the host that keep running.
    var untouched: [String] = []

    /// `plan` is the planner's answer for the pool without `host`.
    init(_ fault: DrillFault, host: String, vms: [VMReport], plan: PoolAnswer) {
        effect =
            switch fault {
            case .power: "\(host) is reset at once, without a shutdown"
            case .daemon:
                "The daemon of \(host) is killed. Its watchdog resets it unless the daemon is back in time"
            }
        for vm in vms where vm.host == host && vm.state != "off" {
            if !fault.resetsHost {
                untouched.append(vm.name)
            } else if plan.notRestartable.contains(vm.name) {
                losses[vm.name] = plan.reasons[vm.name] ?? "no host can take it"
            } else if vm.haRestartPriority == "restart" {
                restarts[vm.name] = plan.assignments[vm.name] ?? "another host"
            } else if vm.haRestartPriority == "best-effort" {
                bestEffort.append(vm.name)
            } else {
                losses[vm.name] = "it is not protected"
            }
        }
    }

    func lines(resetsHost: Bool, _ ink: Ink) -> [String] {
        var lines = [effect + "."]
        lines += restarts.sorted { $0.key < $1.key }.map {
            "  \($0.key) is killed, and restarts on \($0.value)"
        }
        lines += bestEffort.map { "  \($0) is killed, and restarts if there is room" }
        lines += losses.sorted { $0.key < $1.key }.map {
            ink.bad("  \($0.key) is killed, and stays down: \($0.value)")
        }
        lines += untouched.map { "  \($0) keeps running" }
        if resetsHost {
            lines.append("  everything else on that host is killed too; it joins again after its boot")
        }
        return lines
    }
}
