import Config
import DaemonAPI
import DaemonRules
import Health
import LivesetEngine
import PoolModel
import Statefile
import StatefileLayout
import Testing

@testable import DaemonRuntime

private func settings() throws -> DaemonSettings {
    try .sample(["127.0.0.1", "127.0.0.2", "127.0.0.3"])
}

private func header() throws -> StatefileHeader {
    let bytes = try StatefileGeometry.recommendedBytes(hostCount: 3)
    return try StatefileHeader(
        generation: PoolGeneration(0x0011_2233_4455_6677_8899_AABB_CCDD_EEFF),
        hostNames: ["lab1", "lab2", "lab3"],
        largestD: .seconds(12),
        timing: .fast,
        createdAtUnixSeconds: 0,
        geometry: try StatefileGeometry(deviceBytes: bytes, hostCount: 3, smallestBlockBytes: 4096)
    )
}

private func facts(_ status: EngineStatus?) throws -> DaemonFacts {
    var facts = DaemonFacts(
        settings: try settings(),
        now: StatusFixture.now,
        startedAt: StatusFixture.now - .seconds(60)
    )
    facts.header = status == nil ? nil : try header()
    facts.engine = status
    facts.warnings = SafetyWarnings.ofConfiguration(facts.settings)
    return facts
}

@Suite struct ReportTests {
    @Test func aStatefileWithoutTheMajorityLeaseIsWarnedOf() throws {
        var own = try settings()
        own.pool = nil
        let warning = try #require(SafetyWarnings.otherMajorityLease(own, try header()))
        #expect(warning.journalText.contains("is 120 s, but the statefile was formatted for 0 s"))
        own.timing.majorityLease = .zero
        #expect(SafetyWarnings.otherMajorityLease(own, try header()) == nil)
    }

    @Test func timesOtherThanThePoolsAreWarnedOf() throws {
        let own = try settings().timing
        #expect(SafetyWarnings.otherTimes(own, pool: .fast) == nil)
        let warning = try #require(SafetyWarnings.otherTimes(own, pool: .conservative))
        #expect(warning.code.rawValue == "other-times")
        #expect(warning.journalText.contains("profile \"fast\""))
    }

    @Test func aSendBufferThatDeadPeersCanFillIsWarnedOf() throws {
        #expect(SafetyWarnings.smallSendRoom("a", bytes: 425_984, peers: 2) == nil)
        let warning = try #require(SafetyWarnings.smallSendRoom("a", bytes: 425_984, peers: 63))
        #expect(warning.code.rawValue == "small-send-buffer")
        #expect(warning.journalText.contains("net.core.wmem_max = 13418496"))
    }

    @Test func heartbeatsThatWereNotSentAreReportedForEachNetwork() throws {
        var facts = try facts(nil)
        facts.networks = facts.settings.heartbeat.networks.map { _ in NetworkFacts() }
        #expect(StatusReport(facts).networks[0].notSent == nil)
        facts.networks[0].notSent.noRoute = 3
        #expect(StatusReport(facts).networks[0].notSent?.noRoute == 3)
    }

    @Test func aStorageThreadThatHangsIsReportedWithItsCallAndTime() throws {
        var facts = try facts(nil)
        facts.activity = (.writingSlot, facts.now - .milliseconds(400))
        #expect(!StatusReport(facts).statefile.isHanging)
        #expect(StatusReport(facts).statefile.activityAgeMilliseconds == 400)
        facts.activity = (.writingSlot, facts.now - .seconds(12))
        let report = StatusReport(facts).statefile
        #expect(report.isHanging)
        #expect(report.error?.contains("hangs in the write of this host's state, so far for 12 s") == true)
        facts.activity = (.idle, facts.now - .seconds(12))
        #expect(StatusReport(facts).statefile.activity == nil)
    }

    @Test func thePathsToTheStatefileAreReported() throws {
        var facts = try facts(nil)
        let path = PathFigures(name: "10.0.0.1:3260")
        path.record(.failed, at: facts.now - .seconds(3))
        path.record(latency: .milliseconds(2))
        facts.paths = [path]
        facts.device = DeviceFacts(kind: .iscsi)
        let report = StatusReport(facts).statefile
        #expect(report.transport == "iscsi")
        #expect(report.paths.map(\.state) == [.failed])
        #expect(report.paths[0].stateAgeMilliseconds == 3000)
        #expect(report.paths[0].lastLatencyMicroseconds == 2000)
        #expect(report.paths[0].failureCount == 1)
    }

    @Test func withoutItsStatefileTheHostSaysSoInPlainWords() throws {
        var facts = try facts(nil)
        facts.statefileError = "open /srv/statefile: No such file or directory (ENOENT)"
        let report = StatusReport(facts)
        #expect(report.joinObstacle?.obstacle == .noStatefile)
        #expect(
            report.joinObstacle?.message
                == "The host has not read the statefile yet."
        )
        #expect(report.statefile.error?.contains("ENOENT") == true)
        #expect(report.host == "lab1")
        #expect(!report.fencing.isArmed)
        #expect(report.timing.certainlyDeadMilliseconds == Timing(.fast).certainlyDead.inMilliseconds)
    }

    @Test func aMembersReportNamesHostsAndFigures() throws {
        var status = StatusFixture.member()
        status.peers[HostIndex(1)].lastHeartbeat = StatusFixture.now - .milliseconds(300)
        status.peers[HostIndex(1)].hears = HostSet(HostIndex(0))
        let report = StatusReport(try facts(status))
        #expect(report.generation == "00112233-4455-6677-8899-aabbccddeeff")
        #expect(report.members == ["lab1", "lab2"])
        #expect(report.liveset == ["lab1", "lab2", "lab3"])
        #expect(report.master == "lab2")
        #expect(report.lease.leftMilliseconds == 3000)
        #expect(report.lease.ground == .storage)
        #expect(report.hosts.map(\.name) == ["lab1", "lab2", "lab3"])
        #expect(report.hosts[1].heartbeatAgeMilliseconds == 300)
        #expect(report.hosts[1].hears == ["lab1"])
        #expect(report.hosts[2].standing == .removed)
        #expect(report.hosts[2].removedFor == .silent)
        #expect(report.warnings.map(\.code) == [.noGuestCgroup, .oneNetwork])
    }

    @Test func theManagersReportIsInRows() throws {
        let report = try #require(LivesetReport(try facts(StatusFixture.member()), isFencing: true))
        #expect(report.hosts == ["lab1", "lab2", "lab3"])
        #expect(report.members == [0, 1])
        #expect(report.memberNumbers == [0: 3, 1: 4])
        #expect(report.master == 1)
        #expect(report.masterIncarnation == 4)
        #expect(report.leaseUntilNanoseconds == 103_000_000_000)
        #expect(report.isFencing)
        #expect(LivesetReport(try facts(nil), isFencing: false) == nil)
    }

    @Test func theServiceLineSaysPhaseViewAndWhyItDoesNotStop() {
        let hosts = ["lab1", "lab2", "lab3"]
        #expect(
            ServiceText.status(StatusFixture.member(), hosts: hosts, stop: .refuse)
                == "member, view 5 active: lab1 lab2, master lab2, disarmed; does not stop while guests run"
                + " here"
        )
        #expect(ServiceText.status(nil, hosts: hosts, stop: nil) == "starting")
    }

    @Test("the lease in the service line is the least of the last seconds")
    func theLeaseInTheServiceLine() {
        var lease = LeastLease()
        var status = StatusFixture.member()
        func left(_ seconds: Double, at second: Double) -> TimeSpan? {
            let now = StatusFixture.now + .seconds(second)
            status.leaseUntil = now + .seconds(seconds)
            return lease.record(status, now: now)
        }
        #expect(left(7.29, at: 0) == .seconds(7.2))
        #expect(left(7.9, at: 1) == .seconds(7.2))
        #expect(left(0.55, at: 2) == .seconds(0.5))
        #expect(left(7.9, at: 9) == .seconds(0.5))
        #expect(left(7.9, at: 11) == .seconds(0.5))
        #expect(left(7.9, at: 22) == .seconds(7.9))
        status.phase = .left
        #expect(lease.record(status, now: StatusFixture.now) == nil)
        #expect(
            ServiceText.status(
                StatusFixture.member(),
                hosts: ["lab1", "lab2", "lab3"],
                stop: nil,
                leastLease: .seconds(6.4)
            ) == "member, view 5 active: lab1 lab2, master lab2, lease 6.4 s, disarmed"
        )
    }

    @Test("a restart that waits names the statefile, or the host whose turn it is")
    func whyARestartWaits() {
        var status = StatusFixture.member()
        let names = ["lab1", "lab2", "lab3"]
        status.view.restarting = HostIndex((status.own.row + 1) % 3)
        status.isStorageLive = true
        #expect(GracefulRestart.delay(status, hosts: names).contains(names[(status.own.row + 1) % 3]))
        status.isStorageLive = false
        #expect(GracefulRestart.delay(status, hosts: names).hasPrefix("the statefile does not answer"))
    }

    @Test("a host is empty without guests, or while its manager's word on the other guests is fresh")
    func emptiness() {
        let now = MonotonicInstant(nanoseconds: 0)
        var history = GuestTracker(mayHaveInherited: true)
        #expect(!history.isEmpty(at: now))
        history.managerReported(running: false)
        #expect(history.isEmpty(at: now))
        history.isCgroupPopulated = true
        #expect(!history.isEmpty(at: now))
        history.managerReported(running: true, hasOnlyOthers: true, now: now)
        #expect(history.isEmpty(at: now + .seconds(5)) && !history.isEmpty(at: now + .seconds(7)))
        history.permitted(until: now + .seconds(8))
        #expect(!history.isEmpty(at: now))
    }

    @Test func causesAreWrittenInKebabCase() {
        #expect(RejectionReport.kebab("wrongCode") == "wrong-code")
        #expect(RejectionReport.kebab("replayed") == "replayed")
    }
}
