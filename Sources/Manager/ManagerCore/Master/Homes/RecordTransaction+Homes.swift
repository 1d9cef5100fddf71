import DaemonAPI
import ManagerAPI
import PoolModel

/// Which host is a VM's home ([OWN-1]).
extension RecordTransaction {
    /// Takes the changes that hosts have made about their VMs, in the order in which they were made.
    mutating func applyHomeChanges() {
        let all = input.reports.flatMap { host, report in
            (report.homes?.changes ?? []).filter { !record.hasTaken($0, of: host) }.map {
                (host: host, change: $0)
            }
        }
        for (host, change) in all.sorted(by: { ($0.change.number, $0.host) < ($1.change.number, $1.host) }
        ) {
            let vm = record.vm(uuid: change.uuid)
            var isAccepted = vm != nil
            switch change.kind {
            case .protect(let registration):
                isAccepted =
                    record.vm(registration.name) == nil
                    && DefinitionRules.clash(
                        registration.needs,
                        on: host,
                        isOn: registration.isStarted,
                        with: record.vms,
                        keys
                    ) == nil
            case .release:
                // A start that is under way on another host would leave two definitions.
                let isStarting =
                    input.liveset.poolState == .active
                    && vm?.startOrders.contains { $0.host != host && $0.permitEpoch == input.liveset.epoch }
                        == true
                isAccepted = vm?.ownership.home?.host == host && !isStarting
            case .arrival: isAccepted = vm.map { accepts(arrival: change, of: $0, on: host) } ?? false
            case .departure(let wasArriving):
                let ownership = vm.map { Ownership($0, mutation: input.mutation) }
                isAccepted =
                    ownership?.acceptsDeparture(from: host, number: change.number, wasArriving: wasArriving)
                    == true
            case .power: isAccepted = vm?.ownership.home?.host == host
            case .autostart, .lostCheckpoints: break
            }
            add(.homeChange(host: host, change, isAccepted: isAccepted))
        }
    }

    private func accepts(arrival change: HomeChange, of vm: VMEntry, on host: Int) -> Bool {
        guard case .arrival(let home, let definition, let sources) = change.kind,
            Ownership(vm, mutation: input.mutation).acceptsArrival(number: change.number)
        else { return false }
        if sources.boot == input.reports[host]?.boot { return true }
        // The claim has ended with its boot, so the arrival counts only if nothing has happened since.
        return vm.ownership.home == home
            && [definition.basedOn, ContentHash.of(definition.text)].contains(vm.definitionHash)
            && !vm.startOrders.contains { $0.cause != .found && $0.issued > sources.seen }
    }

    /// Takes over what operators have changed on a VM's home.
    ///
    /// The last report of a dead home counts too.
    mutating func applyEdits() {
        for vm in record.vms
        where vm.startOrders.isEmpty
            && vm.preconditions.holds.contains(where: { $0.ends(with: .definitionFits) })
        {
            // End the hold if the definition on the VM's home fits into the record now.
            guard let host = vm.ownership.home?.host, vm.release?.host == host,
                evidence.hasShownEpoch(host) != nil,
                let edits = input.reports[host]?.hypervisor?.edits
            else { continue }
            let text = edits.first { $0.needs?.uuid == vm.uuid }?.text
            if text.flatMap({ DefinitionRules.sizeRefusal($0, replacing: vm, self) }) == nil {
                amend(vm.name) { $0.preconditions.holds.end(with: .definitionFits) }
            }
        }
        for (host, report) in input.reports.sorted(by: { $0.key < $1.key }) {
            for var edit in report.hypervisor?.edits ?? [] {
                guard let vm = edit.needs?.uuid.flatMap(record.vm(uuid:)), vm.ownership.home?.host == host,
                    edit.isNew(for: vm, in: record)
                else { continue }
                // Only the home changes the definition, so the record has nothing newer.
                edit.basedOn = vm.definitionHash
                let (hold, version) = (adopt(edit, for: vm), record.version)
                let endsAll = input.mutation.anyDiskEndsHolds && edit.needs?.disks != vm.needs?.disks
                amend(record.vm(uuid: vm.uuid)?.name ?? vm.name) { entry in
                    if endsAll { entry.preconditions.holds = [] }
                    if let hold { entry.preconditions.holds.replace(endedBy: .definitionFits, with: [hold]) }
                    if entry.health.failures > 0, entry.startOrders.isEmpty {
                        entry.health.failures = 0
                        entry.preconditions.checkedFrom = version
                    }
                }
            }
        }
    }

    /// Keeps the stored definition of a new VM on the host that runs it.
    ///
    /// A guest that a former pool has started may run beside an outdated definition.
    mutating func adoptDefinition(of vm: VMEntry, _ guest: RunningGuest, on host: Int) {
        guard vm.ownership.home == nil, vm.preconditions.search == .everyHost,
            let copy = input.reports[host]?.copy(of: vm),
            guest.orderID == nil || copy.wasHome == true
        else { return }
        amend(vm.name) { $0.ownership.home = Home(host: host, token: Home.found) }
    }

    /// Moves each home to where its VM runs, and finds a home for each VM that needs one.
    mutating func reconcileHomes() {
        for vm in record.vms {
            forgetHandovers(of: vm)
            guard let order = vm.startOrders.first else {
                holdIfRemoved(vm)
                if needsHome(vm), let vm = record.vm(vm.name) { findHome(for: vm) }
                continue
            }
            guard vm.ownership.home?.host != order.host, !vm.hasMovedOn(from: order.host),
                evidence.guest(of: vm)?.isExecuting == true
            else { continue }
            amend(vm.name) {
                $0.ownership.home = Home(order)
                $0.desired.homeHost = nil
            }
        }
    }

    /// Holds a VM whose home was removed from the pool while it ran the guest without a watchdog.
    private mutating func holdIfRemoved(_ vm: VMEntry) {
        guard let host = vm.ownership.home?.host, !input.liveset.hasHost(host),
            let report = input.reports[host],
            report.homes?.mode != nil, let guest = report.guest(of: vm), guest.orderID == nil
        else { return }
        amend(vm.name) { $0.preconditions.holds.add(.mayRunAnywhere(from: "a removed host")) }
    }

    /// Forgets the VM's former hosts once they no longer list it, and so have nothing more to report.
    private mutating func forgetHandovers(of vm: VMEntry) {
        for host in (vm.ownership.handovers?.beats ?? [:]).keys.sorted() {
            guard let report = input.reports[host], !vm.outdates(report), report.guest(of: vm) == nil,
                report.homes?.entries(for: vm.uuid).isEmpty == true,
                !vm.startOrders.contains(where: { $0.host == host })
            else { continue }
            amend(vm.name) { $0.ownership.handovers?.beats[host] = nil }
        }
    }

    /// Whether the VM needs a new home; a VM that waits for the operator needs a host to be edited on.
    private func needsHome(_ vm: VMEntry) -> Bool {
        guard let home = vm.ownership.home, input.liveset.hasHost(home.host) else { return true }
        return vm.desired.isOn && !vm.preconditions.holds.isEmpty && !vm.hasLeft
            && vm.preconditions.unreportedOrder == nil
            && !input.liveset.liveset.contains(home.host)
    }

    private mutating func findHome(for vm: VMEntry) {
        let (rows, version) = (input.liveset.rows, record.version)
        if vm.ownership.home == nil, vm.preconditions.search == .everyHost {
            guard searchObstacle(vm) == nil else { return }
            let all = rows.filter { mayBeOn($0) && input.reports[$0]?.copy(of: vm) != nil }
            let former = all.filter { input.reports[$0]?.copy(of: vm)?.wasHome == true }
            let hosts = former.isEmpty ? all : former
            if let host = hosts.count == 1 ? hosts.first : hosts.first(where: { $0 == vm.desired.homeHost }) {
                // The VM's start waits until that host has reported its definition.
                return amend(vm.name) {
                    $0.ownership.home = Home(host: host, token: Home.found)
                    $0.preconditions.checkedFrom = version
                }
            }
        }
        // Wait until the master knows each host's definitions, before any host removes its copy.
        if vm.ownership.home == nil,
            input.liveset.members.keys.contains(where: {
                !input.silent.contains($0) && input.reports[$0]?.homes?.others == nil
            })
        {
            return
        }
        // A VM that is about to start gets its home from that start.
        guard !vm.desired.isOn || vm.health.failures > 0 || !vm.preconditions.holds.isEmpty else { return }
        let preferred = [vm.desired.homeHost, vm.release?.host].compactMap(\.self)
        guard
            let host = (preferred + rows).first(where: {
                input.reports[$0]?.homes != nil && targetObstacle($0) == nil
                    && fitness.binding(of: vm, on: $0) == nil
            })
        else { return }
        amend(vm.name) { $0.ownership.home = Home(host: host, token: "\(version)") }
    }

    /// Why the home of a VM that is off cannot move to `host`; nil if it can.
    func refusal(toMove vm: VMEntry, to host: Int?) -> String? {
        if let reason = vm.diskMoveObstacle { return "'\(vm.name)' keeps its home: \(reason)" }
        guard let host else { return "'\(vm.name)' does not run; name its new home with --host" }
        guard host != vm.ownership.home?.host else {
            return "\(name(host)) is the home of '\(vm.name)' already"
        }
        if let use = evidence.ownership(of: vm, in: record).uses.first {
            return "'\(vm.name)' \(use.words(name))"
        }
        if vm.preconditions.holds.contains(where: { $0.hostOfCopy != nil }) {
            return "'\(vm.name)' \(vm.held(name))"
        }
        let unheard = awaitedHosts(of: vm).filter {
            isUnheard($0) || mayBeOn($0) && input.reports[$0]?.hypervisor?.isDown == true
        }
        if !unheard.isEmpty { return "'\(vm.name)' \(wait(forHosts: unheard))" }
        if let saver = hostWithSavedMemory(of: vm) {
            return
                "'\(vm.name)' has a managed save image on \(name(saver)), which cannot move; resume it first"
        }
        return
            (targetObstacle(host) ?? fitness.refusal(of: vm, on: host)
            ?? fitness.gap(vm.needs, on: host)).map { "\(name(host)) \($0)" }
    }
}

extension Home {
    /// The home that a VM gets when it runs by this order.
    init(_ order: StartOrder) { self.init(host: order.host, token: "\(order.orderID)") }
}

extension PoolRecord {
    /// Carries out a host's change, or only notes it as taken.
    mutating func carryOut(
        _ change: HomeChange,
        of host: Int,
        named hostName: String,
        isAccepted: Bool,
        wallSeconds: Int64
    ) {
        takenChanges = (takenChanges ?? [:]).merging([host: change.number], uniquingKeysWith: max)
        guard isAccepted else { return }
        let name = vm(uuid: change.uuid)?.name ?? ""
        func log(_ text: String, event: EventKind? = nil) {
            history.add(.found, vm: name, host: host, text: text, event: event, wallSeconds: wallSeconds)
        }
        switch change.kind {
        case .protect(let registration):
            carryOut(HostRequest(id: "", by: change.by, kind: registration), wallSeconds)
            update(registration.name) { $0.ownership.home = change.home(host) }
        case .release:
            carryOut(HostRequest(id: "", by: change.by, kind: RemoveRequest(name: name)), wallSeconds)
        case .power(let isOn):
            let version = version
            update(name) { vm in
                vm.desired.isOn = isOn
                vm.desired.since = version
                vm.desired.isStopForced = false
                if isOn, !vm.startOrders.isEmpty { vm.startOrders[0].askedAgainAt = wallSeconds }
            }
            log("somebody has \(isOn ? "started" : "stopped") it while high availability was off")
        case .arrival(_, let definition, let sources):
            redefine(name, definition)
            update(name) { vm in
                vm.ownership.home = change.home(host)
                if !vm.mayRunTwice { vm.preconditions.holds.end(with: .found) }
                vm.recordRun(on: host)
                vm.ownership.handovers?.beats[host] = nil
                vm.moveOn(from: sources.beats)
                vm.ownership.handovers?.number = change.number
            }
            log("somebody has moved it to \(hostName), which is its home now")
        case .departure(let wasArriving):
            update(name) { $0.recordDeparture(from: host, named: hostName, wasArriving: wasArriving) }
            log("it has left \(hostName), and the pool does not start it while it may run elsewhere")
        case .autostart: update(name) { $0.ownership.autostarts = true }
        case .lostCheckpoints(let names):
            log(
                "its next backup must be a full one: the checkpoints or bitmaps"
                    + " \(names.prefix(10).joined(separator: ", ")) did not survive the end of its emulator,"
                    + " and were dropped",
                event: .checkpointsLost
            )
        }
    }
}
