import ManagerAPI

/// The master takes mirrors from stage to stage; only their two hosts say which copy is current.
extension RecordTransaction {
    func status(of mirror: DiskMirror) -> MirrorStatus {
        MirrorStatus(mirror, reports: input.reports, hosts: input.liveset.hosts)
    }

    /// Whether a host of this name is missing from the pool, or sends no reports.
    func isAway(named host: String) -> Bool { input.liveset.hosts.firstIndex(of: host).map(isAway) ?? true }

    /// Whether a host gives any sign of life; a host in maintenance does, although it is no member.
    func isAlive(named host: String) -> Bool {
        guard let row = input.liveset.hosts.firstIndex(of: host) else { return false }
        return !input.silent.contains(row) || input.liveset.members[row] != nil
            || input.liveset.heardOutside.contains(row)
    }

    mutating func advanceMirrors() {
        for mirror in record.mirrors ?? [] {
            let next = advanced(mirror)
            if next != mirror { add(.mirror(path: mirror.path, next)) }
        }
    }

    private func advanced(_ former: DiskMirror) -> DiskMirror? {
        var mirror = former
        let sides = status(of: mirror).sides
        let finished = sides.values.count { $0.finished == mirror.stage }
        if sides.values.count(where: { $0.choice == mirror.choice?.id }) == 2 { mirror.choice = nil }
        // Take the devices' size if it is larger: an imported backup may predate the last growth.
        mirror.bytes = sides.values.compactMap(\.device.bytes).reduce(mirror.bytes, max)
        switch mirror.stage {
        case .ready: break
        case .creating:
            // Wait for the origin's last action, which breaks the first connection on purpose.
            let sectors = Set(sides.values.compactMap(\.device.sectorBytes))
            if finished > 0, sides.values.count(where: \.device.isInSync) == 2, sectors.count <= 1 {
                (mirror.stage, mirror.sectorBytes) = (.ready, sectors.first)
            }
        case .extending(let bytes):
            if let refusal = refusal(ofStage: mirror) {
                (mirror.stage, mirror.growthFailure) = (.ready, refusal)
            } else if finished == 2 {
                (mirror.stage, mirror.bytes) = (.resizing, max(bytes, mirror.bytes))
            }
        case .resizing: if finished > 0 { mirror.stage = .ready }
        case .removing: if finished == mirror.hosts.count(where: input.liveset.hosts.contains) { return nil }
        }
        return mirror
    }

    /// Why a host has not done its part of the present stage; nil while both may still do it.
    func refusal(ofStage mirror: DiskMirror) -> String? {
        let sides = status(of: mirror).sides
        for host in mirror.hosts {
            if isAway(named: host) { return "\(host) does not report" }
            if sides[host]?.refused == mirror.stage, let failure = sides[host]?.failure {
                return "on \(host), \(failure)"
            }
        }
        let sectors = mirror.hosts.compactMap { sides[$0]?.device.sectorBytes }
        guard mirror.stage == .creating, Set(sectors).count > 1 else { return nil }
        return "the disks of \(mirror.origin) have sectors of \(sectors[0]) bytes, and those of"
            + " \(mirror.layout.partner) of \(sectors[1]), so a small write would end the second copy; use disks"
            + " with the same logical sector size ('lsblk -t')"
    }

    /// Records the mirrors that a move has planned, or returns why it cannot.
    mutating func addMirrors(_ copies: [DiskMove.Copy], for move: DiskMove, of vm: VMEntry) -> String? {
        guard let layout = move.request.target.layout else { return nil }
        let hosts = [name(move.host), layout.partner]
        let taken = (record.mirrors ?? []).filter { $0.hosts.contains(where: hosts.contains) }.map(\.port)
        let ports = DiskMirror.ports.filter { !taken.contains($0) }
        guard ports.count >= copies.count else {
            return "two hosts can have only \(DiskMirror.ports.count) mirrors; see 'holdfast mirror list'"
        }
        guard copies.allSatisfy({ record.mirror($0.to) == nil }) else {
            return "another mirror has the number that was drawn for this one; try again"
        }
        for (copy, port) in zip(copies, ports) {
            add(
                .mirror(
                    path: copy.to,
                    DiskMirror(copy, vm: vm.name, origin: hosts[0], layout: layout, port: port)
                )
            )
        }
        return nil
    }

    /// Why a mirror that is in use needs this host to stay on; nil if none does.
    func mirrorObstacle(toStopping host: Int) -> String? {
        for mirror in record.mirrors ?? [] where status(of: mirror).soleHost == name(host) {
            guard let vm = record.user(of: mirror), let order = vm.startOrders.first, order.host != host
            else {
                continue
            }
            return
                "\(name(host)) has the only current copy of a disk of \(vm.name), which runs on \(name(order.host))"
        }
        return nil
    }

    /// The hosts that the pool keeps although they have lost one channel ([FAULT-12]).
    var sparedHosts: [Int] {
        input.liveset.members.keys.sorted().filter { row in
            let vms = record.vms(on: row).filter(\.desired.isOn)
            guard vms.flatMap(fitness.mirrors(of:)).contains(where: { $0.soleHost == name(row) }) else {
                return false
            }
            // A host's guests still serve without the statefile, so spare it. Without the network they do
            // not, so spare it only if no VM could restart elsewhere.
            return !input.liveset.canReport(row)
                || !vms.contains { $0.spec.priority != .unprotected && risk(of: $0, on: row) == nil }
        }
    }
}
