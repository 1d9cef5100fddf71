import FoundationEssentials
import Hypervisors
import Testing

/// libvirt's RELAX NG schema of a domain.
private struct Grammar {
    /// `LIBVIRT_SCHEMAS` names the directory of another version.
    static let directory =
        ProcessInfo.processInfo.environment["LIBVIRT_SCHEMAS"] ?? "/usr/share/libvirt/schemas"

    private var patterns: [String: [XMLTree]] = [:]
    private var files: Set<String> = []

    init() throws { try read("domain.rng") }

    private mutating func read(_ file: String) throws {
        guard files.insert(file).inserted else { return }
        var rest = [
            try XMLTree(parsing: String(contentsOfFile: "\(Self.directory)/\(file)", encoding: .utf8))
        ]
        while let node = rest.popLast() {
            if node.name == "define" { patterns[node.attributes["name"] ?? "", default: []].append(node) }
            if node.name == "include" { try read(node.attributes["href"] ?? "") }
            rest += node.children
        }
    }

    /// The elements, attributes and values that a pattern allows directly.
    private func content(of pattern: XMLTree) -> [XMLTree] {
        pattern.children.flatMap { child -> [XMLTree] in
            if ["element", "attribute", "value"].contains(child.name) { return [child] }
            return (child.name == "ref" ? patterns[child.attributes["name"] ?? ""] ?? [] : [child]).flatMap(
                content
            )
        }
    }

    /// The element with every child, and a copy of it for each value of an attribute that names a kind.
    private func samples(of pattern: XMLTree, depth: Int) -> [XMLTree] {
        guard let name = pattern.attributes["name"] else { return [] }
        let content = content(of: pattern)
        var whole = XMLTree(pattern.attributes["ns"] == nil ? name : "other:" + name)
        whole.children = content.filter { $0.name == "element" && depth > 0 }.flatMap {
            samples(of: $0, depth: depth - 1)
        }
        let kinds = content.filter { $0.name == "attribute" }.flatMap { attribute -> [XMLTree] in
            guard let key = attribute.attributes["name"], ["type", "model", "mode"].contains(key) else {
                return []
            }
            return self.content(of: attribute).map { XMLTree(whole.name, [key: $0.text]) }
        }
        return [whole] + kinds
    }

    var everything: XMLTree? {
        patterns["domain"]?.flatMap(content).flatMap { samples(of: $0, depth: 4) }.first
    }
}

@Suite("What a domain takes from its host")
struct DomainSchemaTests {
    private func domain(_ devices: String, _ more: String = "") throws -> DomainXML {
        try DomainXML(
            "<domain><name>a</name><uuid>5b1c1f3e000040008000000000000001</uuid><memory>1024</memory>"
                + "\(more)<devices>\(devices)</devices></domain>"
        )
    }

    @Test(
        "every part of the installed schema is classified",
        .enabled(
            if: FileManager.default.fileExists(atPath: Grammar.directory),
            "libvirt's schemas are not installed"
        )
    )
    func schema() throws {
        let parts = DomainSchema.parts(of: try #require(try Grammar().everything))
        #expect(
            Set(parts.map(\.text)).isSuperset(of: ["<tpm> of type external", "<cachetune> in <cputune>"])
        )
        #expect(Set(parts.filter { $0.coverage == nil }.map(\.text)).sorted() == [])
    }

    @Test("an unknown element or kind is not checked, and neither is what no host can try")
    func notChecked() throws {
        let devices = """
            <warp/><disk type='tape'/><disk type='file'><lens/></disk><serial type='pty'/><video/>
            <serial type='tcp'><source mode='connect' host='log' service='23'/></serial>
            """
        #expect(
            try domain(devices, "<future/><perf/><features><acpi/></features>").notChecked == [
                "<disk> of type tape", "<future>", "<lens> in <disk>", "<perf>", "<warp>",
                "the server log:23",
            ]
        )
    }

    @Test(
        "a device binds by its address, and only one of its kind replaces it",
        arguments: [
            (
                "<hostdev type='pci'><source><address bus='0x1a' slot='0' function='0x1'/></source></hostdev>",
                "0000:1a:00.1", "0000:81:1f.0"
            ),
            (
                "<interface type='hostdev'><source><address type='pci' bus='3'/></source></interface>",
                "0000:03:00.0", "0001:04:00.2"
            ),
            (
                "<hostdev type='usb'><source><vendor id='0x46d'/><product id='0xc52b'/></source></hostdev>",
                "usb:046d:c52b", "usb:2.14"
            ),
            (
                "<hostdev type='usb'><source><address bus='1' device='4'/></source></hostdev>", "usb:1.4",
                "usb:1234:00ab"
            ),
            (
                "<hostdev type='scsi'><source><adapter name='scsi_host2'/><address unit='1'/></source></hostdev>",
                "scsi:2:0:0:1", "scsi:10:0:3:12"
            ),
            ("<hostdev type='mdev'><source><address uuid='A-1'/></source></hostdev>", "mdev:a-1", "mdev:b-2"),
            (
                "<interface type='direct'><source dev='eth3' mode='passthrough'/></interface>", "eth3",
                "eno1.7"
            ),
            (
                "<parallel type='dev'><source path='/dev/parport0'/></parallel>", "/dev/parport0",
                "/dev/parport1"
            ),
            ("<tpm><backend type='passthrough'/></tpm>", "/dev/tpm0", "/dev/tpm1"),
        ]
    )
    func devices(element: String, own: String, other: String) throws {
        let domain = try domain(element)
        #expect(domain.ties.map(\.description) == [own])
        #expect(try domain.replacingDevices([own: other, other: own]).ties.map(\.description) == [other])
        var recorded = try #require(RecordedDomain(text: domain.tree.document))
        func history(_ domain: DomainXML) -> DomainHistory {
            var (snapshot, inactive) = (XMLTree("domainsnapshot"), domain.tree)
            inactive.name = "inactiveDomain"
            snapshot.children = [domain.tree, inactive]
            var history = DomainHistory()
            history.snapshots = [snapshot.document]
            return history
        }
        recorded.set(history(domain))
        try recorded.replaceDevices([own: other])
        #expect(
            recorded.snapshots.map(\.document) == history(try domain.replacingDevices([own: other])).snapshots
        )
        let unfit = own == "eth3" ? "/dev/ttyS0" : "eth0"
        #expect(throws: DomainXMLError.unfitDevice(own, replacement: unfit)) {
            try domain.replacingDevices([own: unfit])
        }
    }

    @Test("an optional or emulated device binds nothing")
    func optional() throws {
        let devices = """
            <hostdev type='usb'><source startupPolicy='optional'><vendor id='1'/><product id='2'/></source></hostdev>
            <smartcard mode='passthrough' type='spicevmc'/><interface type='direct'><source dev='eth0'/></interface>
            """
        #expect(try domain(devices).ties.isEmpty)
    }

    @Test("fixed ports and addresses are claims; those that libvirt chooses are not")
    func claims() throws {
        let devices = """
            <graphics type='vnc' port='5900' autoport='yes' websocket='5700'/><graphics type='spice' port='5901'/>
            <serial type='tcp'><source mode='bind' service='4555'/></serial><vsock><cid auto='no' address='7'/></vsock>
            <interface type='direct'><mac address='52:54:00:00:00:AA'/><target dev='macvtap0'/></interface>
            <interface type='bridge'><mac address='52:54:00:00:00:bb'/><target dev='web0'/></interface>
            """
        #expect(
            try domain(devices).claims == [
                "the TCP port 4555", "the TCP port 5700", "the TCP port 5901",
                "the macvtap address 52:54:00:00:00:aa", "the tap device web0", "the vsock address 7",
            ]
        )
    }

    @Test("an interface that gets its address from libvirt is recorded once")
    func chosenAddress() throws {
        var recorded = try #require(RecordedDomain(text: domain("<interface type='user'/>").tree.document))
        let live = try domain("<interface type='user'><mac address='52:54:00:00:00:01'/></interface>")
        recorded.update(live.tree, state: nil, isStoredCurrent: false)
        #expect(recorded.next == live.tree && recorded.stored == live.tree)
    }
}
