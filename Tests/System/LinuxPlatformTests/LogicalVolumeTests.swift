import LinuxPlatform
import Testing

@Suite("Logical volumes")
struct LogicalVolumeTests {
    @Test("a volume is known by each of its names, and a hidden one is left out")
    func names() throws {
        let line: Substring = "  my-vg/db|/dev/my-vg/db|/dev/mapper/my--vg-db|ab-cd|ef-gh|"
        let volume = try #require(LogicalVolume(line: line))
        let names = [
            "/dev/my-vg/db", "/dev/mapper/my--vg-db", "/dev/disk/by-id/dm-name-my--vg-db",
            "/dev/disk/by-id/dm-uuid-LVM-abcdefgh",
        ]
        #expect(
            volume.name == "my-vg/db" && names.allSatisfy(volume.isNamed) && !volume.isNamed("/dev/my-vg/web")
        )
        #expect(LogicalVolume(line: "  my-vg/pool||/dev/mapper/my--vg-pool|ab|cd|") == nil)
        #expect(volume.isNamed(LogicalVolume.plain("/dev/other/./../my-vg/db")))
        #expect(LogicalVolume(line: "  WARNING: a device is missing") == nil)
    }
}
