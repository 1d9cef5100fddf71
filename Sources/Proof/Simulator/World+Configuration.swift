import ByteFormat
import LivesetEngine
import NodeRuntime
package import PoolModel
import RuntimeFakes
import StatefileLayout

// What a pool needs whose configuration is on the statefile.
extension World {
    /// Puts the first view of such a pool on the disk; call it before the world runs.
    package func begin(with view: View) {
        for host in hosts {
            var ballot = BallotRecord(formattedFor: host.index)
            ballot.decided = view
            disk.write(ballot, subBlock: 0)
        }
        oracle.published = view.epoch
    }

    /// Gives a host other keys, at once if its daemon runs.
    package func useKeys(_ host: Int, current: UInt64, previous: UInt64?, kept: Set<UInt64>) {
        setKeys(host, current: current, previous: previous)
        hosts[host].keptRecords = kept
        hosts[host].run?.engineLoop.use(authenticator(of: hosts[host]))
        hosts[host].run?.round.use(authenticator(of: hosts[host]))
    }

    /// The digests of the records that `host` accepts although they are not signed with its current key.
    package func recordsUnderOtherKeys(of host: Int) -> Set<UInt64> {
        var census = SimulatedKeyCensus(inner: authenticator(of: hosts[host]))
        var counters = RecordCounters()
        let (result, codec) = (RoundResult(hostCount: settings.hostCount), disk.codec)
        disk.medium.withBytes(in: codec.geometry.slotArea) { bytes in
            codec.decodeSlots(bytes, into: result, counters: &counters, authenticator: &census)
        }
        _ = disk.medium.withBytes(in: codec.geometry.ballotArea) { bytes in
            codec.decodeBallots(bytes, into: result, counters: &counters, authenticator: &census)
        }
        return census.digests
    }

    /// Sets the hosts whose present address `host` does not have; its heartbeats do not reach them.
    package func setUnknownAddresses(_ peers: HostSet, of host: Int) { hosts[host].unknownAddresses = peers }

    /// Whether the host's path to the statefile works.
    package func reachesStorage(_ host: Int) -> Bool { hosts[host].path == .healthy }

    /// Whether a datagram gets from one host to the other over some network.
    package func isLinked(from sender: Int, to receiver: Int) -> Bool {
        !fabric.unreachable(from: HostIndex(sender)).contains(HostIndex(receiver))
    }
}

/// Notes each valid record that is not signed with the current key.
private struct SimulatedKeyCensus: MessageAuthenticator {
    var inner: SumAuthenticator
    var digests: Set<UInt64> = []

    mutating func code(of message: Span<UInt8>) -> MessageCode { inner.code(of: message) }

    mutating func key(making code: MessageCode, of message: Span<UInt8>) -> AuthenticationKey? {
        let key = inner.key(making: code, of: message)
        if key == .previous { digests.insert(Fingerprint.of(message)) }
        return key
    }
}
