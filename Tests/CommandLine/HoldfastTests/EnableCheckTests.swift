import DaemonAPI
import Health
import ManagerAPI
import Statefile
import Testing

@testable import Commands

@Suite("What has to be well on every host before a pool is armed")
struct EnableCheckTests {
    /// Three hosts of a disabled pool, each ready.
    private func pool(_ change: (inout [HostSummary]) -> Void = { _ in }) -> HostListReport {
        var status = SampleReports.healthy()
        (status.phase, status.poolState, status.fencing.isArmed) = (.disabled, .disabled, false)
        status.joinObstacle = JoinObstacleReport(
            obstacle: .poolDisabled,
            hosts: [],
            message: "The pool is disabled."
        )
        status.version = "1.0"
        var report = HostListReport()
        report.hosts = SampleReports.names.map { name in
            var host = HostSummary()
            (host.name, host.state, host.reportAgeMilliseconds) = (name, .disabled, 2000)
            host.facts = HostFacts(status, watchdogObstacles: [])
            return host
        }
        change(&report.hosts)
        return report
    }

    @Test("a disabled pool whose hosts are well is ready")
    func ready() {
        let check = EnableCheck(pool())
        #expect(check.isReady)
        #expect(check.hosts.flatMap(\.remarks).isEmpty)
    }

    @Test("a host whose manager is silent is named once, and not again by those who do not hear it")
    func silent() {
        let check = EnableCheck(
            pool { hosts in
                hosts[2].facts = nil
                hosts[2].reportAgeMilliseconds = 45_000
                hosts[0].facts?.unheard = ["lab3"]
            }
        )
        #expect(check.hosts.map { $0.obstacles.isEmpty } == [true, true, false])
        #expect(check.hosts[2].obstacles[0].text().hasPrefix("its manager has written nothing for 45.0 s"))
    }

    @Test(
        "hosts that do not hear each other, another statefile and a held watchdog are reported, all at once"
    )
    func obstacles() throws {
        let wanted = try StatefileAddress("/srv/statefile")
        let report = pool { hosts in
            hosts[0].facts?.unheard = ["lab2"]
            hosts[1].facts?.statefile = "/srv/other"
            hosts[2].facts?.obstacles = [Condition(.cannotArm, ["error": "sbd holds /dev/watchdog"])]
        }
        let check = EnableCheck(report, statefile: wanted)
        #expect(!check.isReady)
        #expect(check.hosts[0].obstacles.map { $0.text() } == ["lab1 does not hear lab2"])
        #expect(
            check.hosts[1].obstacles[0].text().contains("names the statefile /srv/other, not /srv/statefile")
        )
        #expect(check.hosts[2].obstacles.count == 1)
        #expect(
            EnableCheck(report).hosts[1].obstacles.isEmpty,
            "without --statefile each host has its own word"
        )
    }

    @Test(
        "a watchdog that is refused while the pool is armed ends the waiting; one that failed before does not"
    )
    func refusals() {
        func failed(_ error: String) -> HostListReport {
            pool { $0[1].facts?.watchdogError = error }
        }
        #expect(EnableCheck.refusals(in: pool(), since: pool()).isEmpty)
        #expect(EnableCheck.refusals(in: failed("held"), since: failed("held")).isEmpty)
        #expect(EnableCheck.refusals(in: failed("held"), since: pool()) == ["lab2 could not be armed: held"])
        #expect(EnableCheck.refusals(in: failed("held"), since: failed("no device")).count == 1)
        let reasons = EnableCheck(failed("held")).reasonsByHost(of: ["lab2", "lab3"])
        #expect(reasons == ["lab2": "the watchdog is not armed: held"])
    }

    @Test("another clock and an older version are remarks, and stop nothing")
    func remarks() {
        let check = EnableCheck(
            pool { hosts in
                hosts[1].clockAheadSeconds = -40
                hosts[2].facts?.version = "0.9"
            }
        )
        #expect(check.isReady)
        #expect(check.hosts[1].remarks.map { $0.text() } == ["its clock is 40 s behind this host's"])
        #expect(check.hosts[2].remarks.map { $0.text() } == ["the hosts run the versions 0.9, 1.0"])
    }

    @Test("the table names master, maintenance and troubles; a member that is well has no note")
    func table() {
        let report = pool { hosts in
            for index in hosts.indices { hosts[index].state = .member }
            (hosts[0].isMaster, hosts[1].isInMaintenance) = (true, true)
            (hosts[2].state, hosts[2].facts, hosts[2].reportAgeMilliseconds) = (.lost, nil, nil)
        }
        let lines = HostListText.of(report, Ink(isColoured: false)).split(separator: "\n")
        #expect(lines[1] == "lab1  master  0    0 MiB   0 MiB  1.0")
        #expect(lines[2].hasSuffix("1.0      is in maintenance"))
        #expect(lines[3].hasPrefix("lab3  lost ") && lines[3].contains("its manager has never reported"))
    }
}
