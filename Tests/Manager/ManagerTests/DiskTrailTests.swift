import ManagerAPI
import Testing

@Suite("The disks that a VM has left")
struct DiskTrailTests {
    /// The disks for which a boot with `defined` is held, after the guest has written each set in turn.
    private func held(_ runs: [Set<String>], booting defined: Set<String>) -> [String] {
        var trail = DiskTrail(nil)
        for open in runs { trail.update(open: open) }
        return trail.holds(writing: defined.contains).compactMap { hold in
            if case .leftDisk(let disk, _) = hold { disk } else { nil }
        }
    }

    @Test("every earlier disk is held, unless the newest one is there too")
    func moves() {
        let runs: [Set<String>] = [["a"], ["b"], ["c"]]
        #expect(held(runs, booting: ["a"]) == ["a"] && held(runs, booting: ["a", "b"]) == ["a", "b"])
        #expect(held(runs, booting: ["c"]).isEmpty && held(runs, booting: ["a", "c"]).isEmpty)
    }

    @Test("a guest that goes back, as in a block commit, leaves the overlay")
    func commit() {
        let runs: [Set<String>] = [["base"], ["middle"], ["top"], ["middle"]]
        #expect(held(runs, booting: ["middle"]).isEmpty)
        #expect(held(runs, booting: ["top"]) == ["top"] && held(runs, booting: ["base"]) == ["base"])
    }

    @Test("neither a look at the old disk nor a boot without the new one makes the old one current")
    func visits() {
        #expect(held([["a"], ["b"], ["a", "b"], ["b"]], booting: ["a"]) == ["a"])
        #expect(held([["a"], ["b"], []], booting: ["a"]) == ["a"])
        #expect(held([["a"], ["b"], [], ["c"]], booting: ["a"]) == ["a"])
    }

    @Test("disks that are only plugged in and out leave nothing")
    func plugging() {
        #expect(held([["a", "b"], ["a"], ["a", "c"], ["a"]], booting: ["a", "b"]).isEmpty)
    }
}
