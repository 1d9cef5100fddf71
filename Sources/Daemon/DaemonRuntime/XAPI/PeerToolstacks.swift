import ClusterStack
import DaemonAPI
import Health
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Lets the coordinator notice a member whose XAPI is dead or disabled; that host sends no message itself.
///
/// The coordinator asks one member at a time through `holdfast xapi ping`. While its monitor starts, it also
/// asks itself, because the monitor waits for a disabled coordinator too. No call blocks.
struct PeerToolstacks: ~Copyable {
    private struct Peer {
        var dueAt = MonotonicInstant.distantPast
        /// The questions in a row that the peer has not answered.
        var failures = 0
        /// Nil until the peer has answered since the start of this host's XAPI.
        var isEnabled: Bool?
    }

    /// The peers by row.
    private var peers: [Int: Peer] = [:]
    private var ping: ChildProcess?
    private var askedRow = 0
    private var xapi: ProcessIdentity?
    private var searchAt = MonotonicInstant.distantPast
    /// Until when the monitor of this host's XAPI may wait for every live host to be enabled.
    private(set) var waitEnd: MonotonicInstant

    /// The exit status of the command if only the member's XAPI has failed, and if the member is disabled.
    private static let silentStatus: Int32 = 3
    private static let disabledStatus: Int32 = 4

    init(waitEnd: MonotonicInstant) { self.waitEnd = waitEnd }

    /// The conditions of the peers whose XAPI fails; `uuids` has the hosts' UUIDs by row.
    func conditions(uuids: [String]) -> [Condition] {
        peers.filter { $1.failures > 0 }.keys.sorted().map { row in
            Condition(.xapiFailed, .host(uuids[row]), ["error": "the coordinator gets no answer"])
        }
    }

    /// The disabled members for which a starting coordinator waits.
    func warnings(uuids: [String]) -> [Condition] {
        let names = peers.filter { $1.isEnabled == false }.keys.sorted().map { "Host \(uuids[$0])" }
        guard waitEnd != .distantPast, !names.isEmpty else { return [] }

        return [Condition(.xapiWaits, ["hosts": names.joined(separator: ", ")])]
    }

    mutating func step(_ status: EngineStatus, uuids: [String], interval: TimeSpan) {
        let now = status.takenAt
        detectXAPIStart(now: now)
        let members = status.view.members.filter {
            $0 == status.own ? waitEnd != .distantPast : status.peers[$0].isHeard
        }
        let rows = status.view.master == status.own ? members.map(\.row) : []
        peers = Dictionary(uniqueKeysWithValues: rows.map { ($0, peers[$0] ?? Peer()) })
        if ping != nil {
            guard let ending = ping?.ending(deadline: now) else { return }
            ping = nil
            if let peer = peers[askedRow] {
                peers[askedRow] = answered(peer, ending, now: now, interval: interval)
            }
        }
        let isOver = status.view.master == status.own && peers.values.allSatisfy { $0.isEnabled == true }
        if isOver || now >= waitEnd { waitEnd = .distantPast }
        guard let (row, peer) = peers.min(by: { $0.value.dueAt < $1.value.dueAt }), peer.dueAt <= now else {
            return
        }
        askedRow = row
        peers[row]?.dueAt = now + interval
        ping = try? ChildProcess.start(OwnProgram.sibling("holdfast"), ["xapi", "ping", uuids[row]])
    }

    /// Notices each start of this host's XAPI, which begins its wait for the other hosts anew.
    private mutating func detectXAPIStart(now: MonotonicInstant) {
        guard xapi?.isRunning != true || now >= searchAt else { return }
        searchAt = now + .seconds(10)
        // XAPI's watchdog process is older, and has the same name. So has each child until it runs its
        // program, but a child has only one thread.
        let servers = ((try? ProcessIdentity.all(named: "xapi")) ?? []).filter {
            (try? Directory.names(in: "/proc/\($0.pid)/task"))?.count ?? 0 > 1
        }
        guard let newest = servers.max(by: { $0.startTicks < $1.startTicks }),
            let former = exchange(&xapi, with: newest), !former.isRunning
        else { return }
        waitEnd = now + ToolstackRule.coordinatorWait
        (peers, askedRow) = (peers.mapValues { Peer(failures: $0.failures) }, -1)
    }

    private func answered(
        _ former: Peer,
        _ ending: ChildProcess.Ending,
        now: MonotonicInstant,
        interval: TimeSpan
    ) -> Peer {
        var peer = former
        peer.failures = ending == .exited(status: Self.silentStatus) ? former.failures + 1 : 0
        if ending == .exited(status: 0) { peer.isEnabled = true }
        if ending == .exited(status: Self.disabledStatus) { peer.isEnabled = false }
        let isAwaited = waitEnd != .distantPast && peer.isEnabled != true
        // Ask again soon, to see a restart of XAPI end. After several failures ask seldom, because each call
        // that hangs holds a thread of XAPI.
        let pause: TimeSpan =
            peer.failures >= 4 ? .seconds(300) : peer.failures > 0 || isAwaited ? .seconds(5) : interval
        peer.dueAt = now + pause
        return peer
    }
}
