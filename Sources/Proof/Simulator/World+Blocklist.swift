import PoolModel

/// The Ceph client of a daemon run, from its first write on.
struct SimulatedCephClient {
    /// Clients are numbered in the order in which they register.
    var number: UInt32
    /// When the monitors have blocklisted its predecessors; nil once it has taken over.
    var takesOverAt: Int64?
}

/// A model of a statefile in RADOS (docs/internals/protocol.md, section 10).
///
/// A late-write wait does not wait for late writes. A client registers at its first write, and has all
/// earlier clients of its host blocklisted, also a living one. Until then their writes may land in any order.
extension World {
    /// Registers a client for this run if it has none, and returns its number; 0 on other storage.
    @discardableResult
    func registerClient(of run: DaemonRun) -> UInt32 {
        guard settings.storage.blocklists else { return 0 }
        if let client = run.storage.client { return client.number }
        cephClientCount += 1
        // Now and then the monitors hold an election first.
        let delay = random.span(.zero, random.oneIn(8) ? settings.storage.latestBlocklisting : .seconds(1))
        run.storage.client = SimulatedCephClient(
            number: cephClientCount,
            takesOverAt: time + delay.nanoseconds
        )
        return cephClientCount
    }

    /// Whether this run's client has shut out its predecessors by now.
    func takeOver(_ host: SimulatedHost, _ run: DaemonRun) -> Bool {
        if run.shared.request.restartsLateWriteWait {
            run.storage.client = nil
            registerClient(of: run)
        }
        guard let client = run.storage.client else { return false }
        guard let due = client.takesOverAt else { return true }
        guard due <= time, host.path == .healthy else { return false }
        run.storage.client?.takesOverAt = nil
        guard settings.storage.awaitsMap else { return true }
        for index in operations.indices where operations[index].mayLand {
            let operation = operations[index]
            if operation.host == host.index.rawValue, operation.client < client.number {
                operations[index].isDropped = true
            }
        }
        for twin in hosts + clones where twin.index == host.index {
            guard let other = twin.run?.storage.client, other.number < client.number else { continue }
            // The twin's next write fails, and it goes on as a new client.
            twin.run?.storage.client = nil
            twin.nextIO.failsWrite = true
        }
        return true
    }

    /// A manager that opens its area shuts out the clients of its predecessors.
    func blocklistFormerManagers(of host: SimulatedHost) {
        guard settings.storage.blocklists, host.path == .healthy else { return }
        for machine in hosts + clones where machine.index == host.index { machine.lateRecordWrites = [:] }
    }
}
