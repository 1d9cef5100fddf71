import ClusterStack
import FoundationEssentials
import LinuxPlatform
import LivesetEngine
import PoolModel
import Simulator
import SimulatorScenarios
import Testing

@Suite struct StackRuleTests {
    private func online() throws -> EngineStatus { try #require(try wholePool(hosts: 2).world.status(of: 1)) }

    @Test func aMonitorThatStopsPollingIsFoundAfterAMinute() throws {
        let status = try online()
        var polls = PollCount()
        func isStalled(at seconds: Int, isExpected: Bool = true) -> Bool {
            polls.isStalled(isExpected: isExpected, now: status.takenAt + .milliseconds(seconds * 1000))
        }
        #expect([0, 60, 61].map { isStalled(at: $0) } == [false, false, true])
        _ = polls.answered(from: status.view, own: status.own)
        #expect([62, 122, 123].map { isStalled(at: $0) } == [false, false, true])
        // A host that becomes the coordinator again begins a new minute.
        #expect(!isStalled(at: 124, isExpected: false) && !isStalled(at: 180))
    }

    private func step(
        _ request: StackRequest,
        _ status: EngineStatus,
        _ memory: StackMemory = StackMemory(),
        isOpen: Bool = true
    ) -> StackRule.Step {
        StackRule(status, memory: memory, isWatchdogOpen: isOpen, isFencing: false, now: status.takenAt).step(
            request
        )
    }

    @Test func aQueryWaitsInDoubt() throws {
        let status = try online()
        #expect(step(.query, status) == .liveset)
        let doubts: [(inout EngineStatus) -> Void] = [
            { $0.leaseUntil = $0.takenAt }, { $0.watchdog = nil }, { $0.view.state = .enabling },
            { $0.view.state = .disabled },
            { $0.phase = .unguarded }, { $0.peers[HostIndex(1)].hasGuests = false },
        ]
        for doubt in doubts {
            var changed = status
            doubt(&changed)
            #expect(step(.query, changed) == .wait && step(.propose, changed) == .wait)
        }
        var memory = StackMemory()
        memory.epoch = status.view.epoch.next
        #expect(step(.query, status, memory) == .wait)
    }

    @Test func code14NeedsAClosedWatchdog() throws {
        var status = try online()
        (status.phase, status.watchdog) = (.unguarded, nil)
        #expect(step(.query, status) == .wait && step(.stop, status) == .wait)
        #expect(
            step(.query, status, isOpen: false)
                == .reply(StackReply(.daemonAbsent, "fencing is disarmed on this host"))
        )
    }

    @Test(arguments: [(0.0, 3000), (2, 3000), (2.5, 3500)])
    func theHeartbeatLatencyIsXAPIsIntervalPlusTheDelay(silence: Double, latency: Int) throws {
        var status = try online()
        status.peers[HostIndex(0)].lastHeartbeat = status.takenAt - .seconds(silence)
        var xml = LivesetXML(status, uuids: ["a", "b"])
        xml.expectedInterval = .seconds(3)
        #expect(xml.text.contains("<heartbeat_latency>\(latency)<"))
    }

    @Test func aReplyThatIsCutShortIsNone() {
        let reply = StackReply(.success, "TRUE\n")
        #expect(StackReply(bytes: reply.bytes) == reply)
        for count in reply.bytes.indices {
            #expect(StackReply(bytes: Array(reply.bytes.prefix(count))) == nil)
        }
    }

    @Test func restartsOfXAPIAreCountedForADay() {
        var rule = ToolstackRule(attempts: 1, fences: false)
        let remedies = [(0.0, true, 2), (1, true, 2), (2, false, 2), (3, true, 1), (86_400, true, 2)].map {
            rule.checkFailed(
                isMaster: $1,
                hasSuccessor: $2 > 1,
                now: MonotonicInstant(nanoseconds: 0) + .seconds($0)
            )
        }
        #expect(remedies == [.restart, .handOver, .report, .report, .restart])
    }

    @Test func aDomainIsRecordedAfterTwoGoodChecksWithAWorkingCoordinator() {
        var record = LockDomainRecord()
        let checks: [(Set<String>, Bool)] = [
            (["1"], true), (["1", "2"], true), (["1", "2"], false), (["1", "2"], true), (["1", "2"], true),
        ]
        let unknown = checks.map { domains, canRecord in
            record.xapiAnswered(domains: domains, canRecord: canRecord)
            return record.unknown(among: domains)
        }
        #expect(unknown == [["1"], ["2"], ["2"], ["2"], []])
    }

    @Test func xapiIsWokenAtEachChangeAndWhileItTakesOver() {
        var rule = WakeRule()
        let steps: [(second: Double, live: Int, master: Int?, call: WakeRule.Call?)] = [
            (0, 4, nil, nil), (1, 4, 3, nil), (2, 4, 3, nil), (3, 3, nil, .supporter),
            (4, 3, 0, .newCoordinator),
            (5, 3, 0, nil), (6, 3, 0, .newCoordinator), (100, 3, 0, nil), (101, 2, 0, .coordinator),
            (102, 2, 0, nil),
        ]
        for step in steps {
            let now = MonotonicInstant(nanoseconds: 0) + .seconds(step.second)
            let call = rule.call(
                liveness: HostSet(first: step.live),
                master: step.master.map { HostIndex($0) },
                own: HostIndex(0),
                now: now
            )
            #expect(call == step.call, "\(step)")
        }
    }

    @Test(arguments: [(3, false, 12), (36, false, 72), (64, false, 4), (64, true, 256)])
    func listsAreFilledAsFarAsTheyFit(hosts: Int, hasAll: Bool, leastFilled: Int) throws {
        var status = try online()
        let (all, deaf) = (HostSet(first: hosts), HostIndex(hosts - 1))
        for host in all {
            status.view.entries[host].standing = .member
            (status.peers[host].hears, status.peers[host].isStorageLive) = (
                host == deaf ? HostSet() : all, true
            )
        }
        let uuids = (0..<hosts).map { PoolGeneration(UInt128($0)).uuid }
        var xml = LivesetXML(status, uuids: uuids)
        xml.hasAllLists = hasAll
        let lists = xml.text.split(separator: "\n").filter { $0.contains("_active_list_") }
        #expect(lists.count { !$0.contains("></") } >= leastFilled)
        #expect(
            lists[deaf.row * 4].contains(">\(uuids[deaf.row])<"),
            "a host that misses peers is always listed"
        )
        #expect(hasAll || xml.text.utf8.count <= 150_000)
    }

    private struct Sample: Encodable {
        let text: String
        let own: String
        let uuids: [String]
        let live: [String]
        let master: [String]
    }

    private func sample(hosts: Int, from template: EngineStatus, _ chance: inout SeededRandom) -> Sample {
        let uuids = (0..<hosts).map { _ in PoolGeneration(UInt128(chance.next()) << 64).uuid }.sorted()
        var (status, live, isWhole) = (template, [Int](), chance.oneIn(2))
        (status.own, status.view) = (HostIndex(chance.below(hosts)), View(epoch: Epoch(9), state: .active))
        status.isStorageLive = chance.oneIn(2)
        for host in HostSet(first: hosts) {
            let standing: HostStanding =
                host == status.own || isWhole ? .member : [.member, .removed, .absent][chance.below(3)]
            status.view.entries[host].standing = standing
            if standing != .absent { live.append(host.row) }
            status.peers[host].phase = HostPhase.allCases[chance.below(HostPhase.allCases.count)]
            status.peers[host].hears = HostSet(bits: isWhole ? .max : chance.next()).intersection(
                HostSet(first: hosts)
            )
            status.peers[host].lastHeartbeat =
                chance.oneIn(4) ? nil : status.takenAt - chance.span(.zero, .seconds(1e7))
        }
        let master = chance.oneIn(4) ? [] : [live[chance.below(live.count)]]
        status.view.master = master.first.map { HostIndex($0) }
        var xml = LivesetXML(status, uuids: uuids)
        xml.toolstack.error = String(
            decoding: (0..<chance.below(400)).map { _ in UInt8(chance.below(256)) },
            as: UTF8.self
        )
        return Sample(
            text: xml.text,
            own: uuids[status.own.row],
            uuids: uuids,
            live: live.map { uuids[$0] },
            master: master.map { uuids[$0] }
        )
    }

    @Test func theStrictReaderAcceptsRandomPools() throws {
        var chance = SeededRandom(seed: 17)
        let template = try online()
        let samples = (0..<320).map { sample(hosts: $0 % 64 + 1, from: template, &chance) }
        for one in samples { #expect(one.text.utf8.count <= (one.uuids.count <= 3 ? 6000 : 150_000)) }
        let file = FileManager.default.temporaryDirectory.appending(
            path: "holdfast-livesets-\(OwnProcess.number)"
        )
        try JSONEncoder().encode(samples).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let reader =
            URL(filePath: #filePath).deletingLastPathComponent().path
            + "/../../Integration/lab/xapi/liveset.py"
        let ending = try ChildProcess.start("/usr/bin/env", ["python3", reader, file.path], errors: 2).ending(
            deadline: .distantFuture
        )
        #expect(ending == .exited(status: 0))
    }
}
