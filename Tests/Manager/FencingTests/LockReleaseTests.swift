import DaemonAPI
import ManagerAPI
import ManagerCore
import Mounts
import PoolModel
import StorageAccess
import Testing

@Suite("The disk locks of a dead host")
struct LockReleaseTests {
    private var bench = AgentBench([])
    private var reports: [Int: ManagerReport] = [:]
    private var decider = LockReleaseDecider()
    private var notices: [PoolAlert] = []

    private static func mounts(_ host: String, _ options: String = "vers=4.2,proto=tcp,sec=sys") -> [NFSMount]
    {
        let table = """
            22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
            90 22 0:51 / /srv/my\\040disks rw shared:7 - nfs4 nas:/disks rw,\(options),addr=10.0.0.9
            91 22 0:52 / /srv/iso ro - nfs4 nas:/iso ro,\(options),addr=10.0.0.9
            """
        return OwnMounts.nfsMounts(in: MountTable(text: table), hostName: host, identifier: nil)
    }

    /// lab2 is certified dead, and all hosts mount two exports of one server.
    init() {
        for row in 0..<3 {
            var report = ManagerReport(host: row, boot: "b")
            (report.number, report.facts) = (4, HostFacts(daemonError: ""))
            report.facts?.nfsMounts = LockReleaseTests.mounts("lab\(row + 1)")
            reports[row] = report
        }
        bench.lose()
        bench.incarnations.hosts[1].isCertified = true
    }

    private mutating func due(after seconds: Double = 0.5) -> [LockReleaseDecider.Target] {
        bench.pass(seconds)
        return decider.due(bench.incarnations, reports, now: bench.now, into: &notices)
    }

    @Test("the master takes over each client of a dead host once")
    mutating func once() throws {
        let targets = due()
        #expect(
            targets.compactMap(\.nfs).map { "\($0.name) at \($0.server):\($0.port)" } == [
                "Linux NFSv4.2 lab2 at 10.0.0.9:2049"
            ]
        )
        let meanwhile = due()
        #expect(meanwhile.isEmpty)
        let notice = decider.ended(try #require(targets.first), error: nil, now: bench.now)
        let later = due(after: 10)
        #expect(notice?.kind == .locksReleased && later.isEmpty && !decider.hasRetries)
    }

    @Test("never for a host that may be alive, has left, or is back", arguments: 0..<9)
    mutating func never(variant: Int) {
        runOnCeph("10.0.0.2:0/7", row: 1)
        switch variant {
        case 0: bench.incarnations.hosts[1].isCertified = false
        case 1: bench.incarnations.hosts[1].isMember = true
        case 2: bench.incarnations.hosts[1].reason = .left
        case 3: bench.incarnations.hosts[1].phase = .left
        case 4: bench.incarnations.hosts[1].newestNumber = 5
        case 5: bench.incarnations.master = "lab3"
        case 6: reports[1]?.number = 3
        case 7: bench.incarnations.hosts[1].lastSignNanoseconds = nil
        default: bench.pass(300)
        }
        let targets = due()
        #expect(targets.isEmpty && notices.isEmpty)
    }

    private mutating func runOnCeph(_ client: String, row: Int) {
        var guest = RunningGuest(name: client, orderID: nil, state: .running, memoryMiB: 1, detail: "")
        guest.cephClients = [CephClients(account: CephAccount(), addresses: [client])]
        reports[row]?.running.append(guest)
    }

    @Test("the RBD clients of a dead host are blocklisted together, unless another host reports one too")
    mutating func ceph() {
        reports[1]?.facts = nil
        let clients = CephClients(account: CephAccount(), addresses: ["10.0.0.2:0/7", "10.0.0.2:0/8"])
        for client in clients.addresses { runOnCeph(client, row: 1) }
        runOnCeph("10.0.0.3:0/9", row: 2)
        let targets = due()
        runOnCeph("10.0.0.2:0/8", row: 2)
        let shared = due()
        #expect(targets.map(\.client) == [.ceph(clients)])
        #expect(shared.isEmpty && notices.map(\.kind) == [.locksKept])
    }

    @Test("never for a name that another host has too")
    mutating func twins() {
        reports[2]?.facts?.nfsMounts = LockReleaseTests.mounts("lab2")
        let targets = due() + due()
        #expect(targets.isEmpty && notices.map(\.kind) == [.locksKept])
    }

    @Test(
        "NFSv3 gets a notice from the dead host's address, after the certificate, unless another host has it"
    )
    mutating func restartNotice() {
        for row in 0..<3 {
            var mount = LockReleaseTests.mounts("lab\(row + 1)", "vers=3,local_lock=none")[0]
            mount.ownAddress = "10.0.0.\(row + 1)"
            reports[row]?.facts?.nfsMounts = [mount]
        }
        bench.incarnations.hosts[1].isCertified = false
        let early = due()
        bench.incarnations.hosts[1].isCertified = true
        let targets = due()
        reports[2]?.facts?.nfsMounts?[0].ownAddress = "10.0.0.2"
        let shared = due()
        #expect(targets.compactMap(\.nfs).map { [$0.name, $0.source] } == [["lab2", "10.0.0.2"]])
        #expect(early.isEmpty && shared.isEmpty && notices.map(\.kind) == [.locksKept])
    }

    @Test("pool check warns of a lease of less than 60 s")
    func lease() {
        let text =
            "device nas:/iso mounted on /srv/my\\040iso with fstype nfs4\n"
            + "\tnfsv4:\tbm0=0x1,lease_time=90,lease_expired=0\n"
        #expect(OwnMounts.leases(in: text) == ["/srv/my iso": 90])
        var mount = LockReleaseTests.mounts("a")[1]
        let counts = [60, 59].map { seconds in
            mount.leaseSeconds = seconds
            return StorageFindings.about(disks: ["/srv/iso/x"], mounts: ["a": [mount]]).count
        }
        #expect(counts == [0, 1])
    }

    @Test("a refusal is tried five times, then alerted")
    mutating func retries() {
        var reported: [EventKind?] = []
        for _ in 0..<40 {
            for target in due() { reported.append(decider.ended(target, error: "no", now: bench.now)?.kind) }
        }
        #expect(reported == [nil, nil, nil, nil, .locksKept])
    }

    @Test("only a plain NFSv4.1 or 4.2 mount has a client name")
    func table() {
        #expect(LockReleaseTests.mounts("a").map(\.directory) == ["/srv/my disks", "/srv/iso"])
        let others = [
            "vers=3,proto=tcp,sec=sys", "vers=4.0,proto=tcp,sec=sys", "vers=4.2,proto=tcp,sec=krb5",
        ]
        for options in others + ["vers=4.2,proto=rdma,sec=sys", "vers=4.2,proto=tcp,sec=sys,xprtsec=tls"] {
            #expect(LockReleaseTests.mounts("a", options).map(\.client) == [nil, nil])
        }
        let line =
            "9 2 0:5 / /m rw - nfs4 n:/ vers=4.1,proto=tcp6,port=2050,sec=sys,clientaddr=fd::1,addr=fd::9"
        let mount = OwnMounts.nfsMounts(in: MountTable(text: line), hostName: "a", identifier: "id").first
        #expect(mount?.client == "Linux NFSv4.1 id/a" && mount?.server == "fd::9" && mount?.port == 2050)
    }

    @Test("pool check warns only about the mounts below the VM's disks")
    func findings() {
        let (good, old) = (LockReleaseTests.mounts("a"), LockReleaseTests.mounts("c", "vers=3"))
        let disks = ["/srv/iso/x.img"]
        #expect(
            StorageFindings.about(disks: disks, mounts: ["a": good, "b": LockReleaseTests.mounts("b")])
                .isEmpty
        )
        #expect(StorageFindings.about(disks: ["/srv/isolated"], mounts: ["c": old]).isEmpty)
        let texts = StorageFindings.about(disks: disks, mounts: ["a": good, "b": good, "c": old])
        #expect(
            texts.map { $0.prefix(28) } == ["on a, b, the NFS client has ", "on c, /srv/iso is mounted wi"]
        )
    }

    private func reply(_ words: [UInt32]) -> [UInt8] {
        ([0x8000_0000 | UInt32(words.count * 4)] + words).flatMap { word in
            (0..<4).reversed().map { UInt8(word >> ($0 * 8) & 0xFF) }
        }
    }

    @Test("a reply that is refused, cut short or for another request ends the take-over")
    func replies() throws {
        var talk = NFSTakeOver(client: "c", minorVersion: 1, verifier: 100)
        let good: [UInt32] = [142, 1, 0, 0, 0, 0, 0, 0, 1, 42, 0, 7, 8, 1]
        let changes: [(Int, UInt32)] = [(0, 9), (2, 1), (4, .max), (5, 2), (6, 10017), (7, .max), (9, 43)]
        let bad = changes.map { index, word in good.enumerated().map { $0 == index ? word : $1 } }
        for words in bad + good.indices.map({ Array(good.prefix($0)) }) {
            #expect(throws: NFSTakeOver.Failure.self) { try talk.advance(reply(words)) }
        }
        #expect(NFSTakeOver.isWhole(reply(good)) && !NFSTakeOver.isWhole(reply(good).dropLast()))
        try talk.advance(reply(good))
        #expect(talk.step == .createSession && !talk.hasReleased)
    }
}

extension LockReleaseDecider.Target {
    fileprivate var nfs: DiskClient.NFS? {
        if case .nfs(let client) = self.client { client } else { nil }
    }
}
