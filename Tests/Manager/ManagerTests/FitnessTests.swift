import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Plans by more than memory")
struct FitnessTests {
    private let gib = 1 << 30

    private func needs(_ change: (inout GuestNeeds) -> Void) -> GuestNeeds {
        var needs = GuestNeeds(uuid: "db")
        change(&needs)
        return needs
    }

    /// Three hosts that describe themselves; `db` runs on lab1 and needs what `needs` says.
    private func pool(_ needs: GuestNeeds, _ gaps: [HostGaps]) -> (PoolFixture, RestartDecider) {
        var (fixture, decider) = (PoolFixture(), RestartDecider())
        for host in 0..<3 {
            var facts = HostFacts(daemonError: "not asked in this test")
            facts.gaps = gaps[host]
            fixture.reports[host]?.facts = facts
        }
        var request = Registration.sample(name: "db", memoryMiB: 100, definition: "x")
        (request.spec.priority, request.needs, request.host) = (.restart, needs, 0)
        fixture.ask(request, with: &decider)
        fixture.obey()
        fixture.decide(&decider)
        return (fixture, decider)
    }

    private func without(storage: String) -> HostGaps {
        var gaps = HostGaps()
        gaps.storages = [storage]
        return gaps
    }

    @Test func aVolumeIsProbedWhereThisHostHasIt() {
        let names = ["good", "failing", "stopped", "unknown"].map { "volume p/" + $0 }
        let (fixture, _) = pool(
            needs { $0.storages = names + ["/file"] },
            [HostGaps(), HostGaps(), HostGaps()]
        )
        let places = [
            names[0]: VolumePlace(target: "/a", isListed: true),
            names[1]: VolumePlace(target: "tcp:b:1", isListed: true),
            names[2]: VolumePlace(target: "/c", isListed: false),
        ]
        let missing = PoolNeeds(fixture.record).missing(places: places) { targets in
            #expect(targets == ["/a", "tcp:b:1", "/c", "/file"])
            var found = MissingStorages()
            (found.all, found.failing) = (["tcp:b:1", "/file"], ["tcp:b:1"])
            return found
        }
        #expect(missing.all == Set(names[1...] + ["/file"]))
        #expect(missing.failing == [names[1]])
    }

    @Test("a VM is restarted where its disk is, not where most memory is free")
    func storage() {
        var (fixture, decider) = pool(
            needs { $0.storages = ["/srv/db.img"] },
            [HostGaps(), without(storage: "/srv/db.img"), HostGaps()]
        )
        #expect(fixture.place("db") == 0)
        fixture.reports[1]?.totalMiB = 9000
        fixture.remove(0)
        fixture.certify(0)
        fixture.decide(&decider)
        #expect(fixture.place("db") == 2)
    }

    @Test("a disk that was on the lost host alone keeps its VM down, with the reason of each host")
    func localDisk() {
        let missing = without(storage: "/srv/db.img")
        var (fixture, decider) = pool(
            needs { $0.storages = ["/srv/db.img"] },
            [HostGaps(), missing, missing]
        )
        fixture.remove(0)
        fixture.certify(0)
        fixture.decide(&decider)
        // The checks may be wrong, so each host tries once.
        for _ in 0..<2 {
            fixture.end("db", outcome: .failed)
            fixture.decide(&decider)
        }
        #expect(fixture.place("db") == nil)
        let note = fixture.message("db")
        #expect(note.contains("lab2: does not reach /srv/db.img"), Comment(rawValue: note))
    }

    @Test("what no host has speaks against none: then their managers cannot see it")
    func nowhere() {
        let missing = without(storage: "/srv/db.img")
        let (fixture, _) = pool(needs { $0.storages = ["/srv/db.img"] }, [missing, missing, missing])
        #expect(fixture.place("db") == 0)
    }

    @Test("networks and the processor model count as well")
    func others() {
        var gaps = HostGaps()
        (gaps.networks, gaps.cpuModels) = (["br0"], ["Skylake"])
        let (fixture, _) = pool(needs { _ in }, [HostGaps(), gaps, HostGaps()])
        let fitness = HostFitness(fixture.reports, hosts: fixture.liveset.hosts, record: fixture.record)
        #expect(fitness.gap(needs { $0.networks = ["br0"] }, on: 1) == .missingNetwork(network: "br0"))
        #expect(
            fitness.gap(needs { $0.cpuModel = "Skylake" }, on: 1)
                == .cpuModel(model: "Skylake")
        )
    }

    @Test("a VM that one host alone could run is named, and does not spoil the plan of the others")
    func boundByStorage() throws {
        var file = SavedPool(hosts: [], vms: [])
        file.hosts = ["a", "b", "c"].map {
            SavedPool.Host(
                id: $0,
                memoryTotalBytes: 8 * gib,
                memoryOverheadBytes: 0,
                enabled: true,
                live: true
            )
        }
        file.hosts[1].storages = ["shared"]
        file.hosts[2].storages = ["shared"]
        file.vms = [("web", "shared"), ("local", "disk-of-a")].map { name, storage in
            SavedPool.VM(
                id: name,
                memoryBytes: gib,
                overheadBytes: 0,
                residentOn: "a",
                haRestartPriority: .restart,
                haAlwaysRun: true,
                agile: true,
                order: 0,
                startDelay: 0,
                powerState: .running,
                storages: [storage],
                networks: []
            )
        }
        let answer = try PoolQuestion(file).answer(failures: 1)
        #expect(answer.planExists && answer.maxFailures == 2)
        #expect(answer.notAgile == ["local"])
        #expect(answer.reasons["local"]?.hasPrefix("b does not reach disk-of-a; c does not reach") == true)
        // The same with a network that only two hosts have: one failure, not two.
        file.vms[0].networks = ["br0"]
        file.hosts[2].networks = []
        #expect(try PoolQuestion(file).answer(failures: 1).maxFailures == 1)
    }
}
