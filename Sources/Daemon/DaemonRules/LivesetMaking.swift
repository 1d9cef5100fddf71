import DaemonAPI
package import LivesetEngine
package import PoolModel

extension LivesetReport {
    package mutating func take(_ beats: PerHost<ManagerBeat?>) {
        self.beats = hosts.indices.map { beats[HostIndex($0)] }
    }

    /// What the manager needs to know of the engine's status.
    package init(_ engine: EngineStatus, hosts: [String], isFencing: Bool) {
        self.init()
        let view = engine.view
        self.hosts = hosts
        own = engine.own.row
        phase = PhaseWord(engine.phase)
        poolState = PoolStateWord(view.state)
        if engine.joinObstacle == .poolDisabled { awaitsEnabling = true }
        epoch = view.epoch.rawValue
        incarnation = IncarnationReport(engine.incarnation)
        liveset = engine.liveset.map(\.row)
        members = view.members.map(\.row)
        for host in view.members { memberNumbers[host.row] = view.entries[host].number.rawValue }
        storageLive = view.members.filter { engine.peers[$0].isStorageLive }.map(\.row)
        master = view.master?.row
        masterIncarnation = view.master.map { view.entries[$0].number.rawValue }
        isActingMaster = engine.isActingMaster
        for row in 0..<hosts.count {
            guard let certificate = engine.peers[HostIndex(row)].certificate else { continue }
            certificates.append(CertificateReport(certificate, name: hosts[row], by: hosts[own]))
        }
        if engine.leaseUntil > .distantPast + .seconds(1) {
            leaseUntilNanoseconds = engine.leaseUntil.nanoseconds
        }
        takenAtNanoseconds = engine.takenAt.nanoseconds
        isStorageLive = engine.isStorageLive
        hold = engine.hold
        self.isFencing = isFencing
        isVouched = engine.leaseGround == .vouched && engine.isolatedSince == nil
        guard liveset.count > members.count else { return }
        failed = IncarnationsReport(engine, hosts: hosts).hosts.filter { $0.hasFailed && !$0.isCertified }.map
        {
            FailedLife(
                row: $0.row,
                number: $0.number,
                removedIn: $0.removedIn,
                isPartitioned: $0.reason == .partitioned
            )
        }
    }
}
