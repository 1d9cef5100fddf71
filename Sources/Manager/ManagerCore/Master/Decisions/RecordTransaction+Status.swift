import DaemonAPI
import ManagerAPI

/// What a VM is doing, derived from the record and the reports on whichever host asks.
extension RecordTransaction {
    func status(of vm: VMEntry) -> VMStatus {
        if let status = evidence.migrationByHand(of: vm, silent: input.silent) { return status }
        guard let order = vm.startOrders.first else { return statusWithoutOrder(of: vm) }
        let host = name(order.host)
        if let next = vm.startOrders.first(where: { $0.arrival != nil }) {
            return next.arrival?.stage == .freed
                ? .arriving(host: name(next.host)) : .migrating(from: host, to: name(next.host))
        }
        switch evidence.standing(of: order, on: vm) {
        case .running(let guest):
            switch guest.state {
            case .stopping where guest.hasLateWrites == true:
                return .lateWrites(host: host, error: guest.error ?? "")
            case .stopping: return .stopping(host: host)
            case .starting:
                let delay = input.reports[order.host]?.waiting[vm.name]
                return delay.map { .startDelayed(host: host, cause: $0) } ?? .starting(host: host)
            case .paused: return .paused(host: host, error: guest.error)
            case .running, .incoming, .leaving: return .running(host: host)
            }
        case .pending(let status), .unknown(let status): return status
        case .hostDead: return .hostFailed(host: host)
        case .done, .lapsed, .withdrawn: return .ended(host: host)
        }
    }

    private func statusWithoutOrder(of vm: VMEntry) -> VMStatus {
        guard vm.desired.isOn else {
            if !vm.preconditions.holds.isEmpty { return .offHeld(cause: vm.held(name)) }
            if let host = evidence.hostOfPausedEmulator(vm) { return .offWithEmulator(host: host) }
            guard let host = vm.ownership.home?.host, let error = input.reports[host]?.homes?.errors[vm.uuid]
            else {
                return .off
            }
            return .offUndefined(host: name(host), error: error)
        }
        guard vm.preconditions.holds.isEmpty else { return .waiting(cause: vm.held(name), failedStart: nil) }
        return .waiting(
            cause: vm.wait ?? .poolInactive(state: input.liveset.poolState.rawValue),
            failedStart: vm.release?.cause == .failedStart ? vm.release?.end : nil
        )
    }

    /// What else there is to say about a VM with this status.
    func remarks(on vm: VMEntry, _ status: VMStatus) -> [VMRemark] {
        guard case .running = status, let host = vm.startOrders.first?.host,
            let guest = evidence.guest(of: vm)
        else { return [] }
        let remarks: [VMRemark?] = [
            guest.error.map { .guestError(error: $0) },
            guest.lacksAgent.map { _ in .agentMissing },
            guest.awaitsReadiness.map { _ in .notReady },
            vm.preconditions.holds.isEmpty ? nil : .held(holds: vm.preconditions.holds),
            fitness.deadUplink(of: vm, on: host).map { .uplinkLost(network: $0) },
            vm.wait == nil ? vm.migration.failed.map { .migrationFailed(cause: $0.cause) } : nil,
            input.reports[host]?.homes?.errors[vm.uuid].map { .undefined(error: $0) },
            vm.wait.map { .migrationWaits(cause: $0) },
        ]
        return remarks.compactMap(\.self)
    }

    /// The status with its remarks; it continues a sentence about the VM.
    func message(about vm: VMEntry) -> String {
        let status = status(of: vm)
        return ([status.description] + remarks(on: vm, status).map(\.description)).joined(separator: "; ")
    }
}
