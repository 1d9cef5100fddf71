import HypervisorContract
import LabWorld
import SlowSuites
import Testing

/// Everything that runs on the two libvirtds of `LibvirtGround`.
///
/// All of it uses one VM by one name, so one test runs after the other, whatever suite it is in: what is
/// said here holds for the suites inside.
@Suite(
    .serialized,
    .enabled(if: LibvirtHome.obstacle == nil, "needs root, libvirtd and QEMU"),
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
enum LibvirtTests {
    @Suite("The libvirt driver keeps the contract of drivers, on two real libvirtds")
    struct LibvirtContractTests {
        @Test("clause", arguments: DriverContract.allCases)
        func clause(_ clause: DriverContract) throws {
            let violations = try clause.violations(on: LibvirtGround())
            #expect(violations.isEmpty, "\(violations)")
        }
    }
}
