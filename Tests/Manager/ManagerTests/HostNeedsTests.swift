import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("What VMs need of their hosts")
struct HostNeedsTests {
    private var pool = PoolFixture(hostCount: 3)
    private var needs = GuestNeeds()

    init() {
        var decider = RestartDecider()
        pool.register("db", host: 0, with: &decider)
        (needs.uuid, needs.secrets) = ("u", ["s"])
        pool.record.update("db") { [needs] in
            ($0.needs, $0.ownership.home) = (needs, Home(host: 0, token: "t"))
        }
    }

    @Test(
        "a secret differs from the home's only if both digests are under one key",
        arguments: [("k1 aa", false), ("k1 bb", true), ("k2 bb", false), ("", false)]
    )
    func secrets(digest: String, differs: Bool) throws {
        var reports = pool.reports
        for (row, text) in ["k1 aa", digest].enumerated() {
            reports[row]?.hypervisor = HypervisorReport()
            reports[row]?.hypervisor?.inspection.secrets = ["s": text]
        }
        let vm = try #require(pool.record.vm("db"))
        let fitness = HostFitness(reports, hosts: pool.liveset.hosts, record: pool.record)
        #expect((fitness.secretWarning(vm, on: 1) != nil) == differs)
    }
}
