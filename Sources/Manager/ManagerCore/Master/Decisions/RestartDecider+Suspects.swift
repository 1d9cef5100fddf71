import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

// A VM can crash its host, and a host can keep killing a VM (decision 0290).
extension VMEntry {
    /// The VM's last two runs, or more, have ended with an unexplained death of their host.
    var isSuspect: Bool { health.suspicion?.hosts.count ?? 0 > 1 }

    /// How long the next suspect waits after this one's start, in seconds; nil unless it is a suspect.
    var probationSeconds: Int? {
        health.suspicion.flatMap { isSuspect ? Int(min($0.seconds + 10, 60)) : nil }
    }

    /// Whether two different hosts have died under the VM; a host that dies twice may be at fault itself.
    fileprivate var startsAlone: Bool { Set(health.suspicion?.hosts ?? []).count > 1 }
}

extension RecordTransaction {
    private var window: Int { record.settings.suspectSeconds ?? RecordSettings.defaultSuspectSeconds }

    /// Clears the suspects that have run for long enough.
    mutating func clearSuspects() {
        for vm in record.vms where vm.isSuspect {
            // A host's death shows only later, so its last sign of life is the measure.
            let lived = vm.startOrders.first.map {
                (lastBeat(of: $0.host, incarnation: $0.number) ?? 0) - $0.wallSeconds
            }
            if !vm.desired.isOn || lived ?? 0 > window { amend(vm.name) { $0.health.suspicion = nil } }
        }
    }

    /// Counts a host's death against a VM that it ran, and holds the VM at the third in a row.
    mutating func suspect(_ vm: VMEntry, lost order: StartOrder) {
        guard window > 0, let diedAt = unexplainedDeath(of: order) else {
            return amend(vm.name) { $0.health.suspicion = nil }
        }
        // Do not blame the VM if its order came after the host's death.
        guard order.wallSeconds <= diedAt else { return }
        let (host, seconds) = (name(order.host), diedAt - order.wallSeconds)
        let isRestart = ![.moved, .found].contains(order.cause)
        let earlier = seconds <= window && isRestart ? vm.health.suspicion?.hosts ?? [] : []
        guard earlier.count >= 2, likeliestSuspect(on: order.host, diedAt: diedAt) == vm.name else {
            return amend(vm.name) {
                $0.health.suspicion = VMEntry.Suspicion(hosts: earlier.suffix(1) + [host], seconds: seconds)
            }
        }
        let hold = Hold.crashesHosts(hosts: earlier + [host])
        amend(vm.name, "it is not restarted without the operator: \(hold)") {
            $0.preconditions.holds.add(hold)
            $0.health.suspicion = nil
        }
    }

    /// The suspect whose run time before this death is closest to its run time before the previous death.
    private func likeliestSuspect(on host: Int, diedAt: Int64) -> String? {
        let suspects = input.record.vms.compactMap { vm -> (misfit: Int64, vm: VMEntry)? in
            guard let former = vm.health.suspicion, vm.isSuspect, let order = vm.startOrders.first,
                order.host == host, order.wallSeconds <= diedAt
            else { return nil }
            return (abs(diedAt - order.wallSeconds - former.seconds), vm)
        }
        // Suspects that started together cannot be told apart.
        return suspects.filter { $0.vm.startsAlone || suspects.count == 1 }.map { ($0.misfit, $0.vm.name) }
            .min(by: <)?.1
    }

    /// When the order's host died at the latest; nil if that has a known cause, or others died with it.
    private func unexplainedDeath(of order: StartOrder) -> Int64? {
        guard !input.isForecast else {
            return input.suspectsVMs ? max(input.wallSeconds, order.wallSeconds) : nil
        }
        let diedAt =
            end(of: order.host, incarnation: order.number, since: order.wallSeconds)?.latest
            ?? input.wallSeconds
        guard let seen = loss(of: order.host, incarnation: order.number) else {
            // A quick reboot proves a member's death before any view records the loss.
            let dead = input.liveset.members.filter { input.liveset.certificate(for: $0, number: $1) != nil }
            let proof = input.liveset.certificate(for: order.host, number: order.number)
            return dead == [order.host: order.number] && proof?.clause == .newBoot ? diedAt : nil
        }
        guard seen.storageLostAtNanoseconds == nil, HostFailure.Cause(seen) == .silent,
            !input.liveset.failed.contains(where: { $0.removedIn == seen.removedIn }),
            input.liveset.losses.count(where: { $0.removedIn == seen.removedIn }) == 1
        else { return nil }
        return diedAt
    }

    /// Whether the VM had crashed twice on that host within a day, before the present crash.
    func keepsDying(_ vm: VMEntry, on host: Int) -> Bool {
        record.history.outages.count {
            $0.vm == vm.name && [.crashed, .hung].contains($0.cause) && $0.host == name(host)
                && $0.ended.map { input.wallSeconds - $0.latest < 86_400 } == true
        } >= 2
    }
}

extension RestartDecider {
    /// The suspects that must wait: they start after all other VMs, and one by one.
    mutating func waitingSuspects(among placed: [VMEntry], _ transaction: RecordTransaction) -> [VMEntry] {
        let suspects = placed.filter(\.startsAlone).sorted { $0.rank < $1.rank }
        guard !suspects.isEmpty, suspects.count == placed.count else { return suspects }
        let input = transaction.input
        for vm in transaction.record.vms {
            guard let order = vm.startOrders.first else { continue }
            if !order.isRunning, pacing.holdsBack(order, now: input.now) { return suspects }
            guard let seconds = vm.probationSeconds, input.wallSeconds - order.wallSeconds < seconds else {
                continue
            }
            if pacing.age(of: order.orderID, now: input.now) < .milliseconds(seconds * 1000) {
                return suspects
            }
        }
        return Array(suspects.dropFirst())
    }
}
