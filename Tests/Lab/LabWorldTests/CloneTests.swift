import Testing

@testable import LabWorld

@Suite("A clone of a host")
struct CloneTests {
    @Test("its files differ from the host's in its own addresses and cgroup only")
    func configuration() {
        var plan = LabPlan(id: "t", binaries: "/b", directory: "/d")
        plan.cgroup = "/sys/fs/cgroup/holdfast-lab-t"
        let original = plan.sample(host: 1)
        let copy = LabClone.adapting(original, of: 1, in: plan)
        let lines = zip(original.split(separator: "\n"), copy.split(separator: "\n"))
        let changed = lines.filter { $0 != $1 }.map { String($1) }
        #expect(changed == [#"fencing.guest-cgroup="/sys/fs/cgroup/holdfast-lab-t/lab1-clone/guests""#])
        let addresses = #"["10.77.0.1","10.77.0.2","10.77.1.1"]"#
        #expect(LabClone.adapting(addresses, of: 1, in: plan) == #"["10.77.0.11","10.77.0.2","10.77.1.11"]"#)
    }

    @Test("its ports, addresses and cards are nobody else's")
    func places() {
        let plan = NetworkPlan(id: "t", hostCount: 8)
        let numbers = Array(1...8) + (1...8).map { LabClone.number(of: $0) }
        #expect(Set(numbers.map { plan.address($0, on: .mgmt) }).count == 16)
        #expect(
            plan.cableBatch(LabClone.number(of: 1), pulled: []).contains("address 02:77:00:00:00:11 netns")
        )
    }
}
