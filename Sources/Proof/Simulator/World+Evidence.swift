import LivesetEngine
import PoolModel

/// Checks the hosts' claims against what the world observed, which is more exact than their own reports.
extension World {
    /// Records the identity and the promises in `oracle.heartbeat`, which `host` has just sent.
    func recordEvidence(of host: SimulatedHost, at now: MonotonicInstant) {
        host.evidence.record(oracle.heartbeat.incarnation.nonce, oracle.heartbeat.sequence, at: now)
        for row in 0..<settings.hostCount {
            let echo = oracle.heartbeat.echoes[HostIndex(row)]
            guard echo.kind == .grant || echo.kind == .allLost else { continue }
            hosts[row].evidence.apply(echo)
            for clone in clones where clone.index.row == row { clone.evidence.apply(echo) }
        }
    }

    /// [DEAD-1]: the read that a death certificate rests on was issued at or after E + D ([TIME-2]).
    func checkRead(behind certificate: DeathCertificate, of observer: SimulatedHost) {
        guard certificate.clause == .leaseExpiry, let result = observer.run?.shared.result else { return }
        let due = certificate.evidenceFrom + certificate.bound
        guard result.readIssuedAt < due else { return }
        broken("DEAD-1", "\(observer.index) certified \(certificate.host) on a read issued before \(due)")
    }

    /// [LEASE-S]: a round that shows a newer view than the adopted one gives no lease.
    func checkNewestView(_ host: SimulatedHost, until end: MonotonicInstant) {
        guard let result = host.run?.shared.result, result.slotsRead, result.slotWrite == .succeeded,
            end == result.issuedAt + host.timing.grace
        else { return }
        for row in 0..<settings.hostCount where row != host.index.row {
            guard result.slots[row].verdict == .valid, result.slots[row].slot.epoch > host.view.epoch else {
                continue
            }
            let epoch = result.slots[row].slot.epoch
            broken("LEASE-S", "\(host.index) has a lease from a round that showed view \(epoch)")
        }
    }

    /// [VIEW-6]: a master acts only while it has a storage lease.
    func checkCarriedMaster(_ host: SimulatedHost, at now: MonotonicInstant) {
        guard host.isActing, now > host.lastGoodRound + host.timing.grace else { return }
        broken("VIEW-6", "\(host.index) acts as master without a lease by storage")
    }
}
