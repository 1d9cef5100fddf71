import FailoverPlanner
import ManagerAPI

extension PoolRecord {
    /// Carries out a request that was accepted.
    mutating func carryOut(_ request: HostRequest, _ wallSeconds: Int64) {
        switch request.kind {
        case .register(let requested): register(requested)
        case .set(let settings): set(settings)
        case .start(let name, let host, let overrides):
            start(name, on: host, overrides)
            update(name) { if !$0.startOrders.isEmpty { $0.startOrders[0].askedAgainAt = wallSeconds } }
        case .stop(let name, let isForced):
            let version = self.version
            update(name) { entry in
                entry.isWantedOn = false
                entry.wantedSince = version
                entry.isStopForced = isForced
                entry.moveTo = nil
                entry.movedFrom = nil
                entry.overrides = nil
            }
        case .remove(let name): remove(name)
        case .move(let name, let host):
            move(name, to: host)
            // VMs that must run together move together.
            let group = PlacementRules(settings.rules ?? [], hosts: [], racks: []).group(of: name)
            for mate in group.compactMap({ vm($0) }) where mate.name != name && vm(name)?.moveTo != nil {
                if let order = mate.startOrders.first, order.host != host { move(mate.name, to: host) }
            }
        case .pool(let requested): set(requested)
        case .maintenance(let requested): setMaintenance(requested, by: request.by, wallSeconds)
        case .restore(let backup): restore(backup)
        case .unknown, .task: break
        }
        ledger.add(
            .request,
            vm: request.vm,
            host: nil,
            text: "\(request.by) asked: \(request.words)",
            wallSeconds: wallSeconds
        )
    }

    private mutating func move(_ name: String, to host: Int?) {
        let token = "\(version)"
        update(name) { entry in
            guard let host, entry.home != nil, entry.startOrders.isEmpty else {
                entry.moveTo = MoveRequest(host: host)
                entry.failedMoves = nil
                return
            }
            entry.home = Home(host: host, token: token)
            entry.homeHost = nil
        }
    }

    private mutating func register(_ request: Registration) {
        var entry = VMEntry(request)
        entry.firmwareSerials = request.firmwareSerials
        entry.holds = request.holds
        entry.diskTrail = request.diskTrail
        // Only a VM with a UUID can have been started by somebody else.
        if entry.uuid != nil {
            entry.search = .everyHost
            entry.checkedFrom = version
        }
        entry.homeHost = request.host
        entry.isWantedOn = request.isStarted
        entry.wantedSince = version
        add(entry, definition: request.definition)
    }

    private mutating func set(_ settings: VMSettingsChange) {
        let version = self.version
        if let definition = settings.definition {
            redefine(settings.name, definition)
            update(settings.name) {
                $0.checkedFrom = version
                $0.failures = 0
            }
        }
        defer { if let newName = settings.newName { rename(settings.name, to: newName) } }
        update(settings.name) { entry in
            if settings.cancelsMove == true { entry.cancelMove("the operator cancelled it") }
            // `RequestRules` has refused a change that cannot be applied.
            entry.spec = (try? entry.spec.applying(settings.settings)) ?? entry.spec

        }
    }

    private mutating func start(_ name: String, on host: Int?, _ overrides: StartOverrides?) {
        let (version, prefersHosts) = (self.version, prefersHosts(name))
        update(name) { entry in
            // A named host applies to one start; the next start follows the VM's rule.
            if entry.agileObstacle != nil {
                entry.homeHost = host ?? entry.boundHost
            } else if host != nil || prefersHosts {
                entry.homeHost = host
            }
            if !entry.isWantedOn { entry.release = nil }
            if entry.startOrders.isEmpty {
                entry.overrides = overrides
                if let overrides { entry.endHolds(by: overrides) }
                if entry.uuid != nil {
                    entry.search = entry.search ?? .answeringHosts
                    entry.checkedFrom = version
                }
                if entry.release?.cause == .moved { entry.release?.cause = .requested }
            }
            if overrides?.trustsRecord == true {
                // The operator says that it has no run that the pool does not know.
                entry.holds.end(with: .found)
                entry.handovers?.isDepartureLate = nil
            }
            // An operator's start overrides the hold that reserves memory for failover.
            if entry.spec.priority == .bestEffort { entry.release?.cause = .requested }
            entry.isWantedOn = true
            entry.wantedSince = version
            entry.isStopForced = false
            entry.failures = 0
        }
    }

    private mutating func set(_ request: PoolSettingsChange) {
        // `RequestRules` has refused a change that cannot be applied.
        settings = (try? settings.applying(request)) ?? settings
        for name in (request.rules ?? []).filter({ $0.kind == .hosts }).flatMap(\.vms) {
            // The rule replaces the host that was chosen for the next start.
            update(name) { if $0.agileObstacle == nil { $0.homeHost = nil } }
        }
    }

    private mutating func setMaintenance(_ request: MaintenanceRequest, by: String, _ wallSeconds: Int64) {
        if let shutdown = request.poolShutdown {
            return shutDown(request.isOn ? shutdown : nil, request, by: by, wallSeconds)
        }
        for vm in vms(toLeave: request.host) { update(vm.name) { $0.failedMoves = nil } }
        guard request.confirmsOff != true else {
            if let index = maintenance?.firstIndex(where: { $0.host == request.host }) {
                maintenance?[index].isConfirmedOff = true
            }
            return
        }
        if request.endingBoot != nil,
            let index = maintenance?.firstIndex(where: { $0.host == request.host && !$0.isOver })
        {
            if maintenance?[index].endingBoot == nil { maintenance?[index].outlastsBoot = true }
            maintenance?[index].endingBoot = request.endingBoot
            return
        }
        guard request.isOn else {
            guard let index = maintenance?.firstIndex(where: { $0.host == request.host }) else { return }
            maintenance?[index].isOver = true
            for vm in vms where vm.movedFrom == request.host {
                update(vm.name) { entry in
                    if request.movesBack { entry.moveTo = MoveRequest(host: request.host, isReturn: true) }
                    entry.movedFrom = nil
                }
            }
            return
        }
        var entries = maintenance ?? []
        entries.removeAll { $0.host == request.host }
        entries.append(Maintenance(host: request.host, by: by, wallSeconds: wallSeconds))
        entries[entries.count - 1].endingBoot = request.endingBoot
        entries[entries.count - 1].staysMember = request.staysMember
        entries[entries.count - 1].restarts = request.restarts
        entries[entries.count - 1].ignoresCeph = request.ignoresCeph
        maintenance = entries
    }

    /// Announces the shutdown of every host that runs, or takes it back.
    private mutating func shutDown(
        _ shutdown: PoolShutdown?,
        _ request: MaintenanceRequest,
        by: String,
        _ wallSeconds: Int64
    ) {
        for (row, boot) in (request.boots ?? [:]).sorted(by: { $0.key < $1.key }) where shutdown != nil {
            var own = MaintenanceRequest(host: row, isOn: true)
            own.endingBoot = boot
            setMaintenance(own, by: by, wallSeconds)
            if let index = maintenance?.firstIndex(where: { $0.host == row }) {
                maintenance?[index].poolShutdown = shutdown
            }
        }
        for (index, entry) in (maintenance ?? []).enumerated()
        where shutdown == nil && entry.poolShutdown != nil {
            maintenance?[index].poolShutdown = nil
            if entry.outlastsBoot == true {
                maintenance?[index].endingBoot = nil
                maintenance?[index].outlastsBoot = nil
            } else {
                maintenance?[index].isOver = true
            }
        }
    }

    /// Imports the VMs that are missing; existing VMs are not changed.
    private mutating func restore(_ backup: PoolBackup) {
        if let goal = backup.settings { set(PoolSettingsChange(to: goal)) }
        for request in backup.vms where !has(request) && vm(request.name) == nil {
            register(request)
            restoredIn = version
            awaitedHosts = Set((awaitedHosts ?? []) + (backup.awaitedHosts ?? [])).sorted()
        }
        awaitedHosts?.removeAll { backup.hostsOff?.contains($0) == true }
    }
}

extension HostRequest {
    /// The request in words, for the ledger.
    var words: String {
        switch kind {
        case .register(let request):
            "register it (\(request.spec.memoryMiB) MiB, \(request.spec.priority.label))"
        case .set(let change) where change.definition != nil: "replace its definition"
        case .set(let change) where change.cancelsMove == true: "cancel its migration"
        case .set(let change): change.newName.map { "rename it to \($0)" } ?? "change its settings"
        case .start(_, _, let overrides):
            overrides != nil ? "start it, overruling its safeguards" : "start it"
        case .maintenance(let request) where request.confirmsOff == true: "note that a host is switched off"
        case .stop(_, let isForced): isForced ? "stop it by force" : "stop it"
        case .remove: "take it out of the pool"
        case .move: "move it to another host"
        case .pool(let change) where change.rules != nil || change.removedRules != nil:
            "change the rule "
                + (change.removedRules ?? change.rules?.map(\.name) ?? []).joined(separator: ", ")
        case .pool: "change the pool's settings"
        case .maintenance(let request) where request.poolShutdown != nil:
            request.isOn ? "shut the pool down" : "cancel the pool's shutdown"
        case .unknown(let name): name
        case .task: "a task for hosts"
        case .maintenance(let request):
            request.isOn ? "take a host into maintenance" : "end a host's maintenance"
        case .restore(let backup):
            backup.hostsOff.map { "note that \($0.joined(separator: ", ")) is switched off" }
                ?? "import \(backup.vms.count) VMs from a backup"
        }
    }
}

extension VMEntry {
    /// An entry with the identity, the settings and the needs of `request`.
    init(_ request: Registration) {
        self.init(
            name: request.name,
            memoryMiB: request.spec.memoryMiB,
            definitionHash: ContentHash.of(request.definition)
        )
        spec = request.spec
        needs = request.needs
    }
}
