import Hypervisors
import Testing

@Suite("What Holdfast reads in a domain's definition")
struct DomainXMLTests {
    private func definition(
        _ inner: String = "",
        name: String = "db",
        uuid: String = "5B1C1F3E-0000-4000-8000-000000000001",
        memory: String = "<memory unit='MiB'>512</memory>"
    ) -> String {
        "<?xml version='1.0'?>\n<!-- <name>no</name> -->\n<domain type='kvm'>\n  <name>\(name)</name>"
            + "<uuid>\(uuid)</uuid>\(memory)\(inner)</domain>\n"
    }

    @Test("name, uuid and memory are read, whatever else is there")
    func usual() throws {
        let inner = """
            <metadata><x:name xmlns:x="a"><name>other</name></x:name></metadata><os><type>hvm</type></os>
            <devices><disk type='file'><source file='/a>b'/></disk><emulator>/usr/bin/q</emulator></devices>
            """
        let domain = try DomainXML(definition(inner, name: " a&amp;b\n"))
        #expect(domain.name == "a&b")
        #expect(domain.uuid == "5b1c1f3e-0000-4000-8000-000000000001")
        #expect(domain.memoryMiB == 512)
        #expect(domain.ties.isEmpty)
    }

    @Test(
        "memory is counted in libvirt's units and rounded up",
        arguments: [
            ("<memory>524288</memory>", 512), ("<memory unit='KiB'>524289</memory>", 513),
            ("<memory unit=\"G\">2</memory>", 2048), ("<memory unit='b'>1</memory>", 1),
            ("<memory unit='MB'>1</memory>", 1),
        ]
    )
    func memory(text: String, mebibytes: Int) throws {
        #expect(try DomainXML(definition(memory: text)).memoryMiB == mebibytes)
    }

    @Test("a passed-through device ties a VM to its host")
    func ties() throws {
        let domain = try DomainXML(definition("<devices><hostdev mode='subsystem' type='pci'/></devices>"))
        #expect(domain.ties == [.pci([0, 0, 0, 0])])
    }

    @Test("disks, networks and processors are what a host has to have; what libvirt may leave out is not")
    func needs() throws {
        let inner = """
            <vcpu placement='static'>4</vcpu><cpu mode='custom'><model fallback='forbid'>Haswell</model></cpu><devices>
            <disk type='file'><source file='/srv/a.img'/><backingStore><source file='/srv/b'/></backingStore></disk>
            <disk type='block'><source dev='/dev/vg/b'/></disk>
            <disk type='network'><source protocol='rbd' name='pool/c'/></disk>
            <disk type='file' device='cdrom'><source file='/srv/cd.iso' startupPolicy='optional'/></disk>
            <interface type='bridge'><source bridge='br0'/></interface>
            <interface type='network'><source network='default'/></interface></devices>
            """
        let domain = try DomainXML(definition(inner))
        #expect(domain.cpuCount == 4 && domain.cpuModel == "Haswell")
        // 64 for the emulator, 8 for each processor, a 512th of 512.
        #expect(domain.overheadMiB == 97)
        #expect(domain.storages == ["/srv/a.img", "/srv/b", "/dev/vg/b"])
        #expect(domain.networks == ["br0", "default"])
        #expect(try DomainXML(definition(inner).replacing("kvm", with: "qemu")).cpuModel == nil)
    }

    @Test("the processor models that libvirt can show are read from its capabilities")
    func capabilities() throws {
        let text = """
            <domainCapabilities><cpu><mode name='host-model'><model>X</model></mode><mode name='custom'>
            <model usable='yes'>Haswell</model><model usable='no'>Skylake</model></mode></cpu></domainCapabilities>
            """
        #expect(try DomainCapabilities(text).cpuModels == ["Haswell"])
    }

    @Test("what is no definition is refused with the reason")
    func refused() {
        #expect(throws: DomainXMLError.missing("uuid")) { try DomainXML("<domain><name>a</name></domain>") }
        #expect(throws: DomainXMLError.badValue("memory", "many KiB")) {
            try DomainXML(definition(memory: "<memory>many</memory>"))
        }
        #expect(throws: DomainXMLError.badValue("memory", "9223372036854775807 G")) {
            try DomainXML(definition(memory: "<memory unit='G'>9223372036854775807</memory>"))
        }
        let broken = [
            "<domain><name>a</domain>", "<domain", "<domain><name>a</name>",
            "<network><name>a</name></network>",
            "<!DOCTYPE a [<!ENTITY b 'c'>]><domain/>", "<domain a=b/>", "<domain><!-- ", "<domain a='", "<",
        ]
        for text in broken {
            #expect(throws: DomainXMLError.self, "\(text)") { try DomainXML(text) }
        }
    }
}
