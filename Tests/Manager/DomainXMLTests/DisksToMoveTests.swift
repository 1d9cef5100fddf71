import ManagerAPI
import StorageAccess
import Testing

@testable import Hypervisors

@Suite("Which disks can be moved")
struct DisksToMoveTests {
    private func domain(_ parts: String) throws -> DomainXML {
        try DomainXML(
            """
            <domain type='kvm'><name>db</name><uuid>0b0e4f6e-6b1c-4f0e-9d3a-0123456789ab</uuid><memory>1024</memory>
            <devices><disk type='block' device='disk'><source dev='/dev/a'/><target dev='vda'/>\(parts)</disk>
            <disk type='file' device='cdrom'><source file='/a.iso'/><target dev='hdc'/></disk></devices></domain>
            """
        )
    }

    @Test(arguments: [
        "<shareable/>", "<encryption format='luks'/>", "<mirror/>", "<driver type='vmdk'/>",
        "<backingStore><source file='/b'><encryption/></source></backingStore>",
    ])
    func refused(part: String) throws {
        let domain = try domain(part)
        #expect(throws: DiskMoveError.self) { try domain.disksToMove([]) }
    }

    @Test("a copy takes the place of the disk and its backing images")
    func definition() throws {
        let old = try domain("<backingStore><source file='/b'/><backingStore/></backingStore>")
        #expect(try old.disksToMove([]).map(\.target) == ["vda"])
        let images = ["/dev/a", "/b", "/c"].map { ImageLayer(path: $0, isQCOW2: false) }
        #expect((1...3).map { old.disks[0].hasChain(Array(images.prefix($0))) } == [false, true, false])
        let new = try DomainXML(
            old.withDisks([DiskMove.Copy(device: "vda", from: "/dev/a", to: "/srv/a")]).document
        )
        #expect(
            new.disks.map(\.chain) == [["/srv/a"], ["/a.iso"]]
                && new.disks[0].tree.attributes["type"] == "file"
        )
    }
}
