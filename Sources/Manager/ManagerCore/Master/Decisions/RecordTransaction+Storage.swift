import DaemonAPI
import Health
import ManagerAPI

/// What the master decides about storage that knows its clients, or that hosts serve (decision 0196).
extension RecordTransaction {
    /// Notes the storage's clients of each VM's run; the last report of a dead host counts too.
    mutating func recordDiskClients() {
        for (host, report) in input.reports.sorted(by: { $0.key < $1.key }) {
            for guest in report.running {
                guard let addresses = guest.clientAddresses, let vm = record.vm(of: guest),
                    addresses != vm.storage.clients, let order = vm.startOrders.first, order.host == host,
                    order.orderID == guest.orderID
                else { continue }
                amend(vm.name) { $0.storage.clients = addresses }
            }
        }
    }

    /// The VMs that should run, and whose disks only `host` serves.
    func vms(servedBy host: Int) -> [VMEntry] {
        record.vms.filter { $0.desired.isOn && fitness.diskServers(of: $0).contains(host) }
    }

    /// The storage that only this host serves, in words; nil if there is none.
    func servedStorage(of host: Int) -> String? {
        guard fitness.statefileServer != host else { return "the statefile" }
        let names = vms(servedBy: host).map(\.name)
        return names.isEmpty ? nil : "disks of \(PlainWords.list(names))"
    }

    /// Why the storage cannot do without a host now; nil if nothing is known against it.
    ///
    /// Ceph does not know of a host that is about to be switched off, and learns of a death only after 25 s.
    func dutyObstacle(toStopping host: Int) -> String? {
        func duty(_ row: Int) -> StorageDuty? {
            (input.reports[row]?.facts?.storageDuty).flatMap { $0.daemons.isEmpty ? nil : $0 }
        }
        let entries = (record.maintenance ?? []).filter { !$0.isOver }
        guard let own = duty(host), !isShuttingDownWhole,
            !entries.contains(where: { $0.host == host && ($0.ignoresDuty || $0.poolShutdown != nil) }
            )
        else { return nil }
        let earlier = entries.prefix { $0.host != host }.first { duty($0.host) != nil }
        let failed = input.liveset.failed.first { $0.row != host && duty($0.row) != nil }
        let reason =
            own.obstacle ?? earlier.map {
                "\(name($0.host)) runs \(StorageDuty.service) too, and is in maintenance or reboots"
            }
            ?? failed.map { "\(name($0.row)) runs \(StorageDuty.service) too, and has just failed" }
        return reason.map {
            "\(StorageDuty.service) cannot do without \(name(host)) (\(own.daemons.joined(separator: ", "))) now: \($0)"
        }
    }
}

extension StartOrder {
    /// The IP address of the VM's last host, if that died before it had recorded the VM's clients.
    ///
    /// It is nil once the host has reported again, because clients at that address may then be alive.
    package func unrecordedClientIP(of id: String, report: (Int) -> ManagerReport?) -> String? {
        guard let proof = proofs.first, let last = report(proof.index), last.number == proof.number,
            last.running.first(where: { $0.id == id })?.clientAddresses == nil
        else { return nil }
        return last.hypervisor?.inspection.clientIP
    }
}
