import Foundation
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The master takes what homes report about their VMs")
struct HomeTests {
    private var pool = PoolFixture()
    private var decider = RestartDecider()
    private var number: UInt64 = 0
    private let registration: Registration

    /// The VM db is off, and lab2 has protected it.
    init() {
        pool.searchesAtOnce = false
        var request = Registration.sample(name: "db", memoryMiB: 100, definition: "first")
        (request.needs, request.isStarted) = (GuestNeeds(), false)
        request.needs?.uuid = "u1"
        registration = request
        for host in 0..<3 {
            pool.reports[host]?.hypervisor = HypervisorReport()
            pool.reports[host]?.hypervisor?.homes = HomeReport()
        }
        report(.protect(request), from: 1)
        pool.decide(&decider)
    }

    private mutating func report(_ kind: HomeChange.Kind, from host: Int) {
        number += 1
        pool.reports[host]?.hypervisor?.homes?.changes.append(
            HomeChange(number: number, uuid: "u1", kind: kind, by: "me")
        )
    }

    private func definition(_ text: String) -> NewDefinition {
        NewDefinition(text: text, basedOn: ContentHash.of("first"), needs: registration.needs)
    }

    private mutating func edit(_ text: String, on host: Int) {
        let edits = [definition(text)]
        pool.reports[host]?.hypervisor?.edits = edits
    }

    private var formerBoot: HomeChange.Sources {
        .init(boot: "former", seen: pool.record.version, beats: [:])
    }

    private var text: String? { pool.record.vm("db").flatMap(pool.record.definition) }

    @Test("a change that stays in a dead host's report is taken once")
    mutating func once() {
        #expect(
            pool.record.vm("db")?.ownership.home?.host == 1 && pool.record.vm("db")?.desired.isOn == false
        )
        pool.ask(RemoveRequest(name: "db"), with: &decider)
        pool.decide(&decider)
        #expect(pool.record.vms.isEmpty && pool.record.released?.map(\.host) == [1])
    }

    @Test("changes of several hosts count in the order in which they were made")
    mutating func order() throws {
        report(.autostart, from: 1)
        let home = try #require(pool.record.vm("db")?.ownership.home)
        report(.arrival(from: home, definition("moved"), sources: formerBoot), from: 2)
        report(.release, from: 2)
        pool.decide(&decider)
        #expect(pool.record.released == [ReleasedVM(uuid: "u1", host: 2, autostarts: true)])
    }

    @Test("a VM that ran unguarded on a removed host may run anywhere")
    mutating func removedHost() {
        var guest = RunningGuest(name: "db", orderID: nil, state: .running, memoryMiB: 100, detail: "")
        guest.uuid = "u1"
        pool.reports[1]?.running = [guest]
        pool.reports[1]?.hypervisor?.homes?.mode = .off
        pool.liveset.hosts[1] = ""
        pool.liveset.members[1] = nil
        pool.liveset.liveset.remove(1)
        pool.liveset.storageLive.remove(1)
        pool.decide(&decider)
        #expect(pool.record.vm("db")?.hasLeft == true)
    }

    @Test("a forced start does not overrule another domain on a host that is no member")
    mutating func forcedStart() throws {
        var claim = Claim(
            uuid: "u2",
            name: "rescue",
            entry: .rival,
            stage: .running,
            boot: "boot-2",
            since: 0
        )
        claim.sharesWith = ["u1"]
        pool.reports[2]?.hypervisor?.homes?.set([claim])
        pool.reports[2]?.hypervisor?.homes?.mode = .outside
        pool.liveset.liveset.remove(2)
        var vm = try #require(pool.record.vm("db"))
        vm.preconditions.overrides = StartOverrides(trustsRecord: true)
        let ownership = Evidence(liveset: pool.liveset, reports: pool.reports).ownership(
            of: vm,
            in: pool.record
        )
        #expect(ownership.uses == [Ownership.Use(.claim(.rival), on: 2)])
    }

    @Test("only the home edits or releases a VM")
    mutating func onlyTheHome() {
        edit("stale", on: 2)
        report(.release, from: 2)
        pool.decide(&decider)
        #expect(text == "first")
        edit("edited", on: 1)
        pool.decide(&decider)
        #expect(text == "edited")
    }

    @Test("an arrival that is reported late does not bring an old definition back")
    mutating func lateArrival() throws {
        let home = try #require(pool.record.vm("db")?.ownership.home)
        edit("edited", on: 1)
        pool.decide(&decider)
        report(.arrival(from: home, definition("first"), sources: formerBoot), from: 2)
        pool.decide(&decider)
        #expect(text == "edited" && pool.record.vm("db")?.ownership.home == home)
    }

    @Test("a VM that has left gets no order until the operator confirms it", arguments: [false, true])
    mutating func departure(isForced: Bool) {
        report(.departure(wasArriving: false), from: 1)
        pool.decide(&decider)
        pool.ask(
            .start(name: "db", host: 2, overrides: StartOverrides(trustsRecord: isForced)),
            with: &decider
        )
        let version = pool.record.version
        for host in 0..<3 { pool.reports[host]?.hypervisor?.checked = version }
        pool.decide(&decider)
        #expect(pool.place("db") == (isForced ? 2 : nil))
    }

    @Test("an arrival ends a departure, whichever is reported first", arguments: [false, true])
    mutating func found(isSourceLate: Bool) throws {
        let sources = HomeChange.Sources(
            boot: try #require(pool.reports[2]).boot,
            seen: pool.record.version,
            beats: [1: 100]
        )
        if !isSourceLate { report(.departure(wasArriving: false), from: 1) }
        report(
            .arrival(
                from: try #require(pool.record.vm("db")?.ownership.home),
                definition("moved"),
                sources: sources
            ),
            from: 2
        )
        pool.decide(&decider)
        if isSourceLate { report(.departure(wasArriving: false), from: 1) }
        pool.decide(&decider)
        #expect(
            pool.record.vm("db")?.preconditions.holds == [] && pool.record.vm("db")?.ownership.home?.host == 2
                && text == "moved"
        )
    }

    @Test("no order is given while the home admits a start by hand")
    mutating func handStart() {
        pool.reports[1]?.hypervisor?.homes?.claims = [
            Claim(uuid: "u1", name: "db", entry: .start, stage: .admitted, boot: "b", since: 0)
        ]
        pool.ask(.start(name: "db", host: 2), with: &decider)
        for isStarting in [true, false] {
            let version = pool.record.version
            for host in 0..<3 { pool.reports[host]?.hypervisor?.checked = version }
            pool.decide(&decider)
            #expect(pool.place("db") == (isStarting ? nil : 2))
            pool.reports[1]?.hypervisor?.homes?.claims = nil
        }
    }
}
