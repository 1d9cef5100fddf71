import DaemonAPI
package import ManagerAPI

/// The pool's VMs, where each may run, and why.
///
/// Only the acting master makes a new record, in a `RecordTransaction` on its manager's main thread. The
/// record takes effect once the master's area on the statefile has it ([ACT-2]). Every host reads it, and
/// keeps the newest one in its `LocalCopy`. A new master continues from the newest record of any area.
///
/// `vms` is sorted by name, and no name occurs twice. Each change raises `version`, and a host never acts on
/// an older version than one that it has reported. What hosts observe is not here, but in their
/// `ManagerReport`s.
package struct PoolRecord: Codable, Hashable, Sendable {
    /// Determines which of two records is newer.
    package var version: RecordVersion
    /// The row of the master that wrote the record.
    package var master: Int
    /// The incarnation number of that master.
    package var masterNumber: UInt32
    /// How the pool restarts.
    @Boxed package var settings = RecordSettings()
    /// The VMs, by name.
    package private(set) var vms: [VMEntry] = []
    /// The definitions by content hash: the driver's own text.
    package private(set) var definitions: [String: String] = [:]
    /// What was decided and why.
    @Boxed package var history = PoolHistory()
    /// The number of the next order.
    package var nextOrderID: UInt64 = 1
    /// The answers to operators' requests, newest last; a host drops its request when it sees the answer.
    package var answers: [HostAnswer] = []
    package var maintenance: [Maintenance]?
    /// The first record version with VMs imported from a backup.
    ///
    /// Nothing is started before every host that may be alive has acted on it and said what it runs.
    package var restoredIn: RecordVersion?
    /// The hosts of that backup that have neither reported nor been confirmed off, by name.
    package var awaitedHosts: [String]?
    /// How often the pool had been recovered when a master last took this record over; nil for never.
    package var recoveries: Int?
    /// By row: the number of the newest `HomeChange` of that host that a master has taken.
    package var takenChanges: [Int: UInt64]?
    /// The last VMs that have left the pool, oldest first.
    package var released: [ReleasedVM]?
    /// The last sequence of requests; it stays after its end, with its outcome.
    package var sequence: RunningSequence?
    /// The mirrors outlive their VMs, until the operator removes them; nil if there are none.
    package var mirrors: [DiskMirror]?

    /// The record of a pool that has no VM yet.
    package init(version: RecordVersion, master: Int, masterNumber: UInt32) {
        self.version = version
        self.master = master
        self.masterNumber = masterNumber
    }

    package func vm(_ name: String) -> VMEntry? { index(of: name).map { vms[$0] } }

    /// The VM that `guest` is a run of; nil for an unmanaged guest.
    package func vm(of guest: RunningGuest) -> VMEntry? {
        if let named = vm(guest.name), guest.isRun(of: named) { return named }
        return guest.uuid.flatMap(vm(uuid:))
    }

    package func vm(uuid: String) -> VMEntry? {
        vms.indices.first { vms[$0].uuid == uuid }.map { vms[$0] }
    }

    /// The VMs that have an order for the host in that row.
    func vms(on host: Int) -> [VMEntry] {
        vms.indices.filter { vms[$0].startOrders.contains { $0.host == host } }.map { vms[$0] }
    }

    /// Whether the pool has this VM of a backup already, possibly under another name.
    func has(_ request: Registration) -> Bool {
        request.needs?.uuid.flatMap(vm(uuid:)) != nil
    }

    func firmwarePlan(of vm: VMEntry) -> FirmwarePlan {
        var plan = FirmwarePlan()
        plan.serials = vm.storage.firmwareSerials ?? [:]
        plan.directory = settings.guestStateDirectory
        return plan
    }

    /// Finds a VM by name, relying on `vms` being sorted by name.
    private func index(of name: String) -> Int? {
        let place = place(of: name)
        return place < vms.count && vms[place].name == name ? place : nil
    }

    private func place(of name: String) -> Int {
        var (low, high) = (0, vms.count)
        while low < high {
            let middle = (low + high) / 2
            if vms[middle].name < name { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The definition of a VM; nil when it is missing or does not fit its hash.
    package func definition(of entry: VMEntry) -> String? {
        guard let text = definitions[entry.definitionHash] else { return nil }
        return ContentHash.of(text) == entry.definitionHash ? text : nil
    }

    /// Changes the VM of that name, if there is one.
    mutating func update(_ name: String, _ change: (inout VMEntry) -> Void) {
        guard let index = index(of: name) else { return }
        change(&vms[index])
        precondition(vms[index].name == name, "only a rename changes a name, so that the VMs stay sorted")
    }

    /// Adds a VM that is not there yet, with its definition.
    mutating func add(_ entry: VMEntry, definition: String) {
        precondition(vm(entry.name) == nil, "a VM is registered once")
        definitions[entry.definitionHash] = definition
        released?.removeAll { $0.uuid == entry.uuid }
        vms.insert(entry, at: place(of: entry.name))
    }

    /// Forgets a VM, and its definition when no other uses it.
    mutating func remove(_ name: String) {
        if let vm = vm(name) { recordRelease(of: vm) }
        vms.removeAll { $0.name == name }
        replaceInRules(name, by: nil)
        dropUnusedDefinitions()
    }

    package mutating func rename(_ name: String, to newName: String) {
        if let index = index(of: name) { vms[index].name = newName }
        vms.sort { $0.name < $1.name }
        history.rename(name, to: newName)
        replaceInRules(name, by: newName)
    }

    /// Replaces a VM's definition.
    ///
    /// The VM's reserved memory follows, unless the operator has reserved more.
    package mutating func redefine(_ name: String, _ new: NewDefinition) {
        let hash = ContentHash.of(new.text)
        definitions[hash] = new.text
        update(name) { vm in
            if let memory = new.needs?.memoryMiB,
                memory > vm.spec.memoryMiB || vm.spec.memoryMiB == vm.needs?.memoryMiB
            {
                vm.spec.memoryMiB = memory
            }
            vm.definitionHash = hash
            vm.applyNeeds(of: new)
        }
        dropUnusedDefinitions()
    }

    /// Takes the VMs of `other`, with some replaced, added, or removed by nil.
    mutating func replaceVMs(
        of other: PoolRecord?,
        replacing entries: [String: VMEntry?],
        adding texts: [String: String]
    ) {
        vms = other?.vms ?? []
        definitions = other?.definitions ?? [:]
        var (added, removed) = ([VMEntry](), Set<String>())
        for (name, entry) in entries {
            switch (entry, index(of: name)) {
            case (let entry?, let index?): vms[index] = entry
            case (let entry?, nil): added.append(entry)
            case (nil, _): removed.insert(name)
            }
        }
        if !removed.isEmpty { vms.removeAll { removed.contains($0.name) } }
        if !added.isEmpty { vms = (vms + added).sorted { $0.name < $1.name } }
        guard !texts.isEmpty || !removed.isEmpty else { return }
        definitions.merge(texts) { $1 }
        dropUnusedDefinitions()
    }

    /// Throws unless the rest of the manager can rely on the record's rows and order.
    package func check(hostCount: Int) throws(RecordError) {
        for index in vms.indices {
            let name = vms[index].name
            if let order = vms[index].startOrders.first(where: { !(0..<hostCount).contains($0.host) }) {
                throw .malformed("\(name) has a start order for row \(order.host) of \(hostCount)")
            }
            guard index == 0 || vms[index - 1].name < name else {
                throw .malformed("\(name) appears twice in the record, or out of order")
            }
        }
    }

    private mutating func dropUnusedDefinitions() {
        let used = Set(vms.map(\.definitionHash))
        definitions = definitions.filter { used.contains($0.key) }
    }

    /// Gives an order its number.
    mutating func allocateOrderID() -> StartOrderID {
        let orderID = StartOrderID(epoch: version.epoch, number: nextOrderID)
        nextOrderID += 1
        return orderID
    }
}
