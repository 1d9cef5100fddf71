import DaemonAPI
import Testing

@testable import Commands

@Suite("holdfast why")
struct WhyTests {
    private func explanation(_ report: StatusReport, _ index: Int, isVerbose: Bool = true) -> String {
        let why = WhyHost(report: report, host: report.hosts[index], isVerbose: isVerbose)
        let explanation = WhyHost.Explanation(
            host: report.hosts[index],
            joinObstacle: nil,
            obstacles: [],
            events: [],
            vms: nil,
            managerError: "no manager"
        )
        return why.text(explanation, Ink(isColoured: false))
    }

    @Test("a member is reported as one, the master as master")
    func member() {
        let report = SampleReports.healthy()
        #expect(explanation(report, 1).contains("lab2 is in the liveset of view 4, as master."))
        #expect(explanation(report, 2).contains("lab3 is in the liveset of view 4."))
        #expect(explanation(report, 2).contains("Its VMs are not known: no manager"))
    }

    @Test("a host that lives in a majority says with whom, and for how long")
    func majority() {
        var report = SampleReports.healthy()
        let own = report.hosts.firstIndex(where: \.isOwn) ?? 0
        report.lease.ground = .majority
        (report.lease.partners, report.lease.majorityLeftMilliseconds) = (["lab2"], 85_400)
        #expect(
            explanation(report, own).contains(
                "storage is away; this host lives on with lab2 for another 85 s"
            )
        )
    }

    @Test("the long wait for a silent majority is explained, with the way to end it")
    func silentMajority() {
        var report = SampleReports.healthy()
        (report.hosts[2].standing, report.hosts[2].majorityWaitMilliseconds) = (.removed, 97_000)
        let text = explanation(report, 2)
        #expect(
            text.contains("restart in at most 97 s") && text.contains("holdfast host confirm-dead lab3")
        )
    }

    @Test("a removed host is reported with view, rule, certificate, figures and fence reason")
    func removed() {
        var report = SampleReports.healthy()
        report.hosts[2].standing = .removed
        report.hosts[2].removedFor = .silent
        report.hosts[2].removedIn = 4
        report.hosts[2].fenceReason = "fenced itself: it reached neither its storage nor enough hosts"
        var certificate = CertificateReport(index: 0, host: "", number: 0, clause: .leaseExpiry, by: "lab1")
        certificate.number = 2
        certificate.clause = .leaseExpiry
        certificate.evidenceFromNanoseconds = 80_000_000_000
        certificate.issuedAtNanoseconds = 91_500_000_000
        certificate.boundMilliseconds = 11_009
        report.hosts[2].certificate = certificate
        #expect(explanation(report, 2).contains("It may still run"))
        report.hosts[2].isInLiveset = false
        let text = explanation(report, 2)
        #expect(text.contains("lab3 was left out by view 4 because nobody heard it"))
        #expect(text.contains("[FAULT-1]"))
        let plain = explanation(report, 2, isVerbose: false)
        #expect(plain.hasPrefix("lab3 was left out of the pool because nobody heard it"))
        #expect(["[", "view", "Incarnation", "slot"].allSatisfy { !plain.contains($0) })
        #expect(text.contains("[DEAD-1]: no sign of life for 11.5 s, 11.0 s had to pass."))
        #expect(text.contains("Certified 8.5 s ago by lab1."))
        #expect(text.contains("Its fence reason: \"fenced itself"))
    }

    @Test("a removed host without a certificate is reported as not dead yet, with the bound")
    func uncertified() {
        var report = SampleReports.healthy()
        report.hosts[2].standing = .removed
        report.hosts[2].removedFor = .partitioned
        #expect(explanation(report, 2).contains("It may still run"))
        #expect(explanation(report, 2).contains("at the latest 11.0 s"))
    }

    @Test("the other hosts say why a host stays out, and how to let it in")
    func quarantined() {
        var report = SampleReports.healthy()
        (report.hosts[2].standing, report.hosts[2].phase) = (.absent, .quarantined)
        let advice = "run 'holdfast host clear-quarantine' on lab3"
        #expect(explanation(report, 2, isVerbose: false).contains(advice))
        #expect(Overview(report, PoolPicture()).advice.contains { $0.message.contains(advice) })
    }

    @Test("a host that never joined is reported as such")
    func never() {
        var report = SampleReports.healthy()
        report.hosts[2] = HostReport()
        report.hosts[2].name = "lab3"
        #expect(explanation(report, 2).contains("lab3 has never been a member of the pool."))
    }
}
