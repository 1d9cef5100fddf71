import Hypervisors
import Testing

private func domain(_ inner: String, devices: String = "", machine: String = "q35") throws -> DomainXML {
    try DomainXML(
        """
        <domain type='kvm'><name>real</name><uuid>\(String(repeating: "a", count: 32))</uuid><memory>100</memory>
        <os><type arch='x86_64' machine='\(machine)'>hvm</type></os>\(inner)<devices>\(devices)</devices></domain>
        """
    )
}

@Suite("A test VM shares nothing with its VM")
struct TestVMTests {
    @Test(arguments: [
        "<disk type='block' device='lun'><source dev='/real'/><target dev='sda'/></disk>",
        "<hostdev type='pci'><source><address bus='real'/></source></hostdev>",
        "<interface type='hostdev'><mac address='real'/></interface>",
        "<serial type='dev'><source path='/real'/><log file='/real'/></serial>",
        "<tpm><backend type='passthrough'><device path='/real'/></backend></tpm>",
        "<memory model='nvdimm'><source><path>/real</path></source></memory>",
        "<input type='evdev'><source dev='/real'/></input>",
        "<rng><backend model='random'>/real</backend></rng>",
        "<graphics type='vnc' port='5901'><listen type='socket' socket='/real'/></graphics>",
        "<lease><key>real</key></lease>", "<invented source='real'/>",
    ])
    func whatBelongsToTheHostIsNotTried(device: String) throws {
        let testVM = TestVM(for: try domain("", devices: device), uuid: "u", directory: "/scratch")
        #expect(!testVM.tree.document.contains("real") && testVM.untried.count == 1)
    }

    @Test func dataAndIdentityAreReplaced() throws {
        let own = try domain(
            "<metadata><real/></metadata><cpu check='full'><model>Nehalem</model></cpu>",
            devices: """
                <disk><driver type='qcow2'/><source file='/real'/>
                <backingStore><source file='/real'/></backingStore></disk>
                <interface type='bridge'><source bridge='real'/>
                <virtualport type='real'/><model type='e1000'/></interface>
                <tpm><backend type='emulator' persistent_state='yes'><source path='/real'/></backend></tpm>
                """
        )
        let testVM = TestVM(for: own, uuid: "u", directory: "/scratch")
        let text = testVM.tree.document
        #expect(!["real", own.uuid, "persistent_state", "qcow2"].contains { text.contains($0) })
        #expect(
            ["Nehalem", "partial", "e1000", "state='down'", "/scratch/disk0.img"].allSatisfy {
                text.contains($0)
            }
        )
        #expect(testVM.untried.isEmpty && testVM.disks == ["disk0.img"])
    }
}

@Suite("What the pool changes for one run does not reach the definition")
struct DomainMediaTests {
    private func drive(_ source: String) throws -> XMLTree {
        try domain("", devices: "<disk type='file' device='cdrom'>\(source)<target dev='sda'/></disk>").tree
    }

    @Test func aDriveThatThePoolHasEmptiedIsOwed() throws {
        let recorded = try drive("<source file='/seed'/>")
        var live = try drive("")
        #expect(live.missingMedia(recorded: recorded).isEmpty && live.withMedia(of: recorded) == live)
        live.owedMedia = recorded.withOptionalMedia(recorded: recorded).owedMedia
        #expect(live.missingMedia(recorded: recorded).map(\.path) == ["/seed"])
        #expect(live.withMedia(of: recorded) == recorded)
        #expect(live.missingMedia(recorded: try drive("")).isEmpty)
    }

    @Test func aMediumThatWasOnlyInsertedComesBackAfterAMigration() throws {
        let recorded = try drive("<source file='/seed'/>")
        var live = try drive("")
        live.owedMedia = try drive("<source file='/other'/>").withOptionalMedia(recorded: recorded).owedMedia
        #expect(live.missingMedia(recorded: recorded).map(\.path) == ["/other"])
    }

    @Test func aMandatoryMediumIsNeeded() throws {
        let tree = try drive("<source file='/seed' startupPolicy='mandatory'/>")
        #expect(
            try DomainXML(tree.document).storages == ["/seed"]
                && tree.withOptionalMedia(recorded: tree) == tree
        )
    }
}

@Suite("A definition suits hosts of different versions")
struct DomainVersionTests {
    @Test(arguments: [
        ("<topology cores='2'/>", Bool?.some(false)), ("<topology sockets='2' cores='1'/>", nil),
        ("<topology cores='2'/><feature policy='require' name='ht'/>", true),
    ])
    func severalCores(cpu: String, hasFlag: Bool?) throws {
        let running = try domain("<cpu check='full'>\(cpu)</cpu>")
        #expect(running.tree.hasHTFlag == hasFlag)
        #expect(running.forStart(named: "real", isProtected: true)["cpu"]?.attributes["check"] == "partial")
    }
}
