import ManagerAPI
import PoolModel

/// The hypervisor of one boot of a host.
///
/// Like libvirt, it works on its own and outlives the manager.
final class SimulatedHypervisor: HypervisorDriver, EarlyStarter {
    struct Domain {
        let vm: Int
        var guest: Guest
        let createdAt: Int64
        /// When the present step (stop or transfer) ends, in nanoseconds of the world.
        var dueAt: Int64
        /// For a leaving guest: the machine and the start order that wait for it.
        var destination: (place: UInt8, orderID: String)?
        /// For an incoming guest: the run of the VM that its memory comes from; nil until all has arrived.
        var memoryOfRun: Int?
        /// Storage has dropped its lock, so it can write no more.
        var isShutOut = false
    }

    private unowned let world: World
    private unowned let host: SimulatedHost
    private(set) var domains: [Domain] = []
    private var ends: [GuestEnd] = []
    private var failures: [FailedMigration] = []
    /// libvirtd is down: guests run on, but nothing can be started, stopped or migrated.
    var isDown = false
    var failsNextStart = false
    /// When the storage last dropped this host's locks, in nanoseconds of the world.
    private(set) var locksLostAt: Int64?

    let summary = "simulated hypervisor"
    /// Enough for all VMs of any world.
    let totalMiB = 64 * SimulatedOperator.memoryMiB
    let capabilities = HostCapabilities()
    var error: String? { isDown ? "the hypervisor does not answer" : nil }

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    // Simulated VMs have no devices and no autostart, and each one comes from a start order.
    func needs(of definition: String) -> GuestNeeds {
        var needs = GuestNeeds()
        needs.uuid = definition
        if world.startsEarly(definition) { needs.disks = [definition: .write] }
        return needs
    }
    /// A simulated VM's name is also its definition and its UUID.
    func accept(_ definition: String, named name: String, replacing former: FormerDefinition?) -> String {
        name
    }
    func recoverGuests() -> [String] { [] }
    func disableAutostart(_ vms: Set<String>) -> [String] { [] }
    func adopt(_ order: GuestSpec) { world.broken("ACT-1", "\(order.name) has lost its start order") }

    func guests() -> [Guest] { domains.map(\.guest) }

    func ended() -> [GuestEnd] {
        defer { ends = [] }
        return ends
    }

    func failedMigrations() -> [FailedMigration] {
        defer { failures = [] }
        return failures
    }

    func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        try requireService(order.name)
        guard !failsNextStart else {
            failsNextStart = false
            throw .failed(name: order.name, reason: "the simulated start failed")
        }
        guard index(of: order.name) == nil else { throw .stillRuns(name: order.name, detail: "simulated") }
        try LeaseCheck.require(for: order.name, permit) { host.now }
        guard !world.isLocked(order, for: host) else {
            throw .locked(name: order.name, reason: "another copy has its disk")
        }
        world.guestRuns(create(order, .running), on: host)
    }

    func raiseLinks(_ order: GuestSpec) {
        guard !isDown, let index = index(of: order.name) else { return }
        domains[index].guest.hasLinksDown = false
        world.checkCopies(of: domains[index], on: host)
        world.wakeManagers()
    }

    func stop(_ name: String, grace: TimeSpan) throws(HypervisorError) {
        try requireService(name)
        guard let index = index(of: name) else { return }
        guard domains[index].guest.state != .incoming else { return end(index, .stopped) }
        begin(.stopping, index, within: min(grace, .seconds(3)))
    }

    func kill(_ name: String) throws(HypervisorError) {
        try requireService(name)
        if let index = index(of: name) { end(index, .stopped) }
    }

    func prepareIncoming(_ order: GuestSpec) throws(HypervisorError) {
        try requireService(order.name)
        guard index(of: order.name) == nil else { throw .stillRuns(name: order.name, detail: "simulated") }
        _ = create(order, .incoming)
        domains[domains.count - 1].guest.address = "\(host.place)/\(order.orderID)"
    }

    func migrateOut(_ name: String, to address: String) throws(HypervisorError) {
        try requireService(name)
        let parts = address.split(separator: "/")
        guard let index = index(of: name), let place = UInt8(parts[0]) else {
            throw .failed(name: name, reason: "it does not run here")
        }
        domains[index].destination = (place, String(parts[1]))
        begin(.leaving, index, within: .seconds(8))
    }

    func resume(_ name: String, permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError) {
        try requireService(name)
        try LeaseCheck.require(for: name, permit) { host.now }
        guard let index = index(of: name) else { throw .failed(name: name, reason: "it is gone") }
        world.checkMemory(of: domains[index], on: host)
        (domains[index].guest.state, domains[index].guest.address) = (.running, nil)
        world.guestRuns(domains[index], on: host)
    }

    // MARK: Events of the world

    /// Ends the stops and transfers whose time is over.
    func advance() {
        for index in domains.indices.reversed() where domains[index].dueAt <= world.time {
            if domains[index].guest.state == .stopping {
                end(index, .stopped)
            } else if domains[index].guest.state == .leaving {
                finishTransfer(index)
            }
        }
    }

    func crashOne() {
        if !domains.isEmpty { end(world.managerRandom.below(domains.count), .crashed) }
    }

    /// The storage drops the locks of all guests here.
    func loseLocks() {
        for index in domains.indices { domains[index].isShutOut = true }
        locksLostAt = world.time
    }

    func killAll() {
        for index in domains.indices.reversed() { end(index, .crashed) }
    }

    private func finishTransfer(_ index: Int) {
        let domain = domains[index]
        if let (place, orderID) = domain.destination, let other = world.machine(place).hypervisor, !isDown,
            !other.isDown,
            !world.fabric.isCut(0, from: host.index, to: other.host.index),
            let target = other.domains.firstIndex(where: { $0.guest.orderID == orderID }),
            other.domains[target].memoryOfRun == nil
        {
            other.domains[target].memoryOfRun = world.vmRuns[domain.vm]
            return end(index, .migratedOut)
        }
        domains[index].guest.state = .running
        failures.append(FailedMigration(name: domain.guest.name, text: "the transfer broke off"))
        world.wakeManagers()
    }

    private func index(of name: String) -> Int? { domains.firstIndex { $0.guest.name == name } }

    private func requireService(_ name: String) throws(HypervisorError) {
        if let error { throw .preparing(name: name, reason: error) }
    }

    private func create(_ spec: GuestSpec, _ state: Guest.State) -> Domain {
        guard let vm = world.vmNames.firstIndex(of: spec.name) else {
            preconditionFailure("only the simulated operator registers VMs")
        }
        var guest = Guest(
            name: spec.name,
            state: state,
            memoryMiB: spec.memoryMiB,
            orderID: spec.orderID,
            incarnation: spec.incarnation,
            detail: "simulated"
        )
        guest.hasLinksDown = spec.hasLinksDown
        if spec.startsEarly { guest.diskFences = DiskFences(byDisk: [spec.name: world.fence(of: host)]) }
        let domain = Domain(vm: vm, guest: guest, createdAt: world.time, dueAt: world.time)
        domains.append(domain)
        return domain
    }

    private func begin(_ state: Guest.State, _ index: Int, within longest: TimeSpan) {
        domains[index].guest.state = state
        domains[index].dueAt = world.time + world.managerRandom.span(.zero, longest).nanoseconds
        world.queue.schedule(.hypervisorAdvances, at: domains[index].dueAt, host: host.place)
    }

    private func end(_ index: Int, _ cause: GuestEnd.Cause) {
        let domain = domains.remove(at: index)
        let (guest, ran) = (domain.guest, TimeSpan(nanoseconds: world.time - domain.createdAt))
        ends.append(GuestEnd(name: guest.name, orderID: guest.orderID, cause: cause, ran: ran, text: "ended"))
        host.guests &= ~(1 << UInt64(domain.vm))
        // A disarmed host starts no guest, so it is harmless once its last one has ended.
        if host.guests == 0, !host.watchdog.isArmed { host.dangerous = nil }
        world.wakeManagers()
    }
}
