import DaemonAPI
import StorageAccess
import Testing

@Suite("Who may take a unit's reservation")
struct ReservationTests {
    /// Three hosts in their fourth life; lab2 is removed, and not certified dead.
    private var lives = IncarnationsReport()
    private let failed = ReservationKey(row: 1, number: 4)
    private let member = ReservationKey(row: 2, number: 4)

    init() {
        lives.hosts = (0..<3).map { row in
            var host = IncarnationsReport.Host(name: "lab\(row + 1)", row: row)
            (host.number, host.isMember, host.reason) = (4, row != 1, row == 1 ? .silent : nil)
            return host
        }
        (lives.own, lives.isActive) = ("lab1", true)
    }

    private func verdict(
        _ holder: ReservationKey?,
        _ occasion: ReservationRule.Occasion,
        canHold: Bool = true,
        hasWaited: Bool = false
    ) -> ReservationRule.Verdict? {
        ReservationRule(lives)?.verdict(
            holder: holder?.rawValue,
            occasion,
            wants: true,
            canHold: canHold,
            hasWaited: hasWaited
        )
    }

    @Test("a key names its life, and keys of other programs are not mistaken for ours")
    func keys() {
        #expect(failed.rawValue == 0x4846_0001_0000_0004 && failed.barrier.rawValue == 0x4846_0101_0000_0004)
        #expect(ReservationKey(rawValue: failed.barrier.rawValue) == failed.barrier)
        #expect([0, 1, 0x4846_0201_0000_0004].allSatisfy { ReservationKey(rawValue: $0) == nil })
    }

    @Test("an early start needs a unit that the failed host is still shut out of")
    func early() {
        #expect([failed.barrier, member].allSatisfy { verdict($0, .earlyStart) == .take })
        #expect([nil, failed].allSatisfy { verdict($0, .earlyStart, hasWaited: true) == .wait })
        #expect(verdict(failed.barrier, .earlyStart, canHold: false) == .wait)
        #expect(ReservationRule(lives)?.isSettled == false)
    }

    @Test("a removed host that thinks it is a member never takes its unit back", arguments: [true, false])
    mutating func removed(suspectsOthers: Bool) {
        (lives.own, lives.hosts[1].isMember, lives.hosts[1].reason) = ("lab2", true, nil)
        if suspectsOthers { (lives.hosts[2].isMember, lives.hosts[2].reason) = (false, .silent) }
        for holder in [failed.barrier, member, ReservationKey(row: 2, number: 5)] {
            #expect(verdict(holder, .start) == .wait && verdict(holder, .upkeep) == .wait)
        }
    }

    @Test("what a dead host, a former life or a host that is gone has left keeps no VM down")
    mutating func leftovers() {
        lives.hosts[1].isCertified = true
        let former = [0, 2, 9].map { ReservationKey(row: $0, number: 3) }
        #expect(
            ([failed, failed.barrier] + former).allSatisfy { verdict($0, .start, canHold: false) == .take }
        )
    }

    @Test("a member's reservation is taken only after a migration, or after D")
    mutating func members() {
        lives.hosts[1].isCertified = true
        #expect([.start, .earlyStart, .upkeep].allSatisfy { verdict(member, $0) == .wait })
        #expect(verdict(member, .arrival) == .take && verdict(member, .start, hasWaited: true) == .take)
    }

    @Test("another program's reservation is left alone")
    func foreign() {
        let rule = ReservationRule(lives)
        #expect(rule?.verdict(holder: 7, .start, wants: true, canHold: true, hasWaited: true) == .leave)
    }

    /// A unit that answers from a list.
    ///
    /// The races below cannot be timed on a real target.
    private final class Script: SCSIPort {
        var answers: [SCSIAnswer]
        var actions: [UInt8] = []

        init(_ answers: [SCSIAnswer]) { self.answers = answers }

        func send(_ command: [UInt8], data: [UInt8], replyLimit: Int) throws(FencingError) -> SCSIAnswer {
            guard !answers.isEmpty else { throw FencingError("one command too many") }
            if command[0] == 0x5F { actions.append(command[1]) }
            return answers.removeFirst()
        }
    }

    private func held(by key: ReservationKey?, type: UInt8 = 1) -> SCSIAnswer {
        guard let key else { return .good([0, 0, 0, 1, 0, 0, 0, 0]) }
        let bytes = (0..<8).map { UInt8(truncatingIfNeeded: key.rawValue >> (56 - 8 * $0)) }
        return .good([[0, 0, 0, 1, 0, 0, 0, 16], bytes, [0, 0, 0, 0, 0, type, 0, 0]].flatMap { $0 })
    }

    @Test("a shut-out counts only if the failed life held the reservation until it was preempted")
    func shutOut() throws {
        let (done, attention) = (SCSIAnswer.good([]), SCSIAnswer.check(key: 6, code: 0x2A))
        let good = Script([attention, held(by: failed), done, done, held(by: failed.barrier)])
        try SCSIUnit(good).shutOut(failed)
        #expect(good.actions == [6, 5])
        let scripts: [([SCSIAnswer], [UInt8])] = [
            ([held(by: nil)], []), ([held(by: member)], []), ([held(by: failed.barrier)], []),
            ([held(by: failed, type: 5)], []), ([.good([0, 0, 0, 1, 0, 0, 0, 16])], []),
            ([held(by: failed), done, done, held(by: nil), done], [6, 5, 0]),
            ([held(by: failed), done, .conflict, done], [6, 5, 0]),
            ([held(by: failed), done, .check(key: 5, code: 0x24)], [6, 5]),
        ]
        for (answers, actions) in scripts {
            let script = Script(answers)
            #expect(throws: FencingError.self) { try SCSIUnit(script).shutOut(failed) }
            #expect(script.actions == actions && script.answers.isEmpty)
        }
    }
}
