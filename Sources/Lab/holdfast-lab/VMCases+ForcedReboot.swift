import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

extension VMCases {
    static func forcedReboots(_ drill: VMDrill) -> [VMCase] {
        FileTree.exists(VMPlan.systemdShutdown) ? [forcedReboot(drill)] : []
    }

    /// `systemctl reboot --force` makes PID 1 run this program at once.
    private static func forcedReboot(_ drill: VMDrill) -> VMCase {
        VMCase(name: "forced-reboot", expected: "a tombstone, no sysrq: \(soonerThanSilence(drill))") {
            drill throws(LabError) in
            let host = drill.host(victim)
            // A host without guests would simply leave, and the permit of a recent start prevents the proof.
            try drill.order(host, "sleep 1000 >/dev/null 2>&1 & echo $! >/sys/fs/cgroup/guests/cgroup.procs")
            _ = try drill.watch(seconds: drill.timing.grace.inSeconds, since: LabClock.now)
            let since = LabClock.now
            let command =
                "echo 'LAB: begins' >/dev/console; exec systemd-shutdown reboot --log-target console"
            _ = drill.pool.ask(host, command, seconds: 0.5)
            var outcome = try removal(drill, since: since, because: "[DEAD-2]") {
                drill.beginning(of: host, since: since)
            }
            let end = try drill.waitForEnd(of: host, since: since, seconds: 120)
            outcome.seen += ", reset by \(end?.how.rawValue ?? "nothing")"
            outcome.isAsExpected = outcome.isAsExpected && end?.how == .reboot
            return outcome
        }
    }

    /// Without a tombstone no view comes before this.
    private static func leastSilence(_ drill: VMDrill) -> Double {
        (drill.timing.networkTimeout - drill.timing.heartbeatInterval).inSeconds
    }

    private static func soonerThanSilence(_ drill: VMDrill) -> String {
        "removed within \(words(leastSilence(drill)))"
    }

    private static func removal(
        _ drill: VMDrill,
        since: Int64,
        because cause: String,
        begun: () -> Int64
    ) throws(LabError) -> VMCase.Outcome {
        let peer = drill.host(1)
        guard try drill.wait(seconds: 90, until: { peer.line(with: " adopted (", since: since) != nil }),
            let adopted = peer.line(with: " adopted (", since: since)
        else { return VMCase.Outcome(seen: "not removed within 90 s", seconds: 90, isAsExpected: false) }
        let seconds = Double(adopted - begun()) / 1e9
        let isReported = peer.line(with: cause, since: since) != nil
        return VMCase.Outcome(
            seen: "removed; \(peer.name) \(isReported ? "logged" : "did not log") '\(cause)'",
            seconds: seconds,
            isAsExpected: isReported && seconds < leastSilence(drill)
        )
    }
}
