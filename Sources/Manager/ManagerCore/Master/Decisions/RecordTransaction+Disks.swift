import ManagerAPI

/// What the record remembers about disks, and who else uses them (decision 0102).
extension RecordTransaction {
    /// Remembers which files each running VM writes.
    ///
    /// The first report of a run counts. Later, a lost mount can uncover another file.
    mutating func recordDiskHomes() {
        for vm in record.vms {
            guard let order = vm.startOrders.first,
                var homes = input.reports[order.host]?.hypervisor?.inspection.homes?[vm.uuid],
                homes.order == order.orderID.number
            else {
                recordLocalDisks(of: vm)
                continue
            }
            if let former = vm.storage.homes, former.order == homes.order {
                homes.files.merge(former.files) { reported, recorded in
                    var file = recorded
                    if reported.device == recorded.device { file.update(from: reported) }
                    return file
                }
            }
            homes.files = homes.files.filter { name, file in
                vm.needs?.disks?[name].map { $0 != .read || file.device != nil }
                    ?? (vm.needs?.sharedData?.contains(name) == true)
            }
            if homes != vm.storage.homes { amend(vm.name) { $0.storage.homes = homes } }
        }
    }

    /// Remembers the local files on a VM's home, so that no host mistakes its own file of that name for the
    /// disk.
    private mutating func recordLocalDisks(of vm: VMEntry) {
        guard let home = vm.ownership.home?.host, vm.storage.homes?.host ?? home == home,
            let local = input.reports[home]?.hypervisor?.inspection.localDisks
        else { return }
        var homes = vm.storage.homes ?? DiskHomes(host: home, order: 0)
        for name in vm.needs?.writtenDisks ?? []
        where homes.files[name] == nil && vm.needs?.disks?[name] == .write && local[name]?.device == nil {
            homes.files[name] = local[name]
        }
        if !homes.files.isEmpty, homes != vm.storage.homes { amend(vm.name) { $0.storage.homes = homes } }
    }

    /// Notes when the pool learnt that a disk was left; a file that is written later counts as a new disk.
    mutating func dateLeftDisks() {
        for vm in record.vms where vm.storage.trail?.left.contains(where: { $0.at == nil }) == true {
            amend(vm.name) { [now = input.wallSeconds] in $0.storage.trail?.date(at: now) }
        }
    }

    /// Notes that no manager watched the VM between `since` and the end of its run.
    mutating func recordUnwatched(_ vm: VMEntry, since: Int64?) {
        guard let since else { return }
        let now = input.wallSeconds
        amend(vm.name) { entry in
            var history = entry.storage.history ?? DiskHistory()
            history.unwatched = min(since, history.unwatched?.lowerBound ?? now, now)...now
            entry.storage.history = history
        }
    }

    /// Notes that no manager watched the end of a failed host's run, unless the next run has begun already.
    mutating func recordUnwatched(_ vm: VMEntry, lost order: StartOrder) {
        guard let report = input.reports[order.host], report.number == order.number,
            !vm.startOrders.contains(where: { $0.orderID != order.orderID && $0.isRunning })
        else { return }
        recordUnwatched(vm, since: report.beatWallSeconds)
    }

    /// The guests whose disks the pool record may not show, on the hosts that may be on.
    var unmanagedGuests: [(host: Int, guest: UnmanagedGuest)] {
        input.liveset.rows.flatMap { host -> [(host: Int, guest: UnmanagedGuest)] in
            guard let report = input.reports[host], let guests = report.hypervisor?.inspection.unmanaged,
                mayBeOn(host) || evidence.counts(report, in: record)
            else { return [] }
            return guests.filter { record.vm(uuid: $0.uuid)?.outdates(report) != true }.map { (host, $0) }
        }
    }

    /// Why libvirt would refuse to migrate the VM, although another host may be able to restart it.
    func migrationRefusal(of vm: VMEntry) -> MigrationObstacle? {
        guard let order = vm.startOrders.first else { return nil }
        let local = vm.storage.homes?.files.filter {
            $0.value.localDevice != nil && vm.needs?.disks?[$0.key] != nil
        }
        return local?.keys.min().map { .localDisk(disk: $0) }
            ?? input.reports[order.host]?.hypervisor?.inspection.unmovable?[vm.uuid]
            ?? vm.outdatedDisk.map { .held(hold: $0) }
    }

    /// The host that keeps the memory of a stopped VM, which a boot from its disks would make stale.
    func hostWithSavedMemory(of vm: VMEntry) -> Int? {
        // Only the home counts: any other host discards the saved memory with its old definition.
        (vm.ownership.home.map { [$0.host] } ?? input.liveset.rows).first {
            mayBeOn($0) && input.reports[$0]?.hypervisor?.inspection.saved?.contains(vm.uuid) == true
        }
    }
}

/// Who uses each disk now.
struct DiskUsers {
    private struct User {
        let uuid: String
        let name: String
        /// Nil for a VM with a start order.
        let host: String?
        let isInPool: Bool
        let key: DiskKey
        let use: GuestNeeds.DiskUse
    }

    private var users: [String: [User]] = [:]
    private let keys: DiskKeys

    /// The unmanaged guests of all hosts but `ignored`, and `vms`.
    init(_ transaction: RecordTransaction, vms: [VMEntry], besides ignored: Set<Int> = []) {
        keys = transaction.keys
        for (host, guest) in transaction.unmanagedGuests where !ignored.contains(host) {
            let isInPool = transaction.record.vm(uuid: guest.uuid) != nil
            for (disk, use) in guest.disks {
                users[disk, default: []].append(
                    User(
                        uuid: guest.uuid,
                        name: guest.name,
                        host: transaction.name(host),
                        isInPool: isInPool,
                        key: keys.key(disk, on: host),
                        use: use
                    )
                )
            }
        }
        for vm in vms where !vm.startOrders.isEmpty {
            for (disk, use) in vm.needs?.disks ?? [:] {
                users[disk, default: []].append(
                    User(
                        uuid: vm.uuid,
                        name: vm.name,
                        host: nil,
                        isInPool: true,
                        key: keys.key(disk, of: vm),
                        use: use
                    )
                )
            }
        }
    }

    /// Says who else uses a disk of `vm`, if either of them writes it.
    func rival(of vm: VMEntry) -> VMConflict? {
        for (disk, use) in (vm.needs?.disks ?? [:]).sorted(by: { $0.key < $1.key }) {
            let other = users[disk]?.first {
                $0.uuid != vm.uuid && $0.use.conflicts(with: use) && $0.key.mayBe(keys.key(disk, of: vm))
            }
            guard let other else { continue }
            return .diskInUse(disk: disk, guest: other.name, host: other.host, isInPool: other.isInPool)
        }
        return nil
    }
}

extension PoolDisks {
    init(_ record: PoolRecord, reports: some Collection<ManagerReport>) {
        self.init()
        for vm in record.vms {
            if !vm.startOrders.isEmpty { ordered.insert(vm.uuid) }
            if vm.startOrders.contains(where: \.isRunning) { running.insert(vm.uuid) }
            unwatched[vm.uuid] = vm.storage.history?.unwatched
        }
        let guests = reports.flatMap { $0.hypervisor?.inspection.unmanaged ?? [] }
        foreign = Set(guests.filter { record.vm(uuid: $0.uuid) == nil }.flatMap(\.disks.keys))
        for (uuid, files) in reports.compactMap({ $0.hypervisor?.inspection.rawFiles }).joined()
        where record.vm(uuid: uuid) == nil { foreign.formUnion(files) }
        // Count a block job's target as foreign, so that it is not taken for a copy of another VM's disk.
        for case .blockJob(_, let target) in record.vms.flatMap(\.preconditions.holds) {
            foreign.insert(target)
        }
        // Likewise a disk move's copy: no guest writes only to it before the record has it ([OWN-6]).
        for vm in record.vms {
            for copy in vm.storage.move?.copies ?? [] where !vm.movedDisks.contains(copy) {
                foreign.insert(copy.to)
            }
        }
    }
}
