import LivesetEngine
import ManagerAPI
import PoolModel

/// The hypervisor of one boot of a host.
///
/// Like libvirt, it works on its own and outlives the manager.
final class SimulatedHypervisor: HypervisorDriver {
    struct Domain {
        let vm: Int
        var guest: Guest
        let createdAt: Int64
        /// When the present step (start, stop or transfer) ends, in nanoseconds of the world.
        var dueAt: Int64
        /// For a leaving guest: the machine and the start order that wait for it.
        var destination: (place: UInt8, orderID: String?)?
        /// For an incoming guest: the run of the VM that its memory comes from; nil until all has arrived.
        var memoryOfRun: Int?
        var definition: SimulatedDefinition
        /// The generation of the disk that a block job copies to.
        var mirror: Int?
        /// The block job is part of `vm move-disk`, so the operator leaves it alone.
        var hasPoolsJob = false
        /// The generation of the disk that the guest writes, if `definition` still names the one before.
        var unlistedDisk: Int?
        /// The domain's Ceph client; nil unless the disk is an RBD image.
        var cephClient: String?
    }

    unowned let world: World
    unowned let host: SimulatedHost
    var running: [Domain] = [] { didSet { (list, revised.files) = (nil, nil) } }
    /// What `revision` was last counted for.
    var revised: (files: LibvirtFiles?, count: Int64) = (nil, 0)
    /// Caches; the manager asks for both in every turn.
    var list: (files: LibvirtFiles, domains: [String: KnownDomain])?
    var descriptions: [SimulatedDefinition: LiveDefinition] = [:]
    var diskMoves: [SimulatedDiskMove] = []
    var hookCalls: [HookCall] = []
    /// By the VM's name: when the hook gives up waiting for the answer about its clone.
    var waitingClones: [String: Int64] = [:]
    /// The VMs whose migration has waited for the hook here when the source's libvirtd ended.
    var failedArrivals: Set<String> = []
    var news: [StoreNews] = []
    /// The migrations that a full disk has kept out of the log.
    var unloggedMigrations: Set<String> = []
    /// The VMs that the operator is about to release, and those that this host's manager has an order for.
    var releases: Set<String> = []
    var ordered: Set<String> = []
    /// By the address of each hypervisor that the manager watches: when its VMs were seen to migrate away.
    var peers: [String: [String: MonotonicInstant]] = [:]
    private var ends: [GuestEnd] = []
    private var failures: [FailedMigration] = []
    /// libvirtd is down: guests run on, but nothing can be started, stopped or migrated.
    var isDown = false
    var failsNextStart = false
    var hung = HungGuestWrites()
    var standby = SimulatedChecks()
    /// The VMs whose disk servers do not answer this host.
    var hungServers: Set<String> = []

    let summary = "simulated hypervisor"
    /// Enough for all VMs of any world.
    let totalMiB = 64 * SimulatedOperator.memoryMiB
    let capabilities = HostCapabilities()
    var error: String? { isDown ? "the hypervisor does not answer" : nil }

    init(of host: SimulatedHost, in world: World) {
        (self.host, self.world) = (host, world)
        hookCalls = host.libvirt.autostarts.sorted().map { HookCall(name: $0) }
    }

    func needs(of definition: String) -> GuestNeeds { SimulatedDefinition(definition).needs }
    func accept(_ definition: String, named name: String) -> String { name }
    func findGuests() -> [String] { [] }
    func adopt(_ order: GuestSpec) {
        guard let index = index(of: order.name) else { return }
        (running[index].guest.orderID, running[index].guest.incarnation) = (order.orderID, order.incarnation)
    }

    /// Like the libvirt driver, it leaves out what is still arriving by hand.
    func guests() -> [Guest] {
        running.map(\.guest).filter { $0.state != .incoming || $0.orderID != nil } + hung.guests
    }

    func hasHungWrite(_ name: String) -> Bool {
        world.vmNames.firstIndex(of: name).flatMap { hung.places[$0] } != nil
    }

    func ended() -> [GuestEnd] {
        defer { ends = [] }
        return ends + hung.consumeProved()
    }

    func failedMigrations() -> [FailedMigration] {
        defer { failures = [] }
        return failures
    }

    func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        try requireService(order.name)
        if let index = index(of: order.name), running[index].guest.state == .starting,
            running[index].guest.orderID == order.orderID
        {
            guard running[index].dueAt <= world.time else {
                throw .preparing(name: order.name, reason: "slow")
            }
            try LeaseCheck.require(for: order.name, permit) { host.now }
            running[index].guest.state = .running
            return world.guestRuns(running[index], on: host, isBoot: true)
        }
        guard !failsNextStart else {
            failsNextStart = false
            throw .failed(name: order.name, reason: "the simulated start failed")
        }
        guard index(of: order.name) == nil else { throw .stillRuns(name: order.name, detail: "simulated") }
        try checkStandby(for: order)
        try world.checkWatchers(for: order, on: host)
        try LeaseCheck.require(for: order.name, permit) { host.now }
        guard !world.isLocked(order) else {
            throw .locked(name: order.name, reason: "another copy has its disk")
        }
        guard let time = world.settings.hosts.guestStartTime else {
            return world.guestRuns(create(order, .running), on: host, isBoot: true)
        }
        world.checkCopies(of: create(order, .starting), on: host)
        begin(.starting, running.count - 1, within: time.upperBound, after: time.lowerBound)
        throw .preparing(name: order.name, reason: "slow")
    }

    func stop(_ name: String, grace: TimeSpan) throws(HypervisorError) {
        try requireService(name)
        guard let index = index(of: name) else { return }
        guard ![.incoming, .starting].contains(running[index].guest.state) else {
            return end(index, .stopped)
        }
        begin(.stopping, index, within: min(grace, .seconds(3)))
    }

    func withdrawStart(_ name: String) {
        running.removeAll { $0.guest.name == name && $0.guest.state == .starting && $0.dueAt <= world.time }
    }

    func kill(_ name: String) throws(HypervisorError) {
        try requireService(name)
        if let index = index(of: name) { end(index, .stopped) }
    }

    func prepareIncoming(_ order: GuestSpec) throws(HypervisorError) {
        try requireService(order.name)
        guard index(of: order.name) == nil else { throw .stillRuns(name: order.name, detail: "simulated") }
        try checkStandby(for: order)
        _ = create(order, .incoming)
        running[running.count - 1].guest.address = "\(host.place)/\(order.orderID)"
    }

    func migrateOut(_ name: String, to address: String) throws(HypervisorError) {
        try requireService(name)
        let parts = address.split(separator: "/")
        guard let index = index(of: name), let place = UInt8(parts[0]), running[index].destination == nil,
            running[index].mirror == nil
        else {
            throw .failed(name: name, reason: "it does not run here, or has a job")
        }
        // As the libvirt driver, it compares the emulator's open files just before it sends.
        let mutation = host.settings.mutation
        guard running[index].unlistedDisk == nil || mutation.openFilesIgnored || mutation.leftDiskBoots else {
            throw .failed(name: name, reason: "it writes another disk than libvirt names")
        }
        running[index].destination = (place, String(parts[1]))
        begin(.leaving, index, within: .seconds(8))
    }

    func resume(_ name: String, permit: () throws(StartRefusal) -> MonotonicInstant) throws(HypervisorError) {
        try requireService(name)
        try LeaseCheck.require(for: name, permit) { host.now }
        guard let index = index(of: name) else { throw .failed(name: name, reason: "it is gone") }
        world.checkMemory(of: running[index], on: host)
        (running[index].guest.state, running[index].guest.address) = (.running, nil)
        world.guestRuns(running[index], on: host, isBoot: false)
    }

    // MARK: Events of the world

    /// Ends the stops and transfers whose time is over.
    func advance() {
        endWaitsOfHook()
        for index in running.indices.reversed() where running[index].dueAt <= world.time {
            if running[index].guest.state == .stopping {
                end(index, .stopped)
            } else if running[index].destination != nil {
                finishTransfer(index)
            } else if running[index].guest.state == .incoming, running[index].guest.orderID == nil {
                end(index, .crashed)
            }
        }
    }

    func crash(_ name: String) { if let index = index(of: name) { end(index, .crashed) } }

    func crashOne() {
        if !running.isEmpty { end(world.managerRandom.below(running.count), .crashed) }
    }

    func killAll() {
        for index in running.indices.reversed() { end(index, .crashed, isWithHost: true) }
    }

    private func finishTransfer(_ index: Int) {
        let domain = running[index]
        if let (place, orderID) = domain.destination, let other = world.machine(place).hypervisor, !isDown,
            !other.isDown, host.gate?.isClosed != true, other.host.gate?.isClosed != true,
            !world.fabric.isCut(0, from: host.index, to: other.host.index),
            let target = other.running.firstIndex(where: {
                $0.guest.orderID == orderID && $0.vm == domain.vm && $0.guest.state == .incoming
            }),
            other.running[target].memoryOfRun == nil
        {
            if orderID != nil, let disk = domain.unlistedDisk {
                world.broken(
                    "OLD-DISK",
                    "the pool migrates \(domain.guest.name) without disk \(disk), which it writes"
                )
            }
            other.running[target].memoryOfRun = world.vmRuns[domain.vm]
            other.running[target].definition = domain.definition
            return orderID == nil ? handOver(index, to: other, target) : end(index, .migratedOut)
        }
        (running[index].guest.state, running[index].destination) = (.running, nil)
        guard domain.guest.state == .leaving else { return }
        failures.append(FailedMigration(uuid: domain.guest.name, text: "the transfer broke off"))
        world.wakeManagers()
    }

    func index(of name: String) -> Int? { running.firstIndex { $0.guest.name == name } }

    private func requireService(_ name: String) throws(HypervisorError) {
        if let error { throw .preparing(name: name, reason: error) }
    }

    func create(_ spec: GuestSpec, _ state: Guest.State) -> Domain {
        let definition = SimulatedDefinition(spec.definition)
        host.libvirt.migrations[spec.name] = nil
        unloggedMigrations.remove(spec.name)
        notifyWatchers(of: spec.name, hasLeft: false)
        guard let vm = world.vmNames.firstIndex(of: definition.original) else {
            preconditionFailure("only the simulated operator registers VMs")
        }
        var guest = Guest(
            name: spec.name,
            state: state,
            memoryMiB: spec.memoryMiB,
            orderID: spec.orderID.isEmpty ? nil : spec.orderID,
            incarnation: spec.incarnation,
            detail: "simulated"
        )
        guest.uuid = spec.name
        var domain = Domain(
            vm: vm,
            guest: guest,
            createdAt: world.time,
            dueAt: world.time,
            definition: definition
        )
        world.connectToCeph(&domain, on: host)
        running.append(domain)
        return domain
    }

    func begin(_ state: Guest.State, _ index: Int, within longest: TimeSpan, after shortest: TimeSpan = .zero)
    {
        running[index].guest.state = state
        running[index].dueAt = world.time + world.managerRandom.span(shortest, longest).nanoseconds
        world.queue.schedule(.hypervisorAdvances, at: running[index].dueAt, host: host.place)
    }

    func end(_ index: Int, _ cause: GuestEnd.Cause, isWithHost: Bool = false) {
        let domain = running.remove(at: index)
        if cause == .crashed { world.leaveWatcher(of: domain) }
        let (guest, ran) = (domain.guest, TimeSpan(nanoseconds: world.time - domain.createdAt))
        let end = GuestEnd(name: guest.name, orderID: guest.orderID, cause: cause, ran: ran, text: "ended")
        if !hung.holds(end, of: domain, host.settings.mutation) { ends.append(end) }
        if cause == .saved || cause == .migratedOut {
            notifyWatchers(of: guest.name, hasLeft: true)
            if host.localCopy.isFull {
                unloggedMigrations.insert(guest.name)
            } else {
                host.libvirt.migrations[guest.name] = world.time / 1_000_000_000
            }
        }
        if guest.state != .incoming { host.guests &= ~(1 << UInt64(domain.vm)) }
        world.trackOutages(
            isWithHost || host.run?.isFencing == true ? .hostFailed : cause == .crashed ? .crashed : nil
        )
        // A disarmed host starts no guest, so it is harmless once its last one has ended.
        if host.guests == 0, !host.watchdog.isArmed { host.dangerous = nil }
        world.wakeManagers()
    }
}
