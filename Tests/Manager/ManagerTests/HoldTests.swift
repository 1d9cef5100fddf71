import FoundationEssentials
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("Each hold has its own ending, and no VM boots from a disk that it has left [OWN-5]")
struct HoldTests {
    private var vm = VMEntry(name: "db", memoryMiB: 1, definitionHash: "a")

    init() { vm.needs = Self.live("a").needs }

    /// Each letter is a disk.
    private static func live(_ disks: String, runs: Bool = false) -> LiveDefinition {
        var needs = GuestNeeds()
        needs.disks = Dictionary(uniqueKeysWithValues: disks.map { ("\($0)", .write) })
        var live = LiveDefinition(text: disks, needs: needs)
        if runs { live.openDisks = needs.writtenDisks }
        return live
    }

    /// A word is a definition, which a guest runs with if it ends in `!`.
    private mutating func play(_ story: String, hasMaster: Bool = true) {
        var report: NewDefinition?
        let words = story.split(separator: " ")
        for (index, word) in words.enumerated() {
            let live = Self.live(word.filter(\.isLetter), runs: word.hasSuffix("!"))
            report = NewDefinition(live, of: vm, recorded: vm.definitionHash, former: report)
            guard let report, hasMaster || index == words.count - 1 else { continue }
            vm.definitionHash = report.text
            vm.applyNeeds(of: report)
        }
    }

    @Test(
        "an old definition is held",
        arguments: ["b! a", "b! c! a", "b! c! b", "b b! a", "b! a ax", "ax! bx! ax"],
        [true, false]
    )
    mutating func old(story: String, hasMaster: Bool) {
        play(story, hasMaster: hasMaster)
        vm.endHolds(by: StartOverrides(trustsRecord: true))
        #expect(vm.preconditions.holds.count == 1)
        var overrides = StartOverrides()
        overrides.oldDisks = [String(vm.definitionHash.prefix(1))]
        vm.endHolds(by: overrides)
        #expect(vm.preconditions.holds.isEmpty)
    }

    @Test(
        "a commit, an undone edit, a correction and a disk that comes back are not held",
        arguments: ["a! a", "b! a! a", "b a", "b! a b", "b! ab", "ax! a! ay! ax"],
        [true, false]
    )
    mutating func current(story: String, hasMaster: Bool) {
        play(story, hasMaster: hasMaster)
        #expect(vm.preconditions.holds.isEmpty)
    }

    @Test mutating func aStartByHandIsJudgedByItsOwnDefinition() {
        play("b!")
        #expect(vm.holds(booting: Self.live("a").needs) == [.leftDisk(disk: "a", successors: ["b"])])
    }

    @Test mutating func anEditEndsOnlyTheHoldOnTheDiskThatItReplaces() {
        play("bx!")
        let others: [Hold] = [
            .blockJob(from: "x", to: "y"), .definitionUnknown(cause: .stateLost), .boundHostRemoved,
        ]
        vm.preconditions.holds = others + [.newerImage(disk: "b", candidates: ["a"], sign: .commit)]
        play("bxz")
        #expect(vm.preconditions.holds.count == 4)
        play("axz")
        #expect(vm.preconditions.holds == others)
    }

    @Test mutating func theTargetOfABlockJobHoldsNoOtherVM() {
        vm.preconditions.holds = [.blockJob(from: "a", to: "b")]
        var record = PoolRecord(version: .zero, master: 0, masterNumber: 0)
        record.add(vm, definition: "a")
        #expect(PoolDisks(record, reports: [ManagerReport]()).foreign == ["b"])
    }

    @Test mutating func theRecordKeepsHolds() throws {
        vm.preconditions.holds = [.boundHostRemoved]
        vm.spec.policy = VMPolicy()
        let text = String(decoding: try JSONEncoder().encode(vm), as: UTF8.self)
        #expect(try JSONDecoder().decode(VMEntry.self, from: Data(text.utf8)) == vm)
    }
}
