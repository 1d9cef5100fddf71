import ManagerAPI

private func unknown(_ path: String) -> String {
    "the pool has no mirror \(path.prefix(80)); 'holdfast mirror list' shows all"
}

extension GrowMirrorRequest: MasterRequest {
    var words: String { "grow the mirror \(path) to \(bytes >> 20) MiB" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard let mirror = transaction.record.mirror(path) else { return unknown(path) }
        guard bytes > mirror.bytes else {
            return "\(mirror.device) has \(mirror.bytes >> 20) MiB already, and a disk never shrinks"
        }
        let status = transaction.status(of: mirror)
        let vm = transaction.record.user(of: mirror)
        let obstacle: String? =
            status.state != .current
            ? "it is \(status.state) (\(status.words))"
            : vm?.needs?.disks?[path] == .read
                ? "it has a snapshot overlay; merge the overlay first" : vm?.diskMoveObstacle?.description
        return obstacle.map { "\(mirror.device) keeps its size: \($0)" }
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "the disk grows to \(bytes >> 20) MiB" }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.updateMirror(path) { ($0.stage, $0.growthFailure) = (.extending(bytes: bytes), nil) }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let mirror = transaction.record.mirror(path) else {
            return RequestProgress(.failed, unknown(path))
        }
        if let failure = mirror.growthFailure {
            return RequestProgress(.failed, "\(mirror.device) keeps its size: \(failure)")
        }
        guard mirror.bytes >= bytes else { return RequestProgress(.working, "zeroing the new space") }
        guard mirror.stage != .ready else {
            return RequestProgress(.done, "\(mirror.device) has grown; now grow its file system in the guest")
        }
        return transaction.record.user(of: mirror)?.desired.isOn == true
            ? RequestProgress(.stalled, transaction.refusal(ofStage: mirror) ?? "telling the guest")
            : RequestProgress(.done, "\(mirror.device) gets its new size when the VM next runs")
    }
}

extension ChooseCopyRequest: MasterRequest {
    var words: String {
        "use the copy " + choices.map { "of \($0) on \($1.host)" }.sorted().joined(separator: " and ")
    }

    func refusal(_ transaction: RecordTransaction) -> String? {
        choices.sorted { $0.key < $1.key }.lazy.compactMap { obstacle($0, $1, transaction) }.first.map {
            "nothing was changed: \($0)"
        }
    }

    private func obstacle(_ path: String, _ choice: DiskMirror.Choice, _ transaction: RecordTransaction)
        -> String?
    {
        guard let mirror = transaction.record.mirror(path) else { return unknown(path) }
        let (status, host) = (transaction.status(of: mirror), choice.host)
        let peer = mirror.peer(of: host)
        guard !transaction.isAway(named: host) else { return "\(host) does not report" }
        guard [.upToDate, .consistent, .outdated].contains(status.sides[host]?.device.disk) else {
            return "\(host) \(status.obstacle(on: host)?.description ?? "")"
        }
        if let vm = transaction.record.user(of: mirror),
            vm.startOrders.contains(where: { transaction.name($0.host) != host })
        {
            return "'\(vm.name)' may run on \(peer); stop it first"
        }
        guard status.state == (choice.discardsOther ? .split : .degraded) else {
            return "\(mirror.device) is \(status.state) now; see 'holdfast mirror list'"
        }
        guard !choice.discardsOther, transaction.isAlive(named: peer) else { return nil }
        guard status.sides[peer]?.isAttaching == false else {
            return "\(peer) may have a newer copy of \(mirror.device), and has not opened it yet;"
                + " ask again after half a minute, and switch that host off if this lasts"
        }
        guard status.obstacle(on: peer) == nil else { return nil }
        return "\(peer) has a current copy of \(mirror.device), and "
            + (transaction.isAway(named: peer)
                ? "may still run; repair that host, or switch it off and ask again after half a minute"
                : "can start the VM")
    }

    func acceptance(_ transaction: RecordTransaction) -> String {
        "the pool goes on with that copy, and starts the VM if it should run"
    }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        for (path, choice) in choices { record.updateMirror(path) { $0.choice = choice } }
    }
}

extension RemoveMirrorRequest: MasterRequest {
    var words: String { "delete the mirror \(path)" }

    func refusal(_ transaction: RecordTransaction) -> String? {
        guard let mirror = transaction.record.mirror(path) else { return unknown(path) }
        if let vm = transaction.record.user(of: mirror) {
            return
                "\(path) is a disk of '\(vm.name)', so it stays; move that disk away, or remove the VM first"
        }
        let sides = transaction.status(of: mirror).sides
        return mirror.hosts.first { sides[$0]?.device.isPrimary == true && !transaction.isAway(named: $0) }
            .map {
                "\(path) is open on \($0), so it stays; 'fuser -v \(path)' there shows by what"
            }
    }

    func acceptance(_ transaction: RecordTransaction) -> String { "both copies are being deleted" }

    func apply(to record: inout PoolRecord, by _: String, wallSeconds: Int64) {
        record.updateMirror(path) { $0.stage = .removing }
    }

    func progress(_ transaction: RecordTransaction) -> RequestProgress {
        guard let mirror = transaction.record.mirror(path) else { return RequestProgress(.done, "deleted") }
        return RequestProgress(.stalled, transaction.refusal(ofStage: mirror) ?? "deleting")
    }
}
