import Testing

@testable import LabWorld

@Suite("The path to the real server of a lab's statefile")
struct StorageNetworkTests {
    private let storage = StorageNetwork(plan: NetworkPlan(id: "t", hostCount: 3))

    private func place(_ statefile: LabStatefile, host: Int = 2) -> StatefilePlace {
        var plan = LabPlan(id: "t", binaries: "/b", directory: "/d")
        plan.statefile = statefile
        return StatefilePlace(plan: plan, host: host)
    }

    @Test("each portal has a cable and a network of its own, and a host has an address in both")
    func networks() {
        #expect(storage.serverBatch.contains("addr add 10.78.1.100/24 dev eth1"))
        #expect(storage.serverBatch.contains("addr add 10.78.2.100/24 dev eth2"))
        #expect(storage.hostBatch(3) == "addr add 10.78.1.3/24 dev stor\naddr add 10.78.2.3/24 dev stor\n")
        #expect(storage.setCable(of: 1, isOut: true) == "link set portal1 down\n")
    }

    @Test("a host that is refused is refused at every portal, and nobody else is")
    func refusal() {
        #expect(storage.refusal(of: [2]).contains("ip saddr { 10.78.1.2, 10.78.2.2 }"))
        #expect(!storage.refusal(of: []).contains("reject"))
    }

    @Test("a host's configuration names its lab's storage path")
    func places() {
        #expect(place(.file).address == "/d/lab2/shared/statefile")
        #expect(place(.block).address == "/d/lab2/statefile-device")
        #expect(place(.iscsi).address.hasPrefix("iscsi://holdfast@10.78.1.100,10.78.2.100/iqn."))
        #expect(place(.iscsi).settings["statefile.initiator-name"] == "iqn.2026-01.invalid.holdfast:t-lab2")
        let directory = "nfs://10.78.1.100/d/disks/server/statefile"
        #expect(place(.nfs).address == directory + "?nfsport=2049&mountport=20048")
    }

    @Test("no server has a fault that its kind cannot have")
    func faults() {
        #expect(ServerFault.allCases.allSatisfy { $0.isPossible(on: .iscsi) && !$0.isPossible(on: .file) })
        #expect(!ServerFault.wrongSecret.isPossible(on: .nfs))
        #expect(ServerFault.removed.isPossible(on: .nfs))
    }
}
