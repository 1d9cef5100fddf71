import Hypervisors
import Testing

@Suite("A recorded definition follows the live one, and keeps pending edits")
struct RecordedDomainTests {
    private static let plain = """
        <domain type='kvm'><name>a</name><memory>100</memory><cpu mode='host-model'/><devices>
        <disk><driver type='raw' cache='none'/><source file='/base'/><target dev='vda'/></disk></devices></domain>
        """

    private func domain(_ changes: [String: String] = [:], from text: String = plain) throws -> RecordedDomain
    {
        RecordedDomain(try XMLTree(parsing: changes.reduce(text) { $0.replacing($1.key, with: $1.value) }))
    }

    @Test func aSnapshotIsFollowedAndTheHostsProcessorIsNot() throws {
        let live = try domain(["/base": "/overlay", "host-model": "custom"])
        #expect(try domain().following(live).text == domain(["/base": "/overlay"]).text)
    }

    @Test func anEditOutlastsASnapshotAndEndsWithTheNextStart() throws {
        let edited = try domain().replaced(by: domain(["100": "200", "none": "writeback"]))
        let live = try domain(["/base": "/overlay", "raw": "qcow2"])
        let text = edited.following(live).text
        for part in [">200<", "writeback", "/overlay", "qcow2"] { #expect(text.contains(part)) }
        #expect(try domain(from: text).following(live).text == text)
        let later = try domain(from: text).following(domain(["200": "300"], from: text)).text
        #expect(later.contains(">300<") && !later.contains("holdfast:part"))
    }

    @Test func onlyWhatChangesInAStaleStoredDefinitionIsTaken() throws {
        let edit = (from: try domain(["none": "stale"]), to: try domain(["none": "stale", "100": "200"]))
        let once = try domain().following(domain(), edit: edit)
        #expect(once.text.contains(">200<") && !once.text.contains("stale"))
        #expect(try once.following(domain(), edit: edit).text == once.text)
        #expect(try once.following(domain()).text == once.text)
    }

    @Test func anEditedDeviceGivesUpAnAddressThatAHotPluggedOneHas() throws {
        func with(_ target: String) throws -> RecordedDomain {
            let disk = "<disk><target dev='\(target)'/><address type='pci' slot='0x05'/></disk>"
            return try domain(["</devices>": disk + "</devices>"])
        }
        let edit = (from: try domain(), to: try with("vdb"))
        let next = try domain().following(with("vdc"), edit: edit)
        let disks = try XMLTree(parsing: next.text)["devices"]?.all("disk") ?? []
        #expect(
            disks.count == 3 && disks.filter { $0["address"] != nil }.map { DomainDisk($0).target } == ["vdc"]
        )
        #expect(try next.following(with("vdc"), edit: edit).text == next.text)
    }

    @Test func textAndNamespacesSurviveWriting() throws {
        let tree = try XMLTree(
            parsing: "<a xmlns:q='urn:q'><q:b q:c=\"it's &lt;ü&#10;\">x &amp; <![CDATA[<y>]]>\n</q:b></a>"
        )
        #expect(tree["q:b"]?.text == "x & <y>\n" && tree["q:b"]?.attributes == ["q:c": "it's <ü\n"])
        #expect(try XMLTree(parsing: tree.document) == tree)
    }
}
