import ManagerAPI
import StorageAccess
import Testing

@Suite("Whether an NFS server can shut a guest out")
struct NFSFenceRuleTests {
    private static let locked = "pos:\t0\nino:\t77\nlock:\t1: OFDLCK ADVISORY  READ -1 00:33:77 100 101\n"

    private func fence(
        _ options: String = "vers=4.2,proto=tcp,sec=sys,local_lock=none",
        minor: UInt32 = 51,
        recovers: Bool = false,
        open: String = NFSFenceRuleTests.locked
    ) -> Result<DiskFence, EarlyStartObstacle> {
        let table = """
            22 1 8:1 / / rw - ext4 /dev/sda1 rw
            90 22 0:51 / /srv rw - nfs4 nas:/disks rw,\(options),addr=10.0.0.9
            91 90 0:52 / /srv/local rw - tmpfs none rw
            """
        var rule = NFSFenceRule(mountTable: table, hostName: "host2", identifier: nil)
        rule.recoversLostLocks = recovers
        return Result { () throws(EarlyStartObstacle) in
            try rule.fence(of: "/srv/db", device: (0, minor), inode: 77, openFiles: ["pos:\t0\n", open])
        }
    }

    @Test("a locked file on NFSv4.2 has a fence")
    func usable() {
        let client = "Linux NFSv4.2 host2"
        #expect(fence() == .success(.nfs(server: "10.0.0.9", port: 2049, client: client, minorVersion: 2)))
    }

    @Test("each obstacle is named")
    func obstacles() {
        let cases = [
            (fence(minor: 52), "is not on NFS"), (fence("vers=3,proto=tcp,sec=sys"), "is on NFSv3"),
            (fence("vers=4.1,proto=tcp,sec=sys,local_lock=all"), "local_lock=all"),
            (fence(recovers: true), "recover_lost_locks=0"), (fence(open: "ino:\t77\n"), "holds no lock"),
            (fence(open: "lock:\t1: OFDLCK ADVISORY  READ -1 00:33:78 100 101\n"), "holds no lock"),
        ]
        for (result, phrase) in cases {
            let error = #expect(throws: EarlyStartObstacle.self) { try result.get() }
            #expect(error?.description.contains(phrase) == true)
        }
    }
}
