import ManagerAPI

/// No start and no move passes over a definition that may be newer than the recorded one ([OWN-4]).
extension RecordTransaction {
    /// Holds each stopped VM of which another host has a definition with other disks, and ends those holds.
    ///
    /// The last report of a dead host counts too.
    mutating func holdForCopies() {
        let uuids = Set(input.reports.values.flatMap { ($0.homes?.otherDisks ?? [:]).keys })
        for vm in record.vms
        where uuids.contains(vm.uuid) || vm.preconditions.holds.contains(where: { $0.hostOfCopy != nil }) {
            let ownership = evidence.ownership(of: vm, in: record)
            let runs = runner(of: vm) != nil
            var next = vm
            next.preconditions.holds.removeAll { $0.hostOfCopy.map(input.liveset.hosts.contains) == false }
            for row in input.liveset.rows {
                // Skip a manager that has just started and does not know its copies yet.
                guard let homes = input.reports[row]?.homes, homes.others != nil else { continue }
                next.update(homes.otherDisks?[vm.uuid], on: row, named: name(row), runs: runs, ownership)
            }
            amend(vm.name, next.preconditions.holds.filter { !vm.preconditions.holds.contains($0) }.reason) {
                $0 = next
            }
        }
    }

    /// The report that shows the VM running; it may be old.
    fileprivate func runner(of vm: VMEntry) -> ManagerReport? {
        input.liveset.rows.compactMap { input.reports[$0] }.first {
            $0.guest(of: vm)?.isExecuting == true && !vm.outdates($0) && evidence.counts($0, in: record)
        }
    }

    /// Stops waiting for the former home of a moved VM, once that host has checked and has no copy.
    mutating func releaseFormerHomes() {
        for vm in record.vms {
            guard let report = vm.ownership.handovers?.formerHome.flatMap({ input.reports[$0] }),
                report.checked >= vm.preconditions.checkedFrom ?? .zero, report.homes?.others != nil,
                report.copy(of: vm) == nil
            else { continue }
            amend(vm.name) { $0.ownership.handovers?.formerHome = nil }
        }
    }

    /// Whether a host that should be asked about the VM's definition lives, and cannot answer.
    func isUnheard(_ host: Int) -> Bool {
        let liveset = input.liveset
        // An empty host that loses the statefile leaves the liveset, and still sends heartbeats.
        guard mayBeOn(host) else { return liveset.heardOutside.contains(host) }
        return input.reports[host] == nil || input.silent.contains(host)
            || liveset.members[host] != nil && !liveset.canReport(host)
    }

    /// The hosts that may have a newer definition of a stopped VM than the pool record.
    func awaitedHosts(of vm: VMEntry) -> [Int] {
        guard vm.ownership.home != nil, vm.preconditions.overrides?.trustsRecord != true else { return [] }
        let ownership = evidence.ownership(of: vm, in: record)
        return input.liveset.rows.filter { ownership.awaits($0) || $0 == vm.ownership.handovers?.formerHome }
    }

    /// The reason of a VM whose start or move waits for these hosts.
    func wait(forHosts hosts: [Int]) -> WaitReason { .awaitsDefinition(hosts: hosts.map(name)) }
}

extension VMEntry {
    /// Whether this copy on `host` leaves in doubt which definition is the newest.
    func isBlocked(by copy: OtherDisks, on host: Int, _ ownership: Ownership) -> Bool {
        preconditions.overrides?.trustsRecord != true
            && ownership.isBlockedByCopy(
                isOvertaken: self.ownership.handovers?.overtakenCopies?[host] == copy.digest
            )
    }

    fileprivate mutating func update(
        _ copy: OtherDisks?,
        on host: Int,
        named name: String,
        runs: Bool,
        _ ownership: Ownership
    ) {
        let recorded = needs?.writtenDisks ?? []
        var holds: [Hold] = []
        if let copy, !runs, self.ownership.home?.host != host, Set(copy.disks) != recorded,
            isBlocked(by: copy, on: host, ownership)
        {
            self.ownership.handovers?.overtakenCopies?[host] = nil
            let (new, old) = (copy.disks.filter { !recorded.contains($0) }, recorded.subtracting(copy.disks))
            holds = [.definitionAmbiguous(host: name, disks: new, recorded: old.sorted())]
        }
        preconditions.holds.replace(endedBy: .copyCompared(host: name), with: holds)
    }
}

/// Finds the copies with other disks that a VM has overtaken, by running on after they were reported.
///
/// A report can show a guest that has ended, while its host's manager hangs. So only new beats count.
struct CopyMonitor: Sendable {
    private struct Copy: Hashable {
        let uuid: String
        let host: Int
        let digest: String
    }

    /// The beats of the VM's host since each copy was seen.
    private var beats: [Copy: Set<UInt64>] = [:]
    /// How many new beats prove that the VM ran on.
    ///
    /// Beats are at least a second apart, and a working manager reports a guest's end within three.
    static let beatsNeeded = 8

    var isWaiting: Bool { !beats.isEmpty }

    mutating func update(_ transaction: inout RecordTransaction) {
        let former = exchange(&beats, with: [:])
        for (host, report) in transaction.input.reports.sorted(by: { $0.key < $1.key }) {
            for (uuid, other) in (report.homes?.otherDisks ?? [:]).sorted(by: { $0.key < $1.key }) {
                guard let vm = transaction.record.vms.first(where: { $0.uuid == uuid }),
                    vm.ownership.handovers?.overtakenCopies?[host] != other.digest,
                    let runner = transaction.runner(of: vm), runner.hypervisor?.isDown != true
                else { continue }
                let copy = Copy(uuid: uuid, host: host, digest: other.digest)
                let seen = (former[copy] ?? []).union([runner.beat])
                guard seen.count >= CopyMonitor.beatsNeeded else {
                    beats[copy] = seen
                    continue
                }
                transaction.amend(vm.name) { entry in
                    entry.changeHandovers {
                        $0.overtakenCopies = ($0.overtakenCopies ?? [:]).merging([host: other.digest]) { $1 }
                    }
                }
            }
        }
    }
}
