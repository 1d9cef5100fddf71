import DaemonAPI
import FoundationEssentials
import Health
import ManagerAPI
import ManagerCore
import ManagerRuntime
import Testing

private func file(_ path: String) throws -> String {
    let root = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
    return try String(contentsOfFile: "/\(root)/\(path)", encoding: .utf8)
}

/// Every family, for a pool of 64 hosts with four networks and 2,000 VMs, all with long names.
private func largestPool() -> String {
    func name(_ number: Int) -> String { String(repeating: "n", count: 58) + "-\(number)" }
    var (status, figures, pool) = (StatusReport(), FiguresReport(), PoolFigures())
    (status.phase, status.lease.leftMilliseconds, status.statefile.lastGoodRoundAgeMilliseconds) = (
        .member, 9000, 1
    )
    (status.statefile.paths, status.warnings) = (
        [StatefilePathReport()], [Condition(.softdog)]
    )
    status.rejections = [RejectionReport(place: "heartbeat", cause: "replayed", count: 1)]
    for row in 0..<64 {
        var (seen, host) = (HostReport(), PoolFigures.Host(name: name(row)))
        (seen.name, seen.slotAgeMilliseconds, host.memoryMiB) = (name(row), 123, (1 << 20, 1 << 19))
        if row == 0 { host.checks = [(.disks, .passed, 1969)] }
        status.hosts.append(seen)
        pool.hosts.append(host)
    }
    for number in 0..<4 {
        var network = NetworkReport()
        network.name = "network-\(number)"
        for row in 1..<64 { network.heartbeatAgesMilliseconds[name(row)] = 123 }
        status.networks.append(network)
        figures.heartbeatDelays.append(HistoryTotals.noFailovers)
    }
    pool.vms = (0..<2000).map { number in
        var vm = VMReport()
        (vm.name, vm.host, vm.state, vm.haRestartPriority) = (
            name(number), name(number % 64), .running, .bestEffort
        )
        vm.protection = .unverified
        return vm
    }
    (pool.failuresTolerated, pool.failuresToTolerate) = (1, 1)
    pool.totals.add(FailoverTimes(), wallSeconds: 1)
    var (text, manager) = (MetricsText(isOpenMetrics: false), ManagerStatusReport())
    manager.readAgeMilliseconds = 1
    text.addSources(isDaemonUp: true, isManagerUp: true, wallSeconds: 1)
    text.addDaemon(status, figures)
    text.addManager(manager)
    text.addFenceAgents(FenceListReport(levels: [FenceListReport.Level(host: name(1), level: 1, agents: [])]))
    text.addReceivers([ReceiverReport()])
    text.addProblems(pool.vms.map { ("vm-down", $0.name) })
    text.addConditions(pool.vms.map { Condition(.vmDown, .vm($0.name)) })
    text.addPool(pool, withEachVM: true)
    return text.complete
}

@Suite("Metrics")
struct MetricsTests {
    @Test("buckets add up, labels are escaped, and a family without samples is left out")
    func format() {
        var (text, histogram) = (
            MetricsText(isOpenMetrics: false), HistogramReport(boundsMicroseconds: [1000, 2_000_000])
        )
        for microseconds: Int64 in [1000, 1_499_000, 3_000_000] { histogram.add(microseconds: microseconds) }
        text.gauge("unknown", "Nothing.", Int?.none)
        text.histogram("x_seconds", "X.")
        text.add(["vm": "a\"b\\c\nü"], histogram: histogram)
        let expected = #"""
            # HELP holdfast_x_seconds X.
            # TYPE holdfast_x_seconds histogram
            holdfast_x_seconds_bucket{vm="a\"b\\c\nü",le="0.001"} 1
            holdfast_x_seconds_bucket{vm="a\"b\\c\nü",le="2.0"} 2
            holdfast_x_seconds_bucket{vm="a\"b\\c\nü",le="+Inf"} 3
            holdfast_x_seconds_sum{vm="a\"b\\c\nü"} 4.5
            holdfast_x_seconds_count{vm="a\"b\\c\nü"} 3

            """#
        #expect(text.complete == expected)
    }

    @Test("OpenMetrics names a counter's family without _total, and has a last line")
    func openMetrics() {
        var text = MetricsText(isOpenMetrics: true)
        text.counter("x", "X.")
        text.add([:], 2)
        #expect(
            text.complete == "# HELP holdfast_x X.\n# TYPE holdfast_x counter\nholdfast_x_total 2\n# EOF\n"
        )
    }

    @Test("the client's ranking chooses the format")
    func negotiation() {
        let headers = [
            "", "*/*", "application/openmetrics-text;q=0.4, text/plain",
            "application/openmetrics-text;version=1.0.0,*/*;q=0.1",
        ]
        #expect(headers.map(MetricsText.prefersOpenMetrics) == [false, false, false, true])
    }

    @Test("a host outside the pool does not say who is a member")
    func outsider() {
        var (text, status) = (MetricsText(isOpenMetrics: false), StatusReport())
        (status.phase, status.hosts) = (.left, [HostReport()])
        text.addDaemon(status, nil)
        #expect(
            text.complete.contains("holdfast_host_heard{") && !text.complete.contains("holdfast_host_member")
        )
    }

    @Test("the largest pool stays below 2 MB; documents, rules and dashboard name only its families")
    func families() throws {
        let text = largestPool()
        #expect(text.utf8.count <= 2_000_000)
        let heads = text.utf8.split(separator: 0x0A).filter { $0.starts(with: "# TYPE".utf8) }
        let families = Set(heads.map { String(decoding: $0.split(separator: 0x20)[2], as: UTF8.self) })
        func names(in path: String) throws -> Set<String> {
            let words = try file(path).split { !$0.isLetter && $0 != "_" }.filter {
                $0.hasPrefix("holdfast_")
            }
            return Set(
                words.map { word in
                    let suffix = ["_bucket", "_sum", "_count"].first { word.hasSuffix($0) } ?? ""
                    return String(word.dropLast(suffix.count))
                }
            )
        }
        #expect(families.count == heads.count)
        #expect(try names(in: "docs/reference/metrics.md").symmetricDifference(families) == [])
        for path in [
            "integrations/monitoring/holdfast.rules.yml", "integrations/monitoring/holdfast.dashboard.json",
            "docs/reference/alerts.md",
        ] {
            #expect(try names(in: path).subtracting(families) == [], "\(path)")
        }
    }

    @Test("every problem and every rule has its section of the runbook")
    func runbook() throws {
        let (rules, runbook) = (
            try file("integrations/monitoring/holdfast.rules.yml"), try file("docs/reference/alerts.md")
        )
        let alerts = rules.split(separator: "- alert: ").dropFirst().map {
            (name: String($0.prefix { $0.isLetter }), rule: $0)
        }
        for (name, rule) in alerts {
            #expect(
                rule.contains("alerts.md#\(name.lowercased())\n") && runbook.contains("### \(name)\n"),
                "\(name)"
            )
        }
        for (name, _) in Problem.words.values { #expect(runbook.contains("### \(name)\n"), "\(name)") }
    }
}
