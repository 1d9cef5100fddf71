import PoolModel
import Testing

@testable import LivesetEngine

private func at(_ seconds: Double) -> MonotonicInstant {
    MonotonicInstant(nanoseconds: 0) + .seconds(seconds)
}
private func hosts(_ rows: Int...) -> HostSet { rows.reduce(HostSet()) { $0.union(HostSet(HostIndex($1))) } }

@Suite("LEASE-Q and DEAD-1 (d)")
struct MajorityRuleTests {
    /// The lease of host 0 at second 20, whose last good round was at second 10; G is 4 s.
    private func lease(promises: [Double?], limit: Double = 120) -> LeaseRule {
        var rule = LeaseRule(until: at(21), baseEnd: at(14))
        let peers = ([nil] + promises).enumerated().map { row, promise in
            var record = PeerRecord(host: HostIndex(row))
            // Grants and all-lost echoes count alike.
            if let promise, row % 2 == 0 { record.newestGrant = at(promise) }
            if let promise, row % 2 == 1 { record.newestAllLost = at(promise) }
            return record
        }
        let others = HostSet(first: peers.count).without(HostIndex(0))
        rule.applyMajority(
            peers: peers,
            others: others,
            limit: .seconds(limit),
            grace: .seconds(4),
            now: at(20)
        )
        return rule
    }

    @Test("the lease runs G from the oldest promise that the majority needs")
    func majority() {
        #expect(lease(promises: [19, nil]).until == at(23))
        #expect(lease(promises: [19.5, 19, nil]).until == at(23))
        #expect(lease(promises: [19.5, 19, 12, nil]).until == at(23))
        #expect(lease(promises: [19, nil]).ground == .majority)
    }

    @Test("half of a view, a pool of two and Tm = 0 give no lease")
    func noMajority() {
        #expect(lease(promises: [19, nil, nil]).until == at(21))
        #expect(lease(promises: [19]).until == at(21))
        #expect(lease(promises: [19, 19], limit: 0).until == at(21))
    }

    @Test("the lease ends Tm after the other leases")
    func limit() { #expect(lease(promises: [19, 19], limit: 8).until == at(22)) }

    /// Whether host 4 may have a majority; its slot shows `epoch`, and view 4 removes it.
    private func mayLive(views: [UInt64: HostSet], epoch: UInt64, stopped: HostSet) -> Bool {
        var rule = MajorityRule()
        for (number, members) in views { rule.remember(Epoch(number), members: members) }
        var newest = View(epoch: Epoch(4), state: .active)
        func put(_ row: Int, _ standing: HostStanding, in removal: UInt64) {
            newest.entries[HostIndex(row)] = ViewEntry(
                number: IncarnationNumber(1),
                standing: standing,
                reason: nil,
                removedIn: Epoch(removal)
            )
        }
        put(0, .member, in: 0)
        put(1, .member, in: 0)
        put(2, .absent, in: 2)
        put(3, .removed, in: 3)
        put(4, .removed, in: 4)
        var slot = Slot(emptyFor: HostIndex(4))
        (slot.incarnation.number, slot.epoch) = (IncarnationNumber(1), Epoch(epoch))
        return rule.mayHaveMajority(HostIndex(4), slot: slot, newest: newest, stopped: stopped)
    }

    @Test("every view counts from the one in the slot to the last one with the host")
    func views() {
        let views = [1: HostSet(first: 5), 2: hosts(0, 1, 3, 4), 3: hosts(0, 1, 4)] as [UInt64: HostSet]
        #expect(mayLive(views: views, epoch: 1, stopped: hosts(0, 1)))
        #expect(!mayLive(views: views, epoch: 2, stopped: hosts(0, 1)))
        #expect(mayLive(views: views, epoch: 3, stopped: hosts(0)))
    }

    @Test("an unknown view may hold every host that has been a member since the slot's view")
    func unknownViews() {
        #expect(mayLive(views: [3: hosts(0, 1, 4)], epoch: 2, stopped: hosts(0, 1)))
        #expect(!mayLive(views: [:], epoch: 2, stopped: hosts(0, 1, 3)))
        #expect(mayLive(views: [:], epoch: 0, stopped: hosts(0, 1, 3)))
    }

    @Test("D counts from the end of the majority, but not before E and at most Tm later")
    func waitStart() {
        func start(_ end: MonotonicInstant) -> MonotonicInstant {
            MajorityRule.waitStart(evidence: at(10), majorityEndedAt: end, limit: .seconds(100))
        }
        #expect(start(.distantPast) == at(10))
        #expect(start(at(50)) == at(50))
        #expect(start(.distantFuture) == at(10) + .seconds(100) * Timing.clockStretch)
    }
}
