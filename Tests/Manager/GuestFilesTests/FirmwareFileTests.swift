import FoundationEssentials
import Testing

@testable import Hypervisors

@Suite("Copies of UEFI variables and TPM state")
final class FirmwareFileTests {
    private let root = FileManager.default.temporaryDirectory.path + "/holdfast-firmware-\(UUID().uuidString)"
    private let file: FirmwareFile

    init() throws {
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
        file = FirmwareFile(path: root + "/host/nvram/vars.fd", uuid: "u", stores: [root])
        try file.copy([10, 1], serial: 5, to: root)
        try file.restore()
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    @Test func aMissingFileIsRestored() throws {
        #expect(try FirmwareFile.read(file.path) == [10, 1] && file.ownSerial == 5)
    }

    @Test func theFileWinsOverACopyOfTheSameRun() throws {
        try Data([2]).write(to: URL(filePath: file.path))
        try file.restore()
        #expect(try FirmwareFile.read(file.path) == [2])
    }

    @Test func aLaterRunWinsAndAnEarlierOneCannotOverwriteIt() throws {
        try file.copy([3], serial: 6, to: root)
        try file.copy([4], serial: 5, to: root)
        try file.restore()
        #expect(try FirmwareFile.read(file.path) == [3])
        #expect(try FirmwareFile.read(file.path + ".replaced") == [10, 1])
    }
}
