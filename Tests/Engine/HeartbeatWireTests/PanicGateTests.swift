import ByteFormat
import HeartbeatWire
import MessageAuthentication
import PoolModel
import Testing

@Suite("The gate for the console lines of a failing kernel")
struct PanicGateTests {
    private static let (own, peer) = (HostIndex(0), HostIndex(1))

    private struct Bench {
        var gate = PanicGate(own: own)

        static func authenticator(_ fill: UInt8 = 7) throws -> HMACAuthenticator {
            HMACAuthenticator(current: try GateBench.key(fill))
        }

        static func port(run: UInt64, to receiver: HostIndex = own, key: UInt8 = 7) throws -> UInt16 {
            var authenticator = try authenticator(key)
            return PanicGate.port(of: RunNonce(run), from: peer, to: receiver, authenticator: &authenticator)
        }

        mutating func admit(_ port: UInt16, run: UInt64) throws -> PanicGate.Verdict {
            var authenticator = try Bench.authenticator()
            return gate.admit(from: peer, port: port, run: RunNonce(run), authenticator: &authenticator)
        }
    }

    @Test("only the first line of a run is a notice")
    func once() throws {
        var bench = Bench()
        #expect(try bench.admit(Bench.port(run: 5), run: 5) == .notice)
        #expect(try bench.admit(Bench.port(run: 5), run: 5) == .repeated)
        #expect(try bench.admit(Bench.port(run: 6), run: 6) == .notice)
    }

    @Test("a forger who tries every port gets no notice")
    func oneGuess() throws {
        var bench = Bench()
        for port in UInt16.min...UInt16.max { #expect(try bench.admit(port, run: 5) != .notice) }
    }

    @Test("the port of another run, receiver or key is wrong")
    func otherPorts() throws {
        for port in try [
            Bench.port(run: 4), Bench.port(run: 5, to: HostIndex(2)), Bench.port(run: 5, key: 8),
        ] {
            var bench = Bench()
            #expect(try bench.admit(port, run: 5) == .wrongPort)
        }
    }

    @Test("a heartbeat that happens to end with a newline is no line")
    func lines() {
        for (text, isLine) in [("[ 1.0] Oops\n", true), ("HFhb\n", false), ("Oops", false), ("", false)] {
            let bytes = Array(text.utf8)
            let found = PanicGate.isLine(bytes.span)
            #expect(found == isLine)
        }
    }
}
