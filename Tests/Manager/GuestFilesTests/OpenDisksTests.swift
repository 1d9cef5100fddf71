import FoundationEssentials
import Glibc
import LinuxPlatform
import ManagerAPI
import Testing

@testable import Hypervisors

/// The start of a qcow2 image that names its base, at offset 32.
func overlayHeader(base: String) -> Data {
    var header: [UInt8] = [0x51, 0x46, 0x49, 0xFB] + Array(repeating: 0, count: 28)
    (header[15], header[19]) = (32, UInt8(base.utf8.count))
    return Data(header + Array(base.utf8))
}

@Suite("The files of an emulator against libvirt's description; this process stands in for the emulator")
final class OpenDisksTests {
    private let root = FileManager.default.temporaryDirectory.path + "/holdfast-open-\(UUID().uuidString)"
    private var numbers: [Int32] = []

    init() throws {
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
        try Data(count: 512).write(to: URL(filePath: root + "/base"))
        try Data(count: 512).write(to: URL(filePath: root + "/other"))
        try overlayHeader(base: "base").write(to: URL(filePath: root + "/top"))
        try FileManager.default.createSymbolicLink(
            atPath: root + "/link",
            withDestinationPath: root + "/base"
        )
    }

    deinit {
        for number in numbers { close(number) }
        try? FileManager.default.removeItem(atPath: root)
    }

    private func look(
        at disk: String = "base",
        writing: [String],
        reading: [String] = [],
        status: String = ""
    ) throws
        -> OpenDisks
    {
        for name in writing + reading {
            let mode: OpenMode = writing.contains(name) ? [.read, .write] : .read
            numbers.append(try Descriptor.open("\(root)/\(name)", mode).release())
        }
        let domain = try DomainXML(
            "<domain><name>vm</name><uuid>\(UUID().uuidString)</uuid><memory>1024</memory><devices><disk>"
                + "<source file='\(root)/\(disk)'/></disk></devices></domain>"
        )
        let files = OpenFile.all(of: getpid()).filter { $0.path.hasPrefix(root) }
        return OpenDisks(domain, files: files, place: \.path) { status }
    }

    @Test("they agree, under whatever name the definition has the disk", arguments: ["base", "link"])
    func agreement(name: String) throws {
        let open = try look(at: name, writing: ["base"])
        #expect(
            open.written(listed: [name]) == [name] && open.migrationObstacle == nil && open.unlisted.isEmpty
        )
    }

    @Test("the overlay of a forgotten snapshot takes the place of its base", arguments: ["base", "link"])
    func forgotten(name: String) throws {
        let open = try look(at: name, writing: ["top"], reading: ["base"])
        #expect(open.written(listed: ["\(root)/\(name)"]) == [root + "/top"])
        #expect(open.migrationObstacle?.reason.code == "unlisted-disk")
    }

    @Test(
        "an overlay that is only open blocks a migration, unless it is a backup's",
        arguments: [true, false]
    )
    func undecided(isScratch: Bool) throws {
        let open = try look(
            writing: ["base", "top"],
            status: isScratch ? "<scratch file='\(root)/top'/>" : ""
        )
        #expect(open.replaced.isEmpty && (open.migrationObstacle == nil) == isScratch)
    }

    @Test("an emulator that writes nothing proves nothing")
    func ending() throws {
        #expect(try look(writing: [], reading: ["base"]).written(listed: ["base"]) == nil)
    }

    @Test("a disk that was plugged in past libvirt is found")
    func plugged() throws {
        #expect(try look(writing: ["base", "other"]).unlisted == [root + "/other": .write])
    }
}
