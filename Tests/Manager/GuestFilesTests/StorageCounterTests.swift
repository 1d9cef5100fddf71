import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Testing

@testable import Hypervisors

@Suite("A storage counter tells a share from its copy")
final class StorageCounterTests {
    private let root = "/tmp/holdfast-counters-\(KernelRandom.bits64())"
    private let (writer, reader) = (CounterStore(hostName: "a"), CounterStore(hostName: "b"))

    init() throws { try Directory.make(root + "/share") }

    deinit { try? Directory.remove(root) }

    private func series() throws -> String {
        try #require(writer.series(in: [root + "/share"], for: "vm").values.first?.id)
    }

    private func finding(_ id: String, in directory: String) throws -> CounterStore.Finding {
        reader.finding(of: try #require(CounterFile(directory: root + directory, id: id)), age: .seconds(30))
    }

    @Test("a copy passes only until a higher value is reported")
    func copy() throws {
        let id = try series()
        try Directory.make(root + "/copy")
        try CounterFile(directory: root + "/copy", id: id)?.write(1)
        reader.track(reported: writer.written)
        #expect(try finding(id, in: "/copy") == .current)
        try CounterFile(directory: root + "/share", id: id)?.write(2)
        reader.track(reported: [id: 2])
        #expect(try finding(id, in: "/share") == .current)
        #expect(try finding(id, in: "/copy") == .behind)
    }

    @Test("a link in the place of the file is neither read nor written")
    func link() throws {
        let id = try series()
        let file = try #require(CounterFile(directory: root + "/share", id: id))
        try file.remove()
        try WholeFile.write([Array("7\n".utf8)], as: "secret", in: root)
        try Directory.makeLink(root + "/share/.holdfast/" + id, to: root + "/secret")
        #expect(throws: SystemError.self) { try file.write(2) }
        #expect(try ![.current, .behind].contains(finding(id, in: "/share")))
        #expect(CounterFile(directory: root, id: "../secret") == nil)
    }

    @Test("a guest's own last write delays no restart, and a later one does")
    func quietTime() {
        let second: Int64 = 1_000_000_000
        var rule = ImageActivity.Rule(ranUntil: 100 * second, isKnownImage: true, hasChangedHost: false)
        #expect(rule.quietTime(modified: 100 * second) == .zero)
        #expect(rule.quietTime(modified: 101 * second) == .seconds(10))
        rule.hasChangedHost = true
        #expect(rule.quietTime(modified: 101 * second) < .seconds(2))
        #expect(rule.quietTime(modified: 103 * second) == .seconds(10))
    }

    @Test("an image whose time lies far in the future becomes quiet all the same")
    func futureTime() throws {
        let path = root + "/share/disk"
        try WholeFile.write([[0]], as: "disk", in: root + "/share")
        try FileManager.default.setAttributes([.modificationDate: Date() + 86_400], ofItemAtPath: path)
        let activity = ImageActivity(counters: reader)
        let rule = ImageActivity.Rule(ranUntil: nil, isKnownImage: false, hasChangedHost: false)
        let quietTime = try #require(activity.awaitedQuietTime(of: path, rule))
        BootClock().sleep(until: BootClock().now() + quietTime)
        #expect(activity.awaitedQuietTime(of: path, rule) == nil)
    }

    @Test("a volume that keeps one of its LUNs is no copy")
    func volumes() {
        func volume(on disks: [String]?) -> DiskHomes.File {
            var file = DiskHomes.File(device: .named(id: "LVM-a"))
            file.below = disks
            return file
        }
        #expect(volume(on: ["a"]).isCopied(to: volume(on: ["b"])) && volume(on: []).isUnidentifiedDevice)
        #expect(!volume(on: ["a"]).isCopied(to: volume(on: ["a", "b"])))
    }
}
