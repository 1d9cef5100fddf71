import ByteFormat
import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel
import RuntimeFakes
import StatefileLayout

/// The effects of a pool configuration on a host, and the checks on them.
extension World {
    /// Keys and addresses take effect at once, and times with the daemon's next run.
    func use(_ configuration: PoolConfiguration, on host: SimulatedHost, _ pool: CreatedPool) {
        if configuration.epoch > pool.newest.epoch { pool.newest = configuration }
        if configuration.epoch == pool.newest.epoch, configuration.id != pool.newest.id {
            broken("CONF-1", "two configurations have the epoch \(configuration.epoch)")
        }
        let keys = configuration.keys
        (host.key, host.previousKey) = (UInt64(keys.current) ?? 0, keys.other.flatMap { UInt64($0) })
        host.keptRecords = Set(keys.kept.compactMap { UInt64($0) })
        disk.add(key: host.key)
        for other in hosts { other.copy?.add(key: host.key) }
        host.run?.engineLoop.use(authenticator(of: host))
        host.run?.round.use(authenticator(of: host))
        (host.settings.timing, host.settings.configuration) = (configuration.settings.times, configuration.id)
        host.settings.largestD = pool.largestD(of: configuration)
        host.settings.majorityLease = configuration.settings.majorityLease
        host.settings.largestMajorityLease = configuration.largestMajorityLease
        for sender in hosts + clones { sender.unknownAddresses = unknownAddresses(of: sender) }
    }

    /// The hosts that do not listen where `sender` looks for them.
    private func unknownAddresses(of sender: SimulatedHost) -> HostSet {
        all.reduce(HostSet()) { unknown, receiver in
            let own = hosts[receiver.row].changes?.addressed.addresses(ofRow: receiver.row) ?? []
            let known = sender.changes?.addressed.addresses(ofRow: receiver.row) ?? []
            return own.contains(where: known.contains) ? unknown : unknown.union(HostSet(receiver))
        }
    }

    /// [CONF-3]: no member has a certainly-dead time D or a majority lease Tm above another member's largest
    /// one.
    ///
    /// A host that is certified dead can wait behind its gate with its former times. It never renews its
    /// lease, which another oracle checks.
    func checkTimes(_ pool: CreatedPool) {
        let members = hosts.filter { $0.phase == .member && $0.number > oracle.certifiedUpTo[$0.index.row] }
        let runs = members.compactMap { $0.changes?.running }
        if let longest = runs.map(\.settings.majorityLease).max(),
            let least = runs.map(\.largestMajorityLease).min(), longest > least
        {
            broken("CONF-3", "a member has Tm = \(longest), and another takes \(least) for the largest")
        }
        guard let slowest = runs.map(\.settings.times.certainlyDead).max(),
            let least = runs.map(pool.largestD).min(), slowest > least
        else { return }
        broken("CONF-3", "a member has D = \(slowest), and another takes \(least) for the largest")
    }

    /// The digests of the records that `host` accepts although they are not signed with its current key.
    func recordsUnderOtherKeys(of host: SimulatedHost) -> Set<UInt64> {
        var census = SimulatedKeyCensus(inner: authenticator(of: host))
        var counters = RecordCounters()
        let (result, disk) = (RoundResult(hostCount: settings.hostCount), disk(of: host))
        let codec = disk.codec
        disk.medium.withBytes(in: codec.geometry.slotArea) { bytes in
            codec.decodeSlots(bytes, into: result, counters: &counters, authenticator: &census)
        }
        _ = disk.medium.withBytes(in: codec.geometry.ballotArea) { bytes in
            codec.decodeBallots(bytes, into: result, counters: &counters, authenticator: &census)
        }
        return census.digests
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
