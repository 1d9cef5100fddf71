package import DaemonAPI
package import LivesetEngine
package import NodeRuntime
package import PoolModel

extension LivesetReport {
    package mutating func fill(_ beats: PerHost<ManagerBeat?>) {
        self.beats = hosts.indices.map { beats[HostIndex($0)] }
    }

    /// What the manager needs to know of the engine's status.
    package init(
        _ engine: EngineStatus,
        hosts: [String],
        isFencing: Bool,
        gateClosure: Range<MonotonicInstant>?
    ) {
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
        let peers = view.members.without(engine.own)
        if !hold, peers.count > 1 || !engine.netOK, !peers.contains(where: { engine.peers[$0].isHeard }),
            peers.contains(where: { engine.peers[$0].isStorageLive })
        {
            isApart = true
        }
        let outside = hosts.indices.filter {
            engine.peers[HostIndex($0)].isHeard && !engine.liveset.contains(HostIndex($0))
        }
        if !outside.isEmpty { heardOutside = outside }
        isVouched = engine.leaseGround == .vouched && engine.isolatedSince == nil
        cutOff = CutOff(engine, gateClosure: gateClosure)
        guard liveset.count > members.count else { return }
        failed = IncarnationsReport(engine, hosts: hosts).hosts.filter { $0.hasFailed && !$0.isCertified }.map
        {
            FailedIncarnation(
                row: $0.row,
                number: $0.number,
                removedIn: $0.removedIn,
                isPartitioned: $0.reason == .partitioned
            )
        }
    }
}

extension CutOff {
    /// The present or the last cut-off; nil if this run knows of none.
    ///
    /// `gateClosure` is `GateMonitor.lastClosure`. The engine does not know of a closure that lay between two
    /// runs' leases.
    fileprivate init?(_ engine: EngineStatus, gateClosure: Range<MonotonicInstant>?) {
        let (since, until): (MonotonicInstant, MonotonicInstant?)
        if let leaseEnd = engine.isolatedSince {
            (since, until) = (leaseEnd - engine.timing.grace, nil)
        } else if let gateClosure, gateClosure.lowerBound > engine.returnedAt {
            (since, until) = (gateClosure.lowerBound, gateClosure.upperBound)
        } else if engine.cutOffAt != .distantPast {
            (since, until) = (engine.cutOffAt, engine.returnedAt)
        } else {
            return nil
        }
        self.init(sinceNanoseconds: since.nanoseconds, untilNanoseconds: until?.nanoseconds)
    }
}

extension LossReport {
    /// The newest certified loss of each host; nil if the run that began at `start` has seen none.
    package static func all(_ figures: EngineFigures, _ engine: EngineStatus, since start: MonotonicInstant)
        -> [LossReport]?
    {
        let hosts = figures.losses.hosts { $0.number != .none && $0.certifiedAt < .distantFuture }
        guard !hosts.isEmpty else { return nil }
        return hosts.map { host in
            let (loss, peer) = (figures.losses[host], engine.peers[host])
            var report = LossReport()
            report.index = host.row
            report.number = loss.number.rawValue
            report.removedIn = loss.removedIn.rawValue
            // Use the run's start as the last sign of a host that this run never heard.
            report.lastSignAtNanoseconds = max(loss.lastSignAt, start).nanoseconds
            if loss.lastHeardAt != .distantPast {
                report.lastHeardAtNanoseconds = loss.lastHeardAt.nanoseconds
            }
            report.noticedAtNanoseconds = loss.noticedAt.nanoseconds
            report.removedAtNanoseconds = loss.removedAt.nanoseconds
            report.certifiedAtNanoseconds = loss.certifiedAt.nanoseconds
            report.hasStayedUp = loss.hasStayedUp
            report.removal = loss.removal.map { RemovalWord($0) }
            report.fence = loss.fence.map { SelfFenceWord($0) }
            if loss.fence != nil { report.fencedAtNanoseconds = loss.fencedAt.nanoseconds }
            if loss.storageLostAt < .distantFuture {
                report.storageLostAtNanoseconds = max(loss.storageLostAt, start).nanoseconds
            } else if let fence = peer.lastFence {
                report.fenceReason = peer.fenceReason.text
                if peer.phase == .fenced, peer.incarnation.number == loss.number {
                    report.fence = report.fence ?? SelfFenceWord(fence)
                }
            }
            return report
        }
    }
}

extension GuestsCommand {
    /// What an engine that spares `present` has to be told ([FAULT-12]).
    package func requests(sparing present: HostSet) -> [OperatorRequest] {
        var wanted = HostSet()
        for row in spared ?? [] where (0..<HostIndex.limit).contains(row) { wanted.insert(HostIndex(row)) }
        return wanted.subtracting(present).map { .spare($0, true) }
            + present.subtracting(wanted).map { .spare($0, false) }
    }
}
