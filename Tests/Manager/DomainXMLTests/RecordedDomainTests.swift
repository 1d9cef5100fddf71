import Hypervisors
import Testing

@Suite("A recorded definition holds the stored one, what the guest uses, and its snapshots")
struct RecordedDomainTests {
    private static let plain = """
        <domain type='kvm'><name>a</name><memory>100</memory><cpu mode='host-model'/><devices>
        <disk><driver type='raw' cache='none'/><source file='/base'/><target dev='vda'/></disk></devices></domain>
        """

    private func domain(_ changes: [String: String] = [:]) throws -> RecordedDomain {
        try #require(
            RecordedDomain(text: changes.reduce(Self.plain) { $0.replacing($1.key, with: $1.value) })
        )
    }

    @Test func aRestartTakesPendingEditsAndTheDiskThatTheGuestWrites() throws {
        let edits = ["100": "200", "none": "writeback"]
        var recorded = try domain(edits)
        recorded.follow(
            try domain(["/base": "/overlay", "host-model": "custom"]).next,
            state: nil,
            isStoredCurrent: true
        )
        #expect(recorded.next == (try domain(edits.merging(["/base": "/overlay"]) { $1 })).next)
        #expect(recorded.stored == (try domain(edits)).stored)
        #expect(RecordedDomain(text: recorded.text) == recorded)
    }

    @Test func aStoredDefinitionThatIsNotReadFollowsTheGuestsDisk() throws {
        var recorded = try domain()
        let live = try domain(["/base": "/overlay", "raw": "qcow2"])
        recorded.follow(live.next, state: nil, isStoredCurrent: false)
        #expect(recorded == live)
    }

    @Test func aHotPluggedDiskComesBackAndGivesUpATakenAddress() throws {
        func with(_ target: String) throws -> RecordedDomain {
            try domain([
                "</devices>":
                    "<disk><target dev='\(target)'/><address type='pci' slot='0x05'/></disk></devices>"
            ])
        }
        var recorded = try with("vdb")
        recorded.follow(try with("vdc").next, state: nil, isStoredCurrent: true)
        let disks = recorded.next["devices"]?.all("disk") ?? []
        #expect(
            disks.count == 3 && disks.filter { $0["address"] != nil }.map { DomainDisk($0).target } == ["vdb"]
        )
        #expect(recorded.stored == (try with("vdb")).stored)
    }

    @Test func parentsComeFirstAndLibvirtNeverSeesTheExtras() throws {
        var (recorded, history) = (
            try domain(["<memory>": "<uuid>\(String(repeating: "a", count: 32))</uuid><memory>"]),
            DomainHistory()
        )
        history.snapshots = [("a", "b"), ("b", "c"), ("c", "gone")].map {
            "<domainsnapshot><name>\($0)</name><parent><name>\($1)</name></parent></domainsnapshot>"
        }
        history.current = "a"
        recorded.set(history)
        let read = try #require(RecordedDomain(text: recorded.text))
        #expect(read.snapshots.map { $0["name"]?.text } == ["c", "b", "a"] && read.currentSnapshot == "a")
        #expect(try DomainXML(recorded.text).tree == recorded.next)
    }

    @Test func theMarkOfAnEarlierBuildIsDropped() throws {
        let mark = "<metadata><holdfast:edits xmlns:holdfast='urn:holdfast:1' serial='2'/></metadata>"
        #expect(try domain(["<memory>": mark + "<memory>"]) == domain())
    }

    @Test func textAndNamespacesSurviveWriting() throws {
        let tree = try XMLTree(
            parsing: "<a xmlns:q='urn:q'><q:b q:c=\"it's &lt;ü&#10;\">x &amp; <![CDATA[<y>]]>\n</q:b></a>"
        )
        #expect(tree["q:b"]?.text == "x & <y>\n" && tree["q:b"]?.attributes == ["q:c": "it's <ü\n"])
        #expect(try XMLTree(parsing: tree.document) == tree)
    }
}
