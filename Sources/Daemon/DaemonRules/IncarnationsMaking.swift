import DaemonAPI
package import LivesetEngine
import PoolModel

extension IncarnationsReport {
    /// The incarnations that the engine's status shows; a row without a name is free.
    package init(_ engine: EngineStatus, hosts names: [String]) {
        self.init()
        own = names[engine.own.row]
        master = engine.view.master.map { names[$0.row] }
        isActive = engine.phase == .member && engine.view.state == .active
        lastRoundNanoseconds = engine.lastGoodRound?.nanoseconds
        networkTimeoutMilliseconds = engine.timing.networkTimeout.inMilliseconds
        storageTimeoutMilliseconds = engine.timing.storageTimeout.inMilliseconds
        certainlyDeadMilliseconds = engine.timing.certainlyDead.inMilliseconds
        for (row, name) in names.enumerated() where !name.isEmpty {
            let (entry, peer) = (engine.view.entries[HostIndex(row)], engine.peers[HostIndex(row)])
            var host = Host(name: name, row: row)
            host.number = entry.number.rawValue
            host.newestNumber = peer.incarnation.number.rawValue
            host.isMember = entry.standing == .member
            host.reason = entry.reason.map { RemovalWord($0) }
            host.removedIn = entry.removedIn.rawValue
            host.isCertified = !engine.liveset.contains(HostIndex(row))
            host.phase = peer.wasUnguarded ? .unguarded : PhaseWord(peer.phase)
            host.isHeard = peer.isHeard
            host.mayHaveWithdrawn = peer.mayWithdraw
            host.selfFences = Int(peer.selfFences)
            host.boot = Hexadecimal.text(peer.incarnation.boot.rawValue)
            let signs = [peer.lastHeartbeat, peer.lastSlotChange]
            host.lastSignNanoseconds = signs.compactMap { $0?.nanoseconds }.max()
            hosts.append(host)
        }
    }
}
