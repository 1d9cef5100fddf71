import DaemonAPI
import DaemonRules
import FoundationEssentials
import Health
import LinuxPlatform
import LivesetEngine
import PoolModel
import PortGate
import Testing

@Suite("The way back from behind a closed gate")
struct GateTests {
    @Test("a link that is down takes no proof away, but peers that hear uncounted heartbeats do")
    func heartbeats() {
        var (proof, now) = (HeartbeatProof(), MonotonicInstant(nanoseconds: 0))
        func holds(count: UInt64, isHeard: Bool, for seconds: Int) -> [Bool] {
            (0..<seconds).map { _ in
                now = now + .seconds(1)
                return proof.holds(count: count, isHeard: isHeard, lag: .seconds(10), now: now)
            }
        }
        #expect(!holds(count: 0, isHeard: true, for: 5).contains(true))
        #expect(!holds(count: 1, isHeard: true, for: 10).contains(false))
        #expect(!holds(count: 1, isHeard: false, for: 600).contains(false))
        #expect(holds(count: 1, isHeard: true, for: 12).last == false)
        #expect(!holds(count: 1, isHeard: false, for: 5).contains(true))
        #expect(holds(count: 2, isHeard: true, for: 1) == [true])
    }

    @Test func sshPorts() throws {
        let etc = "/tmp/holdfast-etc-\(KernelRandom.bits64())"
        defer { try? FileManager.default.removeItem(atPath: etc) }
        #expect(GateSurvey.sshPorts(etc: etc) == [22])
        let files = [
            "ssh/sshd_config":
                "#Port 1\nListenAddress 10.0.0.1:2200\nListenAddress [fd00::1]:2201\nListenAddress fd00::2\n",
            "systemd/system/ssh.socket.d/port.conf": "[Socket]\nListenStream=\nListenStream=2202\n",
        ]
        for (name, text) in files {
            let url = URL(filePath: "\(etc)/\(name)")
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(),
                withIntermediateDirectories: true
            )
            try Data(text.utf8).write(to: url)
        }
        #expect(GateSurvey.sshPorts(etc: etc) == [22, 2200, 2201, 2202])
    }

    @Test func connectionsThatHaveBackedOff() {
        let table = """
              sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
               0: 0300000A:0400 0100000A:2A39 01 00000010:00000000 04:00000A00 00000000     0        7 5 1
               1: 0300000A:0401 0100000A:2A39 01 00000010:00000000 01:00000014 00000000     0        0 6 1
               2: 000000FD000000000000000003000000:0402 000000FD000000000000000001000000:0801 01 00000010:00000000 \
            01:00000A00 0000000A 0 0 0 1
            """
        let ends = TCPConnection.backedOff(in: table).map { "\($0) \($1)" }
        #expect(ends == ["10.0.0.3:1024 10.0.0.1:10809", "[fd00::3]:1026 [fd00::1]:2049"])
    }

    private func conditions(_ change: (inout EngineStatus) -> Void) -> [Condition] {
        var (status, report) = (StatusFixture.member(), StatusReport())
        change(&status)
        (report.host, report.statefile.path) = ("a", "/dev/mapper/ha")
        report.fill(status, hosts: ["a", "b", "c"], now: StatusFixture.now)
        return report.conditions(with: [])
    }

    @Test(arguments: [
        (false, HostPhase.member, "it hears no other host"), (true, .member, "do not answer its heartbeats"),
        (true, .joining, "b left the pool"),
    ])
    func anIsolatedHostSaysWhy(isHeard: Bool, phase: HostPhase, cause: String) {
        let found = conditions {
            $0.isolatedSince = StatusFixture.now
            ($0.peers[HostIndex(1)].isHeard, $0.peers[HostIndex(1)].phase) = (isHeard, phase)
        }
        #expect(found.map(\.code) == [.isolated] && found[0].text().contains(cause))
        #expect(found[0].text().contains("gate cuts its path") && found[0].remedy.contains("host fence a"))
    }

    @Test(arguments: [false, true])
    func aHostThatMayBeOffIsNotSaidToRun(mayBeOff: Bool) {
        let found = conditions {
            var peer = $0.peers[HostIndex(1)]
            (peer.isHeard, peer.isStorageLive, peer.mayBeOff) = (false, true, mayBeOff)
            $0.peers[HostIndex(1)] = peer
        }
        #expect(found.contains { $0.code == .heartbeatsLost } != mayBeOff)
    }
}
