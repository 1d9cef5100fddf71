import ManagerAPI
import PoolModel
import Testing

@testable import Hypervisors

@Suite("Hosts probe the segments of their VMs")
struct SegmentProbeTests {
    private let start = MonotonicInstant.distantPast + .seconds(100_000)
    private let digest: KeyedDigest = { ContentHash.of("key \($0)") }

    private func tap(_ host: Int) -> SegmentExchange {
        var tap = SegmentExchange(host: host, address: [0xFE, 0x48, 0, 0, 0, UInt8(host)])
        (tap.forwardingSince, tap.fullSize) = (start, 9000)
        return tap
    }

    /// Runs two taps on a link that carries packets of up to `mtu` bytes.
    private func run(_ taps: inout [SegmentExchange], seconds: Range<Int>, mtu: Int) {
        for second in seconds {
            let now = start + .seconds(Double(second))
            for index in taps.indices where taps[index].dueAt <= now {
                var queue = [
                    (index, taps[index].beginRound(nonce: UInt64(second * 2 + index), now: now).frame)
                ]
                while let (from, frame) = queue.popLast() {
                    guard frame.size <= mtu else { continue }
                    queue += taps[1 - from].receive(frame, now: now).map { (1 - from, $0.frame) }
                }
            }
        }
    }

    @Test(
        "a smaller MTU passes only the short frame, and a cut shows after a minute",
        arguments: [1500, 9000]
    )
    func reach(mtu: Int) {
        var taps = [tap(0), tap(63)]
        run(&taps, seconds: 0..<1, mtu: mtu)
        #expect(taps[0].reach(now: start) == (mtu == 9000 ? 1 << 63 : 0, 1 << 63, false))
        run(&taps, seconds: 1..<5, mtu: mtu)
        run(&taps, seconds: 5..<50, mtu: 0)
        #expect(taps[1].reach(now: start + .seconds(50)) == (mtu == 9000 ? 1 : 0, 1, true))
        #expect(taps[1].reach(now: start + .seconds(65)) == (0, 0, true))
    }

    @Test("a changed frame, another segment's frame and an old answer count for nothing")
    func forgery() {
        let frame = ProbeFrame(
            isAnswer: true,
            host: 1,
            source: [0xFE, 0x48, 1, 2, 3, 4],
            nonce: 7,
            size: 1500
        )
        let bytes = frame.bytes(to: ProbeFrame.broadcast, segment: "br0", digest)
        #expect(bytes.count == 1514 && ProbeFrame(bytes[...], segment: "br0", digest) == frame)
        #expect(ProbeFrame(bytes[...], segment: "br1", digest) == nil)
        #expect(ProbeFrame(bytes[...], segment: "br0") { ContentHash.of("other key \($0)") } == nil)
        for length in 0..<bytes.count {
            #expect(ProbeFrame(bytes.prefix(length), segment: "br0", digest) == nil)
        }
        for index in 42..<100 {
            var changed = bytes
            changed[index] ^= 1
            #expect(ProbeFrame(changed[...], segment: "br0", digest) == nil)
        }
        var tap = tap(0)
        _ = tap.beginRound(nonce: 8, now: start)
        _ = tap.receive(ProbeFrame(isAnswer: true, host: 1, source: frame.source, nonce: 7), now: start)
        #expect(tap.reach(now: start).small == 0)
    }

    @Test("an interface's VLAN comes before that of its port group, and that before the network's")
    func vlans() throws {
        let network = try XMLTree(
            parsing: """
                <network><forward mode='bridge'/><bridge name='br0'/><vlan><tag id='1'/></vlan><portgroup name='a'/>
                <portgroup name='b'><vlan trunk='yes'><tag id='3'/><tag id='2'/></vlan></portgroup></network>
                """
        )
        for (name, tags) in [
            "lan": [1], "lan/portgroup=a": [1], "lan/portgroup=b": [2, 3], "lan/vlan=9": [9],
        ] {
            let segment = NetworkSegment(name: name)
            #expect(segment.name == name)
            #expect(try BridgePort.all(of: segment, network: network).map(\.vlan) == tags)
        }
    }
}
