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
        recorded.update(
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
        recorded.update(live.next, state: nil, isStoredCurrent: false)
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
        recorded.update(try with("vdc").next, state: nil, isStoredCurrent: true)
        let disks = recorded.next["devices"]?.all("disk") ?? []
        #expect(
            disks.count == 3 && disks.filter { $0["address"] != nil }.map { DomainDisk($0).target } == ["vdb"]
        )
        #expect(recorded.stored == (try with("vdb")).stored)
    }

    /// The result of comparing `stored` with each state of a guest that was started with the first one.
    private func follow(_ stored: RecordedDomain, _ states: RecordedDomain...) -> RecordedDomain? {
        states.reduce(states.first) { former, live in
            var recorded = stored
            recorded.update(live.next, state: nil, isStoredCurrent: true, former: former)
            return RecordedDomain(text: recorded.text)
        }
    }

    @Test func aDiskWithAnEditedTargetIsThereOnceAndFollowsItsCopy() throws {
        let result = try follow(domain(["vda": "sda"]), domain(), domain(["/base": "/copy"]))
        #expect(result?.next == (try domain(["vda": "sda", "/base": "/copy"])).next)
    }

    @Test(
        "a device that an edit has replaced or removed does not come back",
        arguments: [
            ("<interface><mac address='a'/></interface>", "<interface><mac address='b'/></interface>"),
            ("<disk><source file='/x'/><target dev='vdb'/></disk>", ""),
            (
                "<disk device='cdrom'><target dev='hdc'/></disk>",
                "<disk device='cdrom'><target dev='sda'/></disk>"
            ),
            (
                "<disk><source file='/x'/><target dev='vdb'/></disk>"
                    + "<disk><source file='/y'/><target dev='vdc'/></disk>",
                "<disk><source file='/y'/><target dev='vdb'/></disk>"
            ),
        ]
    )
    func pendingEdit(running: String, edited: String) throws {
        let live = try domain(["</devices>": running + "</devices>"])
        let stored = try domain(["</devices>": edited + "</devices>"])
        #expect(follow(stored, live, live)?.next == stored.next)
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

    @Test func textAndNamespacesSurviveWriting() throws {
        let tree = try XMLTree(
            parsing: "<a xmlns:q='urn:q'><q:b q:c=\"it's &lt;ü&#10;\">x &amp; <![CDATA[<y>]]>\n</q:b></a>"
        )
        #expect(tree["q:b"]?.text == "x & <y>\n" && tree["q:b"]?.attributes == ["q:c": "it's <ü\n"])
        #expect(try XMLTree(parsing: tree.document) == tree)
    }
}
