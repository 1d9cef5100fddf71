import DaemonAPI
import Testing

@testable import holdfast

@Suite("The verdict of a rehearsal")
struct RehearsalVerdictTests {
    /// Two quiet hosts after two days with the profile `default`.
    private func quiet() -> RehearsalReport {
        var report = RehearsalReport()
        (report.state, report.hosts) = (.running, ["lab1", "lab2"])
        (report.timing.heartbeatIntervalMilliseconds, report.timing.roundIntervalMilliseconds) = (1000, 1000)
        (report.timing.networkTimeoutMilliseconds, report.timing.graceMilliseconds) = (5000, 8000)
        report.timing.watchdogMilliseconds = 4000
        var tally = RehearsalTally()
        (tally.seconds, tally.storage.milliseconds) = (172_800, 200)
        report.tallies = ["lab1": tally, "lab2": tally]
        return report
    }

    @Test("a quiet pool is ready after a day, and not before or with a host missing")
    func readiness() {
        var report = quiet()
        #expect(RehearsalVerdict(report).isReady)
        #expect(!RehearsalVerdict(report, obstacles: ["lab1 has no watchdog"]).isReady)
        report.tallies["lab2"]?.seconds = 3600
        #expect(!RehearsalVerdict(report).isReady)
        report.tallies["lab2"] = nil
        #expect(RehearsalVerdict(report).repairs.first?.hasPrefix("lab2 has not taken part") == true)
    }

    @Test(
        "the times that fit allow twice the longest stall",
        arguments: [
            (1750, "profile = \"fast\""), (1751, "profile = \"default\""),
            (14_000, "profile = \"conservative\""),
            (30_000, "storage-stall-tolerance = \"60s\""), (400_000, nil),
        ] as [(Int, String?)]
    )
    func fit(stall: Int, line: String?) {
        var report = quiet()
        report.tallies["lab2"]?.storage.milliseconds = stall
        #expect(RehearsalVerdict(report).fittingTiming == line)
    }

    @Test("a reset is repaired before a narrow escape, and fences of other hosts are not counted twice")
    func repairs() {
        var report = quiet()
        report.tallies["lab1"]?.storage.milliseconds = 60_000
        report.tallies["lab1"]?.counts = ["fence": 1, "restart": 1]
        report.tallies["lab2"]?.counts = ["reset-removed": 1]
        report.tallies["lab2"]?.network = .init(milliseconds: 9000, peer: "lab1")
        report.tallies["lab1"]?.network = .init(milliseconds: 8000, peer: "lab2")
        let verdict = RehearsalVerdict(report)
        #expect(verdict.falseFences == 1)
        #expect(verdict.repairs.count == 2)
        #expect(
            verdict.repairs.first?.hasPrefix(
                "lab2 did not hear lab1 for 9.0 s (4.0 s are allowed), and would"
            ) == true
        )
        let text = RehearsalText(
            report: report,
            verdict: verdict,
            decisionCount: 10,
            ink: Ink(isColoured: false)
        )
        #expect(text.text.contains("not ready: 1 false fence in 2 d 0 h"))
    }
}
