import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel

// Logs what happens to the watchdog.
extension Bridge {
    func reportFencePhase(from: FencePhase, to: FencePhase, _ facts: WatchdogFacts?) {
        let path = shared.settings.fencing.watchdog
        switch to {
        case .waiting, .feeding, .isolated:
            guard from.isDisarmed else { return }
            let device =
                facts.map { "\($0.path) (\($0.identity)), W = \($0.timeoutSeconds) s read back" } ?? path
            log.write(
                .watchdogArmed,
                .notice,
                "fencing is armed: watchdog \(device); it resets this host unless it is fed"
            )
            if let facts { warn(about: facts) }
            if let facts, facts.causedLastReset {
                log.write(
                    .watchdogArmed,
                    .warning,
                    "the watchdog \(facts.path) caused this host's last reset"
                )
            }
        case .disarmed:
            log.write(.watchdogDisarmed, .notice, "fencing is disarmed: watchdog \(path) is closed")
        case .fencing where parts.engine.status.read().map { $0.peers[$0.own].mayWithdraw } == true:
            break
        case .fencing:
            if from == .isolated, parts.gate?.sealedAt == .distantPast {
                log.write(.gate, .error, "this host cannot wait behind its gate: \(gateFlawWords) [GATE-2]")
            }
            log.write(
                .selfFence,
                .critical,
                "the watchdog is not fed any more: this host is about to be reset"
            )
        case .fired:
            log.write(.selfFence, .critical, "this host resets itself now")
        case .unstoppable:
            log.write(
                .watchdogDisarmed,
                .warning,
                "fencing is disarmed, but the watchdog \(path) cannot be stopped (nowayout): it is fed without a"
                    + " lease, by this daemon, and by a process that it leaves behind when it is stopped"
            )
        }
    }

    private var gateFlawWords: String {
        switch shared.gateFlaw {
        case .sealRemoved:
            "its nftables rules were removed; do not reload the firewall of a host that is cut off"
        case .filterRemoved: "a port has lost its filter; do not change the ports of a host that is cut off"
        case .refused(let obstacle): "\(obstacle); after the reset, run 'holdfast gate test'"
        case .notDrained: "a port still holds packets; look for a slow queue with 'tc -s qdisc'"
        case nil: "its nftables rules were not set in time; check this host's load and its system disk"
        }
    }

    private func warn(about facts: WatchdogFacts) {
        var warnings: [Condition?] = []
        if facts.isSoftdog { warnings.append(SafetyWarnings.softdog(facts)) }
        let panic = SmallFile.firstLine(of: "/proc/sys/kernel/panic")
        warnings.append(SafetyWarnings.panicStandsStill(facts, kernelPanic: panic))
        warnings.append(SafetyWarnings.noWayOut(facts))
        warnings.append(SafetyWarnings.resetsNothing(facts, facts.findLimit()))
        if shared.settings.fencing.watchdogPretimeout > .zero, facts.pretimeoutSeconds ?? 0 == 0 {
            warnings.append(SafetyWarnings.noPretimeout(facts))
        }
        for warning in warnings.compactMap({ $0 }) where shared.warn(warning) { log.weakened(warning) }
    }
}
