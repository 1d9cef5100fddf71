import Testing

@testable import LabWorld

@Suite("A clone of a host")
struct CloneTests {
    @Test("its configuration differs from the host's in its own address and cgroup only")
    func configuration() {
        var plan = LabPlan(id: "t", binaries: "/b", directory: "/d")
        plan.cgroup = "/sys/fs/cgroup/holdfast-lab-t"
        let original = HostConfiguration(plan: plan, host: 1).text
        let address = ("10.77.0.1", "10.77.0.11")
        let copy = LabClone.configuration(original, of: "lab1", address: address)
        let lines = zip(original.split(separator: "\n"), copy.split(separator: "\n"))
        let changed = lines.filter { $0 != $1 }.map { String($1) }
        #expect(
            changed == [
                "bind = \"10.77.0.11\"",
                "guest-cgroup = \"/sys/fs/cgroup/holdfast-lab-t/lab1-clone/guests\"",
            ]
        )
        #expect(original.split(separator: "\n").count == copy.split(separator: "\n").count)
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
