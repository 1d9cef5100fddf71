import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// The block devices that a domain writes to, and whether each may be reserved for it.
typealias Units = [String: Bool]

extension DomainXML {
    var units: Units {
        disks.reduce(into: [:]) { units, disk in
            guard disk.isWritable, disk.tree.attributes["type"] == "block", let path = disk.path else {
                return
            }
            // A guest that gets the unit itself may make reservations of its own.
            units[path] = !disk.isShareable && disk.tree.attributes["device"] != "lun"
        }
    }
}

extension ReservationService {
    /// Makes the units writable for the guest `name`; it blocks.
    func prepare(_ units: Units, of name: String, for occasion: ReservationRule.Occasion, startsEarly: Bool)
        throws(HypervisorError)
    {
        do throws(FencingError) {
            for (path, isOwn) in units { try prepare(path, for: occasion, wants: startsEarly && isOwn) }
        } catch { throw .failed(name: name, reason: error.description) }
    }
}

/// Tells the `ReservationService` what the guests need.
extension LibvirtDriver {
    func trackUnits(of vms: [TrackedVM]) {
        earlyUnits = vms.filter(\.startsEarly).reduce(into: [:]) { all, vm in
            let known = earlyUnits[vm.uuid].flatMap { $0.definition == vm.definition ? $0 : nil }
            all[vm.uuid] = known ?? (vm.definition, (try? DomainXML(vm.definition))?.units ?? [:])
        }
    }

    func followUnits() {
        var uses: [String: ReservationService.Use] = [:]
        for (uuid, vm) in earlyUnits {
            for path in vm.units.keys { uses[path] = runs[uuid] == nil ? .elsewhere : .pending }
        }
        for (uuid, run) in runs {
            for (path, isOwn) in run.units { uses[path] = use(by: run, uuid, isOwn: isOwn) }
        }
        store?.set(uses)
    }

    private func use(by run: DomainRun, _ uuid: String, isOwn: Bool) -> ReservationService.Use {
        switch run.step {
        case .creating, .parked, .released, .incoming: return run.wasStopped ? .elsewhere : .pending
        case .failing, .leaving: return .elsewhere
        case .running, .migratingOut:
            // A manager that has just started does not know the VM's settings yet.
            guard inspector.plan(of: uuid) != nil else { return .pending }
            return isOwn && inspector.startsEarly(uuid) ? .reserved : .unreserved
        }
    }

    /// Takes the units of an arrived guest over from its source; false while that is under way.
    ///
    /// After a failure the guest is resumed anyway, because its memory would be lost otherwise. It then
    /// pauses until its source has given the units up.
    func takeUnitsOver(for run: DomainRun) -> Bool {
        let (uuid, name) = (run.record.uuid, run.record.name)
        if run.units.isEmpty { run.units = earlyUnits[uuid]?.units ?? [:] }
        guard let store, !run.units.isEmpty else { return true }
        let isDone = run.hasUnits ?? LiveValue(false)
        if run.hasUnits == nil {
            run.hasUnits = isDone
            followUnits()
            let (units, startsEarly) = (run.units, inspector.startsEarly(uuid))
            queue.add {
                try? store.prepare(units, of: name, for: .arrival, startsEarly: startsEarly)
                isDone.replace(with: true)
            }
        }
        let deadline = clock.now() + LibvirtDriver.releaseLimit
        while !isDone.value, clock.now() < deadline { clock.sleep(until: clock.now() + .milliseconds(2)) }
        return isDone.value
    }
}
