import FoundationEssentials
import ManagerAPI
import Testing

@testable import Hypervisors

/// The case `lvm_overlays` in test_guest_storage.py makes the volumes, and runs this in its VM.
@Suite(
    "Overlays in a real LVM volume group",
    .enabled(if: ProcessInfo.processInfo.environment["HOLDFAST_TEST_LVM"] != nil)
)
struct VolumeGroupTests {
    private static let prefixes = ["/dev/my-vg/", "/dev/mapper/my--vg-"]

    @Test(arguments: prefixes, ["db", "web"])
    func anOverlayIsFoundUnderEitherNameOfItsBase(prefix: String, base: String) {
        #expect(DiskImages.overlay(of: prefix + base, left: [:]) { _ in false } == prefix + base + "_top")
        #expect(DiskImages.overlay(of: prefix + base + "_top", left: [:]) { _ in false } == nil)
    }

    @Test(arguments: prefixes, prefixes)
    func aRawDiskIsSkippedUnderEitherName(prefix: String, other: String) {
        #expect(
            DiskImages.overlay(of: prefix + "db", left: [:]) {
                DiskFile($0, use: .read)?.key == DiskFile(other + "db_top", use: .read)?.key
            } == nil
        )
    }

    @Test(arguments: prefixes)
    func anInactiveOverlayIsNotFound(prefix: String) {
        #expect(!DiskImages.isMissing(prefix + "idle"))
        #expect(DiskImages.overlay(of: prefix + "idle", left: [:]) { _ in false } == nil)
    }
}
