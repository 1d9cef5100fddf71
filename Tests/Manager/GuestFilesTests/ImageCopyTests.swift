import FoundationEssentials
import LinuxPlatform
import StorageAccess
import Testing

@Suite("Copies of images with qemu-img", .enabled(if: SmallFile.exists("/usr/bin/qemu-img")))
final class ImageCopyTests {
    private let root = OwnProcess.temporaryDirectory + "/holdfast-copy-\(UUID().uuidString)"
    private let data = [UInt8](repeating: 7, count: 1 << 16)

    init() throws {
        try Directory.make(root)
        try WholeFile.write([data], as: "base", in: root)
    }

    deinit { try? Directory.remove(root) }

    private func image(_ name: String, _ options: String...) throws -> ImageLayer {
        let path = root + "/" + name
        try ProgramRun.tool("/usr/bin/qemu-img", ["create", "-f", "qcow2"] + options + [path, "64k"])
        return ImageLayer(path: path, isQCOW2: true)
    }

    @Test("a copy has the data of the whole chain, and replaces a link in its place")
    func chain() throws {
        _ = try image("middle", "-F", "raw", "-b", "base")
        let top = try image("top", "-F", "qcow2", "-b", "middle")
        try WholeFile.write([[1]], as: "canary", in: root)
        try Directory.makeLink(root + "/copy", to: "canary")
        #expect(try top.bytesOfCopy(isWhole: true) == data.count)
        try top.copy(to: root + "/copy", bandwidthMiB: nil) { _ in true }
        try ProgramRun.tool("/usr/bin/qemu-img", ["compare", root + "/copy", root + "/base"])
        #expect(try SmallFile.read(root + "/canary") == [1])
    }

    @Test("an image is refused if qemu-img would have to open a name or guess a format")
    func refusals() throws {
        let images = [
            try image("external", "-o", "data_file=\(root)/data"),
            try image("network", "-u", "-F", "raw", "-b", "nbd:localhost:1"),
            try image("other", "-u", "-F", "vmdk", "-b", "base"),
        ]
        for image in images {
            let error = #expect(throws: (any Error).self) { try image.bytesOfCopy() }
            #expect(error.map { "\($0)" }?.hasSuffix("move the disk while it runs") == true)
        }
    }
}
