import DaemonAPI
import ManagerAPI
import PoolModel

/// The VMs outside the pool, and the pool's VMs while no master follows them.
extension ReportBuilder {
    /// The VMs that a host's hypervisor has and the pool has not; nil until a host has reported.
    var outside: [VMReport]? {
        guard reports.values.contains(where: { $0.homes != nil }) else { return nil }
        let (inside, silent) = (Set(record?.vms.map(\.uuid) ?? []), view.core?.silentHosts ?? [])
        return liveset.rows.flatMap { row in
            (reports[row]?.homes?.others ?? []).filter { !inside.contains($0.uuid) }.map { domain in
                var vm = VMReport()
                vm.name = domain.name
                vm.uuid = domain.uuid
                vm.memoryMiB = domain.memoryMiB
                vm.home = name(row)
                vm.host = domain.isRunning ? name(row) : nil
                vm.isDesiredOn = domain.isRunning
                vm.state = silent.contains(row) ? .unknown : domain.isRunning ? .running : .off
                vm.describe(.outside(host: name(row), isRunning: domain.isRunning))
                return vm
            }
        }.sorted { ($0.name, $0.home ?? "") < ($1.name, $1.home ?? "") }
    }

    /// The hosts whose hypervisors have not said which VMs they have; nil if there are none.
    var unlistedHosts: [String]? {
        guard reports.values.contains(where: { $0.homes != nil }) else { return nil }
        let rows = liveset.rows.filter { reports[$0]?.homes?.others == nil }
        return rows.isEmpty ? nil : rows.map(name)
    }

    /// While high availability is off: the pool as its first master would find it.
    ///
    /// Operators start, stop and migrate VMs meanwhile, and only the hosts' reports show that.
    package var assumingArmed: ReportBuilder {
        guard liveset.poolState == .disabled, view.hasReadAreas,
            reports.values.contains(where: { $0.homes != nil }),
            var record = followedRecord
        else { return self }
        var armed = self
        armed.assumesArming = true
        let rows = liveset.rows.filter { reports[$0] != nil && view.core?.silentHosts.contains($0) == false }
        armed.liveset.epoch = max(liveset.epoch, 1)
        armed.liveset.members = Dictionary(uniqueKeysWithValues: rows.map { ($0, reports[$0]?.number ?? 0) })
        armed.liveset.liveset = Set(liveset.rows)
        armed.liveset.storageLive = Set(rows)
        armed.liveset.certificates = []
        armed.liveset.failed = []
        for row in rows {
            armed.reports[row]?.epoch = armed.liveset.epoch
            armed.reports[row]?.facts?.phase = .member
            armed.reports[row]?.results = []
            armed.reports[row]?.hypervisor?.homes?.mode = nil
        }
        for vm in record.vms {
            guard let home = vm.ownership.home?.host else { continue }
            let host = ([home] + rows).first {
                reports[$0].map { $0.guest(of: vm) != nil && !vm.outdates($0) } == true
            }
            let order = host.map { host in
                var order = StartOrder(
                    host: host,
                    number: reports[host]?.number ?? 0,
                    orderID: reports[host]?.guest(of: vm)?.orderID ?? record.allocateOrderID(),
                    masterNumber: 0,
                    issued: record.version,
                    cause: .found,
                    proofs: [],
                    wallSeconds: reports[host]?.beatWallSeconds ?? 0
                )
                order.isRunning = true
                return order
            }
            // Give the guest the assumed order, so that it does not count as unmanaged.
            if let order, let index = reports[order.host]?.running.firstIndex(where: { $0.isRun(of: vm) }) {
                armed.reports[order.host]?.running[index].orderID = order.orderID
            }
            record.update(vm.name) { entry in
                entry.startOrders = order.map { [$0] } ?? []
                entry.preconditions.search = nil
                entry.desired.isOn = host != nil || vm.desired.isOn
                entry.wait = nil
            }
        }
        armed.record = record
        return armed
    }
}
