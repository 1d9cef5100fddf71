import FoundationEssentials
import ManagerAPI
import Testing

@testable import Hypervisors
@testable import StorageAccess

/// The case `lvm_overlays` in test_guest_storage.py makes the volumes, and runs this in its VM.
@Suite(
    "Overlays in a real LVM volume group",
    .enabled(if: ProcessInfo.processInfo.environment["HOLDFAST_TEST_LVM"] != nil)
)
struct VolumeGroupTests {
    private static let prefixes = ["/dev/my-vg/", "/dev/mapper/my--vg-"]

    @Test(arguments: prefixes, ["db", "web"])
    func anOverlayIsFoundUnderEitherNameOfItsBase(prefix: String, base: String) {
        #expect(DiskImages.overlays(of: prefix + base).map(\.path) == ["\(prefix)\(base)_top"])
        #expect(DiskImages.overlays(of: "\(prefix)\(base)_top").isEmpty)
    }

    @Test(arguments: prefixes, prefixes)
    func anOverlayHasOneKeyUnderEitherName(prefix: String, other: String) {
        let keys = DiskImages.overlays(of: prefix + "db").map { DiskFile($0.path, use: .read)?.key }
        #expect(keys == [DiskFile(other + "db_top", use: .read)?.key])
    }

    @Test(arguments: prefixes)
    func anInactiveOverlayIsNotFound(prefix: String) {
        #expect(!DiskImages.isMissing(prefix + "idle"))
        #expect(DiskImages.overlays(of: prefix + "idle").isEmpty)
    }
}
