import Health
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Lets the coordinator notice a member whose XAPI is dead; that host cannot send a message itself.
///
/// It asks one member at a time through `holdfast xapi ping`. No call blocks.
struct PeerToolstacks: ~Copyable {
    private struct Peer {
        var dueAt = MonotonicInstant.distantPast
        /// The questions in a row that it has not answered.
        var failures = 0
    }

    /// By row.
    private var peers: [Int: Peer] = [:]
    private var ping: ChildProcess?
    private var askedRow = 0

    /// The exit status of the command if only the member's XAPI has failed.
    private static let silentStatus: Int32 = 3

    /// `uuids` are those of the hosts, by row.
    func conditions(uuids: [String]) -> [Condition] {
        peers.filter { $1.failures > 0 }.keys.sorted().map { row in
            let text =
                "its XAPI does not answer the coordinator; VMs keep running; see /var/log/xensource.log there"
            return Condition(.xapiFailed, .host(uuids[row]), ["message": text])
        }
    }

    mutating func step(_ status: EngineStatus, uuids: [String], interval: TimeSpan) {
        let now = status.takenAt
        let members = status.view.members.without(status.own).filter { status.peers[$0].isHeard }
        let rows = status.view.master == status.own ? members.map(\.row) : []
        peers = Dictionary(uniqueKeysWithValues: rows.map { ($0, peers[$0] ?? Peer()) })
        if ping != nil {
            guard let ending = ping?.ending(deadline: now) else { return }
            ping = nil
            let isSilent = ending == .exited(status: Self.silentStatus)
            let failures = isSilent ? (peers[askedRow]?.failures ?? 0) + 1 : 0
            // Soon, to see a restart of XAPI end. Then seldom: each call that hangs holds a thread of XAPI.
            let pause = failures == 0 ? interval : .seconds(failures < 4 ? 5 : 300)
            if peers[askedRow] != nil { peers[askedRow] = Peer(dueAt: now + pause, failures: failures) }
        }
        guard let (row, peer) = peers.min(by: { $0.value.dueAt < $1.value.dueAt }), peer.dueAt <= now else {
            return
        }
        askedRow = row
        peers[row]?.dueAt = now + interval
        ping = try? ChildProcess.start(OwnProgram.sibling("holdfast"), ["xapi", "ping", uuids[row]])
    }
}
