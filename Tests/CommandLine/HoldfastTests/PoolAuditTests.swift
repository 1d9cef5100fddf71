import DaemonAPI
import Health
import ManagerAPI
import Testing

@testable import Commands

@Suite("What the audit of a pool finds")
struct PoolAuditTests {
    @Test("hosts that differ are grouped by value, and a fact that is unknown is no difference")
    func comparison() {
        let setup = EmulatorSetup(user: 107, group: 107, changesOwners: true, securityDriver: nil)
        let hosts = HostComparison(rows: [
            .init(host: "a", utcOffsets: [3600, 7200], emulator: setup),
            .init(host: "b", utcOffsets: [19_800, 19_800], emulator: setup),
            .init(host: "c", utcOffsets: [3600, 7200]),
        ])
        #expect(
            hosts.conditions.map { $0.text() } == [
                "the hosts' time zones differ: UTC+1/UTC+2 on a, c; UTC+5:30 on b"
            ]
        )
    }

    /// A host with two networks on ports of their own, and two portals.
    private var sound: HostAudit {
        var audit = HostAudit()
        audit.networks = [("a", "eth0"), ("b", "eth1")].map { name, port in
            var network = HostAudit.Network()
            (network.name, network.ports, network.mtu, network.neededMTU) = (name, [port], 1500, 1480)
            return network
        }
        (audit.storage.transport, audit.storage.pathCount, audit.storage.ports) = ("iscsi", 2, ["eth0"])
        (audit.storage.longestMilliseconds, audit.storage.deadlineMilliseconds) = (250, 1000)
        audit.libvirt = HostAudit.Libvirt()
        measure(&audit, round: 1500, heartbeatDelays: [1000, 0])
        return audit
    }

    /// Gives a host these worst times, in milliseconds; nil if it has measured none.
    private func measure(_ audit: inout HostAudit, round: Int64?, heartbeatDelays: [Int64?]) {
        func histogram(_ longest: Int64?) -> HistogramReport {
            var histogram = HistogramReport()
            if let longest { histogram.add(microseconds: longest * 1000) }
            return histogram
        }
        var (figures, timing) = (FiguresReport(), TimingReport())
        (figures.rounds, figures.heartbeatDelays) = (histogram(round), heartbeatDelays.map(histogram))
        (timing.storageTimeoutMilliseconds, timing.networkTimeoutMilliseconds) = (3000, 4000)
        timing.heartbeatIntervalMilliseconds = 1000
        audit.recordDelays(figures, timing: timing)
    }

    /// Audits three sound hosts after a change.
    private func audit(
        ignoring codes: [Condition.Code] = [],
        hosts changeHosts: (inout [HostSummary]) -> Void = { _ in },
        results change: (inout [HostAudit]) -> Void = { _ in }
    ) -> AuditReport {
        var results = [sound, sound, sound]
        change(&results)
        var list = HostListReport()
        let names = ["lab1", "lab2", "lab3"]
        list.hosts = names.map { name in
            var host = HostSummary()
            (host.name, host.state) = (name, .member)
            host.facts = HostFacts(SampleReports.healthy(), watchdogObstacles: [])
            return host
        }
        changeHosts(&list.hosts)
        let audit = PoolAudit(
            list,
            results: Dictionary(uniqueKeysWithValues: zip(names, results)),
            vms: ["web"]
        )
        var report = AuditReport()
        report.setFindings(audit.conditions, ignoring: codes)
        return report
    }

    private func found(_ report: AuditReport) -> [String] {
        report.findings.map { ([$0.code.rawValue] + $0.hosts).joined(separator: " ") }
    }

    @Test("a sound pool has no finding, and a free row of the host table is no host")
    func soundPool() {
        let report = audit(hosts: { $0.append(HostSummary()) })
        #expect(report.findings.isEmpty && !report.isOff)
    }

    @Test("a member without a result is a finding")
    func noAnswer() {
        let report = audit(results: { $0.removeLast() })
        #expect(found(report) == ["no-answer lab3"])
        #expect(report.isOff)
    }

    @Test("the pool's size, its versions and its clocks are judged")
    func pool() {
        #expect(!audit(hosts: { $0.removeLast() }).isOff)
        #expect(found(audit(hosts: { $0[1].clockAheadSeconds = -90 })) == ["clock-apart lab2"])
        let mixed = audit(hosts: { hosts in for row in 0..<3 { hosts[row].facts?.version = "1.\(row)" } })
        #expect(found(mixed) == ["mixed-versions"])
    }

    @Test("a host with one cable is not also warned of its one network")
    func oneWarning() {
        var report = AuditReport()
        let networks = ["lab1", "lab2"].map { Condition(.oneNetwork, .host($0)) }
        report.setFindings(networks + [Condition(.oneCable, .host("lab1"), ["port": "eth0"])], ignoring: [])
        #expect(report.findings.count == 2)
        #expect(report.findings.first { $0.code == .oneNetwork }?.hosts == ["lab2"])
    }

    @Test("networks and storage on one port are single points of failure, and a bond is not one cable")
    func cables() {
        let vlans = audit(results: { $0[0].networks[1].ports = ["eth0"] })
        #expect(found(vlans) == ["shared-port lab1", "one-cable lab1"])
        let bond = audit(results: { results in
            results[0].networks.removeLast()
            (results[0].networks[0].ports, results[0].storage.ports) = (["eth0", "eth1"], ["eth0", "eth1"])
        })
        #expect(found(bond).isEmpty)
    }

    @Test("a peer that is lost on one network is a warning; the status has one that is lost on all")
    func hearing() {
        let report = audit(results: { results in
            (results[0].networks[0].unheard, results[0].networks[1].unheard) = (["lab2", "lab3"], ["lab3"])
        })
        #expect(report.findings.map(\.severity) == [.warning])
        #expect(report.findings.map(\.text) == ["it does not hear lab2 on network a"])
    }

    @Test("a small MTU is blamed on the interface that has it, or else on the way between two hosts")
    func mtu() {
        let own = audit(results: { results in
            (results[0].networks[0].mtu, results[0].networks[0].narrow) = (1400, ["lab2", "lab3"])
            (results[1].networks[0].narrow, results[2].networks[0].narrow) = (["lab1"], ["lab1"])
        })
        #expect(found(own) == ["small-mtu lab1"])
        let between = audit(results: { $0[1].networks[0].narrow = ["lab1"] })
        #expect(
            between.findings.map(\.line) == ["lab2: packets of 1480 bytes do not reach lab1 on network a"]
        )
    }

    @Test("storage needs two paths, and a fourfold margin to its deadline")
    func storage() {
        let report = audit(results: { results in
            results[0].storage.longestMilliseconds = 251
            (results[1].storage.transport, results[1].storage.pathCount) = ("block", 1)
            results[2].storage.failedPaths = ["10.0.0.1"]
        })
        #expect(found(report) == ["path-failed lab3", "one-path lab2", "slow-storage lab1"])
    }

    @Test("the worst round and the longest silence may take half of their timeouts")
    func delays() {
        let report = audit(results: { results in
            measure(&results[0], round: 1501, heartbeatDelays: [0, 0])
            measure(&results[1], round: 1, heartbeatDelays: [0, 1001])
        })
        #expect(found(report) == ["slow-round lab1", "long-silence lab2"])
        #expect(report.findings.last?.text.hasSuffix("took 2001 ms; the profile allows 4000 ms") == true)
    }

    @Test("a delay that was not measured is a warning")
    func unknownDelays() {
        let round = audit(results: { measure(&$0[0], round: nil, heartbeatDelays: [0, 0]) })
        let silence = audit(results: { measure(&$0[0], round: 1, heartbeatDelays: [nil, nil]) })
        for report in [round, silence] {
            #expect(found(report) == ["delay-not-measured lab1"] && report.isOff)
        }
    }

    @Test("autostart is critical where it can start a second copy")
    func autostart() {
        let report = audit(results: { results in
            results[0].libvirt?.autostarted = ["alone", "both", "web"]
            results[1].libvirt?.autostarted = ["both"]
        })
        #expect(found(report) == ["autostart-twice lab1 lab2", "autostart-twice lab1", "autostart lab1"])
    }

    @Test("a host that uses softdog is not also told that it may")
    func warnings() {
        let report = audit(results: { results in
            results[0].warnings = [Condition(.softdog), Condition(.softdogAllowed)]
        })
        #expect(found(report) == ["softdog lab1"])
    }

    @Test("where processors differ, the newest model that all hosts have is named")
    func processors() {
        let report = audit(results: { results in
            for host in 0..<3 {
                results[host].cpuModels = ["486", "Haswell", "Nehalem"] + (host == 0 ? [] : ["Broadwell"])
            }
        })
        #expect(
            report.findings.map(\.text) == [
                "the hosts' processors differ; every host has the CPU model Haswell"
            ]
        )
    }

    @Test("hosts share a finding, and an ignored one is counted but changes no exit status")
    func text() {
        func change(_ results: inout [HostAudit]) {
            for host in 0..<3 { results[host].storage.pathCount = 1 }
        }
        var report = audit(results: change)
        let lines = report.text(Ink(isColoured: false)).split(separator: "\n")
        #expect(
            lines.prefix(2) == [
                "warning one-portal", "  lab1, lab2, lab3: the statefile has one iSCSI portal",
            ]
        )
        #expect(lines[2].hasPrefix("  consequence: ") && lines[3].hasPrefix("  remedy: "))
        report = audit(ignoring: [.onePortal], results: change)
        #expect(!report.isOff && report.ignoredCount == 1)
    }
}
