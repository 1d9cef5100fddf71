import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

// Trials of what a host reports after it was fenced and has rebooted.
extension VMCases {
    static func reportedAfterwards(_ drill: VMDrill) -> VMCase {
        VMCase(
            name: "told-afterwards",
            expected: "after a fence every host reports the reason and time, and the flight recording replays"
        ) { drill throws(LabError) in
            let host = drill.host(victim)
            let since = LabClock.now
            try drill.fence(host)
            guard let end = try drill.waitForEnd(of: host, since: since, seconds: 90) else {
                return VMCase.Outcome(seen: "not reset within 90 s", seconds: 90, isAsExpected: false)
            }
            var wrong: [String] = []
            if let obstacle = try drill.obstacleAfterWaiting(seconds: 300) { wrong.append(obstacle) }
            for asked in drill.pool.hosts {
                let answer =
                    drill.pool.ask(asked, "holdfast why \(host.name) --host --verbose")?.output ?? "nothing"
                if !answer.contains("\"fenced itself at 20") { wrong.append("\(asked.name) says: \(answer)") }
            }
            if host.line(with: "this host fenced itself; its last words: fenced itself at 20", since: end.at)
                == nil
            {
                wrong.append("\(host.name) did not log the fence")
            }
            if let error = try recordingError(drill, host) { wrong.append(error) }
            return VMCase.Outcome(
                seen: wrong.isEmpty
                    ? "reported by all, replayed with the same decisions" : wrong.joined(separator: "; "),
                seconds: Double(LabClock.now - since) / 1e9,
                isAsExpected: wrong.isEmpty
            )
        }
    }

    /// Replays the newest recording of a fence from the host's disk and returns the problem, if any.
    private static func recordingError(_ drill: VMDrill, _ host: VMHost) throws(LabError) -> String? {
        let folder = "/state/holdfast/flight"
        let newest = "ls \(folder) 2>/dev/null | grep self-fence | tail -n 1"
        let listing = drill.pool.ask(host, newest)?.output ?? ""
        guard let name = listing.split(separator: "\n").last else { return "there is no flight recording" }
        let file = drill.pool.plan.lab.directory + "/" + name
        // The host replayed the file system's journal when it booted, so the image is consistent.
        let image = LabPaths(root: drill.pool.plan.lab.directory).host(host.name).root + "/state.img"
        let inside = folder.dropFirst("/state".count)
        try Processes.run("/usr/sbin/debugfs", ["-R", "dump \(inside)/\(name) \(file)", image])
        let start = ProgramStart(
            drill.pool.plan.lab.binaries + "/holdfast-sim",
            ["replay", file, "--decisions-only", "--from", "-5s"]
        )
        let (end, output) = try Processes.outcome(start)
        guard end == .exited(0) else { return "the recording does not replay: \(output.suffix(300))" }
        return output.contains("selfFence") || output.contains("stops itself")
            ? nil : "the recording ends before the fence: \(output.suffix(300))"
    }

    static func watchdogTest(_ drill: VMDrill) -> VMCase {
        let bound = watchdogBound(drill)
        return VMCase(
            name: "watchdog-test",
            expected:
                "'holdfast watchdog test' on a host that left: reset within \(words(bound)), reported by 'info'"
        ) { drill throws(LabError) in
            let host = drill.host(victim)
            let refused = drill.pool.ask(
                host,
                "holdfast watchdog test --yes --config \(VMPlan.configuration)"
            )
            guard let refused, refused.status != 0 else {
                return VMCase.Outcome(seen: "a member was tested", seconds: 0, isAsExpected: false)
            }
            let moved = drill.vms.filter { drill.writer(of: $0)?.contains(host.name) == true }
            try drill.leave(host, stopping: moved)
            for vm in moved {
                try drill.order(drill.host(1), "holdfast vm start \(vm) --by holdfast-lab")
            }
            let since = LabClock.now
            try drill.launch(
                host,
                "holdfast watchdog test --yes --config \(VMPlan.configuration) >/dev/console 2>&1"
            )
            var outcome = try judge(
                drill,
                host,
                since: since,
                by: [.softdog, .card],
                from: .armed,
                bound: bound
            )
            if let obstacle = try drill.obstacleAfterWaiting(seconds: 300) { outcome.seen += "; \(obstacle)" }
            let reported =
                drill.pool.ask(host, "holdfast watchdog info --config \(VMPlan.configuration)")?.output ?? ""
            let line = reported.split(separator: "\n").first { $0.hasPrefix("last test: ") }.map(String.init)
            outcome.seen += "; \(line ?? "'info' reports no test: \(reported)")"
            outcome.isAsExpected = outcome.isAsExpected && line?.contains("reset this host after") == true
            return outcome
        }
    }
}
