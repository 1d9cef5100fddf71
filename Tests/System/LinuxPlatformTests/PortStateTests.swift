import Glibc
import LabPlatform
import LinuxPlatform
import NodeRuntime
import PoolModel
import Synchronization
import Testing

/// Real ports in a network namespace of the test's own.
@Suite(.enabled(if: geteuid() == 0, "a network namespace needs root")) struct PortStateTests {
    /// Runs `body` on a thread in a new namespace; what it starts is there as well.
    private static func inOwnNetwork(_ body: @escaping @Sendable () throws -> Void) throws {
        let name = "hf-test-\(UInt32.random(in: 0...UInt32.max))"
        try ip("ip netns add \(name)")
        let failure = Failure()
        let thread = try PlatformThread.start(name: "hf-test-netns") {
            do {
                try Namespaces.enterNetwork(name)
                try body()
            } catch {
                failure.error.withLock { $0 = error }
            }
        }
        thread.join()
        try ip("ip netns del \(name)")
        if let error = failure.error.withLock({ $0 }) { throw error }
    }

    private final class Failure: Sendable { let error = Mutex<(any Error)?>(nil) }

    private static func ip(_ commands: String) throws {
        let shell = try ChildProcess.start("/bin/sh", ["-c", commands], errors: 2)
        #expect(shell.ending(deadline: BootClock().now() + .seconds(120)) == .exited(status: 0))
    }

    /// What the watch says once the ports are in these states.
    private static func verdict(_ watch: inout CarrierMonitor, once states: [PortState]) throws -> Bool? {
        var verdict: Bool?
        let end = BootClock().now() + .seconds(120)
        while watch.states != states, BootClock().now() < end {
            verdict = watch.observe() ?? verdict
            BootClock().sleep(until: BootClock().now() + .milliseconds(5))
        }
        #expect(watch.states == states)
        return verdict
    }

    @Test func linksAreLostOnlyWhenEveryNetworkHasLostItsCarrier() throws {
        try Self.inOwnNetwork {
            for port in 0...1 {
                try Self.ip(
                    "ip link add eth\(port) up type veth peer name far\(port) && ip link set far\(port) up"
                )
            }
            var watch = try CarrierMonitor(networks: [["eth0"], ["eth1"]])
            let steps: [(String, [PortState])] = [
                ("far0 down", [.down, .up]), ("far1 down", [.down, .down]), ("far0 up", [.up, .down]),
            ]
            for (change, states) in steps {
                try Self.ip("ip link set \(change)")
                _ = try Self.verdict(&watch, once: states)
                let areAllDown = watch.areAllDown
                #expect(areAllDown == !states.contains(.up))
            }
        }
    }

    @Test func onlyAPortThatHadACarrierSpeaksAgainstThisHost() throws {
        try Self.inOwnNetwork {
            try Self.ip("ip link add eth0 type veth peer name far0")
            var watch = try CarrierMonitor(networks: [["eth0"]])
            #expect(try Self.verdict(&watch, once: [.unused]) == true)
            try Self.ip("ip link set eth0 up && ip link set far0 up")
            #expect(try Self.verdict(&watch, once: [.up]) == nil)
            try Self.ip("ip link set far0 down")
            #expect(try Self.verdict(&watch, once: [.down]) == false)
            // A daemon that is restarted now knows it as well.
            var later = try CarrierMonitor(networks: [["eth0"]])
            #expect(try Self.verdict(&later, once: [.down]) == false)
            try Self.ip("ip link set eth0 down && ip link set eth0 name eth1")
            #expect(try Self.verdict(&watch, once: [.missing]) == true)
            try Self.ip("ip link set eth1 name eth0 && ip link set eth0 up")
            #expect(try Self.verdict(&watch, once: [.down]) == false)
            try Self.ip("ip link del eth0")
            #expect(try Self.verdict(&watch, once: [.missing]) == true)
        }
    }

    @Test func onePortOfABondIsEnough() throws {
        try Self.inOwnNetwork {
            try Self.ip(
                """
                for n in 0 1; do
                  ip link add eth$n type veth peer name far$n && ip link set eth$n up && ip link set far$n up
                done
                """
            )
            var watch = try CarrierMonitor(networks: [["eth0", "eth1"]])
            #expect(try Self.verdict(&watch, once: [.up, .up]) == true)
            try Self.ip("ip link set far0 down")
            #expect(try Self.verdict(&watch, once: [.down, .up]) == nil)
            try Self.ip("ip link set far1 down")
            #expect(try Self.verdict(&watch, once: [.down, .down]) == false)
        }
    }

    @Test func heartbeatsGoOverLinkLocalAddressesAlsoOnceThePortWasMadeAnew() throws {
        try Self.inOwnNetwork {
            let make = """
                ip link add eth0 type veth peer name far0 && ip link set eth0 up && ip link set far0 up &&
                ip addr add fe80::1/64 dev eth0 nodad && ip addr add fe80::2/64 dev far0 nodad
                """
            try Self.ip(make)
            func transport(_ own: UInt8, _ zone: String, peer: UInt8) throws -> UDPTransport {
                func address(_ last: UInt8) throws -> SocketAddress {
                    let bytes: [UInt8] = [0xFE, 0x80] + Array(repeating: 0, count: 13) + [last]
                    return try #require(SocketAddress(bytes: bytes, port: 694, zone: zone))
                }
                let peers = [HostIndex(1): try address(peer)]
                return try UDPTransport([NetworkEndpoint(name: "a", bind: try address(own), peers: peers)])
            }
            var near = try transport(1, "eth0", peer: 2)
            var far = try transport(2, "far0", peer: 1)
            let arrives = Self.arrives(&near, &far)
            #expect(arrives)
            try Self.ip("ip link del eth0 && ip link add spare type veth && \(make)")
            let arrivesAgain = Self.arrives(&near, &far)
            #expect(arrivesAgain)
        }
    }

    /// Whether a datagram comes over, both sides sending again and again.
    private static func arrives(_ near: inout UDPTransport, _ far: inout UDPTransport) -> Bool {
        var buffer = [UInt8](repeating: 0, count: 16)
        let end = BootClock().now() + .seconds(120)
        while BootClock().now() < end {
            let datagram: [UInt8] = [1, 2, 3]
            _ = near.send(datagram.span, to: HostIndex(1), over: 0)
            _ = far.send(datagram.span, to: HostIndex(1), over: 0)
            BootClock().sleep(until: BootClock().now() + .milliseconds(20))
            var room = buffer.mutableSpan
            if let received = far.receive(into: &room) { return received.addressOwner == HostIndex(1) }
        }
        return false
    }
}
