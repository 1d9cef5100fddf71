import LabPlatform
import Testing

@testable import LabWorld

@Suite("The plan of a pool of virtual machines")
struct VMPlanTests {
    private func plan() -> VMPlan {
        VMPlan(lab: LabPlan(id: "t1", binaries: "/b", directory: "/d"), kernel: .cloud)
    }

    /// The kernel gives its first file system half of the memory that itself and the archive leave.
    @Test("a first file system of any size can be unpacked", arguments: [1, 100, 174, 400] as [Int64])
    func roomToUnpack(mebibytes: Int64) {
        var plan = plan()
        plan.makeRoom(unpacking: mebibytes << 20)
        let kernel = 50
        let room = (plan.memoryMebibytes - kernel - Int(mebibytes)) / 2
        #expect(room > Int(mebibytes))
    }

    @Test("a small one takes no memory away")
    func smallArchive() {
        var plan = plan()
        let usual = plan.memoryMebibytes
        plan.makeRoom(unpacking: 1 << 20)
        #expect(plan.memoryMebibytes == usual)
    }
}
