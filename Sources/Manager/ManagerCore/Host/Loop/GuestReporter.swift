import DaemonAPI
import ManagerAPI
import PoolModel

/// Tells the daemon whether guests may run here, where they write, and that this manager lives.
final class GuestReporter: LoopPart {
    /// Which guests may run here.
    enum Presence {
        case none
        /// Only guests that are not VMs of the pool and use no disk of such a VM ([LEAVE-5]).
        case others
        case pool
    }

    let shared: LoopState
    private let reader: RecordReader
    /// What the daemon was told last; nil if it must be told again.
    private(set) var reported: Presence?
    private var reportedAt = MonotonicInstant.distantPast
    /// Where guests write; the daemon needs this for a tombstone, so it is told in the same turn ([WRITE-3]).
    private var routes = WriteRoutes() { didSet { if routes != oldValue { reported = nil } } }

    /// As in `GuestsCommand`.
    private var spared: [Int] = [] { didSet { if spared != oldValue { reported = nil } } }
    /// Whether the pool's VMs that run or start here pass the gate; nil while the record is unknown.
    private var passage: GatePassage? { didSet { if passage != oldValue { reported = nil } } }
    /// By UUID or name: the VMs that were to run here lately.
    ///
    /// A VM whose order became void is expected again.
    private var arrivals: [String: (needs: GuestNeeds, at: MonotonicInstant)] = [:]
    private var examined: (version: RecordVersion?, at: MonotonicInstant) = (nil, .distantPast)

    /// How often an unchanged report is repeated.
    private static let interval = TimeSpan.seconds(2)

    init(_ shared: LoopState, reader: RecordReader) {
        self.shared = shared
        self.reader = reader
    }

    /// Follows whether the VMs here pass the gate; call it before each turn's starts ([GATE-1]).
    func watchGate(_ now: MonotonicInstant) {
        let isOld = now - examined.at > GuestReporter.interval
        if digest.version != examined.version || passage == .unknown || isOld { examineGate() }
    }

    private func examineGate() {
        examined = (digest.version, host.now())
        guard digest.version != nil, let record = core?.orders.record else { return passage = nil }
        let guests = driver.guests()
        let unordered = guests.filter { $0.orderID == nil }.compactMap(\.uuid)
        arrivals = arrivals.filter { examined.at - $1.at < StartHook.limit }
        let vms = digest.own.map(\.vm) + unordered.compactMap { record.vm(uuid: $0) }
        for vm in vms { if let needs = vm.needs { arrivals[vm.uuid] = (needs, examined.at) } }
        let volumes = driver.volumes
        // Add the running guests' devices, because the record describes only the next boot.
        let live = guests.filter { $0.uuid.map(arrivals.keys.contains) == true }.compactMap(\.liveNeeds)
        let expected = arrivals.sorted { $0.key < $1.key }.map { key, arrival in
            var needs = arrival.needs
            // Assume a bypass: a hook may mount a local file system from a disk that other hosts have too.
            if digest.hooked.contains(key) { needs.gateBypass = "disks that a hook provides" }
            return (needs.name ?? key, needs)
        }
        passage = GatePassage(
            of: vms.map { ($0.name, $0.needs) } + expected + live.map { ($0.name ?? "", $0) },
            volumes: volumes
        ) { places in
            // The disks of the other VMs are examined in advance, so that a failover does not wait for that.
            host.gatePassages(of: places.union(digest.needs.storages.map { volumes[$0]?.target ?? $0 }))
        }
    }

    func update(routes: WriteRoutes) { self.routes = routes }
    func update(spared: [Int]) { self.spared = spared }

    /// The daemon may have restarted, so it is told again.
    func repeatReport() { reported = nil }

    func reportIfDue(_ guests: Presence, _ now: MonotonicInstant) {
        if guests != reported || now - reportedAt > GuestReporter.interval { report(guests) }
    }

    /// Returns the end of this host's lease; until the next report, the host does not leave or withdraw.
    func permit(_ vms: [GuestNeeds], in liveset: LivesetSnapshot) throws(StartRefusal) -> MonotonicInstant {
        for needs in vms { arrivals[needs.uuid ?? ""] = (needs, host.now()) }
        examineGate()
        report(.pool)
        return try daemon.permit(epoch: liveset.epoch, masterNumber: liveset.masterNumber)
    }

    func report(_ guests: Presence, hasWritten: Bool = false) {
        var command = GuestsCommand(running: guests != .none)
        command.hasOnlyOthers = guests == .others
        if reader.canRead(host.now()) { command.beat = core?.slotBeat }
        command.hasWritten = hasWritten
        command.routes = routes
        command.spared = spared.isEmpty ? nil : spared
        command.passage = passage
        reported = (try? daemon.report(command)) == nil ? nil : guests
        reportedAt = host.now()
    }
}
