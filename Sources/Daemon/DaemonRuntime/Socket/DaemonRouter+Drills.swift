import Config
import Control
import DaemonAPI
import DaemonRules
import Glibc
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout

// Predicts drills for the operator, and carries out those for this host (docs/REHEARSAL.md).
extension DaemonRouter {
    /// The time for the log line to reach the journal before the fault.
    private static let notice = TimeSpan.milliseconds(300)

    static func addDrills(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(DrillOutlookCommand.self) { command, _ throws(AdminFailure) in
            try outlook(command.fault, on: command.host, requests).outlook
        }
        router.on(DrillOrder.self) { order, _ throws(AdminFailure) in
            let shared = requests.shared
            guard let fault = DrillFault(rawValue: order.fault), order.host == shared.settings.host.name
            else {
                throw AdminFailure(
                    .malformedRequest,
                    "this host knows no drill '\(order.fault)' on \(order.host)"
                )
            }
            let status = try outlook(fault, on: order.host, requests).status
            if let reason = refusal(order, fault, status, shared) {
                throw AdminFailure(.wrongPhase, "no drill is held: \(reason)")
            }
            let parts = try requests.parts()
            let sentence = "\(order.by ?? "an operator") holds a drill: a \(fault.rawValue) fault begins here"
            requests.log.note(.drill, .warning, sentence, ["REASON": fault.rawValue])
            do throws(SystemError) {
                _ = try PlatformThread.start(name: "hf-drill") { cause(fault, parts) }
            } catch {
                throw AdminFailure(.failed, "no drill is held: \(error)")
            }
            return Accepted(message: sentence)
        }
    }

    private static func outlook(_ fault: DrillFault, on name: String, _ requests: OperatorRequests)
        throws(AdminFailure) -> (outlook: DrillOutlook, status: EngineStatus)
    {
        let (parts, policy) = (try requests.parts(), requests.shared.settings.policy)
        guard let status = parts.engine.status.read() else {
            throw AdminFailure(.notReady, "the engine has not published its first status yet; ask again")
        }
        var rule = DrillRule(hosts: parts.header.hostNames)
        (rule.removalLimit, rule.crashLimit) = (policy.removalLimit, policy.crashLimit)
        rule.agents = requests.shared.settings.fencing.agents
        return (try rule.outlook(fault, on: try requests.host(name, parts), status), status)
    }

    private static func refusal(
        _ order: DrillOrder,
        _ fault: DrillFault,
        _ status: EngineStatus,
        _ shared: DaemonSharedState
    ) -> String? {
        if let reason = DrillRule.staleness(of: order, status, wallSeconds: WallClock.secondsSince1970) {
            return reason
        }
        // One minute as a member clears the count of crashes.
        let isYoung = BootClock().now() - shared.startedAt < .seconds(120)
        if fault == .daemon, shared.settings.policy.crashLimit > 0, isYoung {
            return
                "the daemon of \(order.host) started less than 2 min ago and could reach its crash-limit; wait"
        }
        // Either fault ends this run of the daemon, so an order cannot be carried out twice.
        return nil
    }

    private static func cause(_ fault: DrillFault, _ parts: RunningParts) {
        BootClock().sleep(until: BootClock().now() + notice)
        switch fault {
        case .power: parts.fence.fire()
        case .daemon: kill(getpid(), SIGKILL)
        }
    }
}
