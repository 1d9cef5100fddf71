import Hypervisors
import Testing

@Suite("Network disks and volumes")
struct DiskServersTests {
    private func domain(_ disks: String) throws -> DomainXML {
        try DomainXML(
            "<domain><name>db</name><uuid>5b1c1f3e-0000-4000-8000-000000000001</uuid>"
                + "<memory>16384</memory><devices>\(disks)</devices></domain>"
        )
    }

    @Test(
        arguments: [
            ("iscsi", "<host name='a'/>", "tcp:a:3260"),
            ("nbd", "<host name='a'/>", "tcp:a:10809"),
            ("nbd", "<host name='fd00::1' port='99'/>", "tcp:fd00::1:99"),
            (
                "rbd", "<host name='a'/><host name='b' port='6790'/>",
                "ceph:a:3300 or ceph:a:6789 or ceph:b:6790"
            ),
            (
                "gluster", "<host name='a' port='0'/><host name='b' transport='tcp'/>",
                "tcp:a:24007 or tcp:b:24007"
            ),
            ("nfs", "<host name='a'/>", "tcp:a:2049"),
            ("https", "<host name='a'/>", "tcp:a:443"),
            ("rbd", "<config file='/etc/ceph/ceph.conf'/>", nil),
            ("gluster", "<host name='a'/><host transport='unix' socket='/s'/>", nil),
            ("gluster", "<host name='a' transport='rdma'/>", nil),
            ("tftp", "<host name='a' port='69'/>", nil),
        ] as [(String, String, String?)]
    )
    func serversAreProbedIfAllUseTCP(kind: String, hosts: String, servers: String?) throws {
        #expect(
            try domain("<disk><source protocol='\(kind)'>\(hosts)</source></disk>").diskServers.first
                == servers
        )
        let pool = try XMLTree(parsing: "<pool type='\(kind)'><source>\(hosts)</source></pool>")
        #expect(DiskServers.text(ofPool: pool) == servers)
    }

    @Test func backingImagesCountAndISOsDoNot() throws {
        let domain = try domain(
            """
            <disk><source pool='p' volume='top'/>
            <backingStore><source protocol='nbd'><host name='a'/></source></backingStore></disk>
            <disk device='cdrom'><source protocol='http'><host name='b'/></source></disk>
            <disk device='cdrom'><source pool='p' volume='iso'/></disk>
            """
        )
        #expect(domain.diskServers == ["tcp:a:10809"])
        #expect(domain.volumes.map(\.identity) == ["volume p/top"])
    }

    @Test func aVolumeDoesNotGetTheBackingImageOfAnother() throws {
        let state = try domain(
            """
            <disk><source pool='p' volume='a'/><target dev='a'/>
            <backingStore><source file='/base'/></backingStore></disk>
            <disk><source pool='p' volume='b'/><target dev='b'/></disk>
            """
        )
        var recorded = try #require(RecordedDomain(text: state.tree.document))
        recorded.update(state.tree, state: state, isStoredCurrent: true)
        #expect(try DomainXML(recorded.text).disks.map(\.chain) == [["/base"], []])
    }
}
