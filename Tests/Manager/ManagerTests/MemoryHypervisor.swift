import LinuxPlatform
import ManagerAPI
import PoolModel

/// Defines, starts and stops at once, and cannot migrate.
///
/// A definition's first word is its name and UUID, and a word that begins with `/pool/` is its disk.
final class MemoryHypervisor: HypervisorDriver {
    private var running: [String: Guest] = [:]
    var stored: [String: String] = [:]
    private var ends: [GuestEnd] = []

    var inspection = Inspection()
    var checks = DriverChecks()
    /// How long the next check of a definition blocks its caller.
    var nextCheckTime = TimeSpan.zero

    let summary = "hypervisor in memory"
    let totalMiB = 1000
    let capabilities = HostCapabilities()
    let error: String? = nil
    let revision: Int64? = nil

    func needs(of definition: String) -> GuestNeeds {
        var needs = GuestNeeds(uuid: String(definition.prefix { $0 != " " }))
        for word in definition.split(separator: " ") where word.hasPrefix("/pool/") {
            needs.disks = [String(word): .write]
        }
        return needs
    }
    func accept(_ definition: String, named name: String) -> String { definition }
    func findGuests() -> [String] { [] }
    func guests() -> [Guest] { running.values.sorted { $0.name < $1.name } }
    func ended() -> [GuestEnd] { exchange(&ends, with: []) }

    func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        guard running[order.uuid] == nil else { throw .stillRuns(name: order.name, detail: "") }
        try LeaseCheck.require(for: order.name, permit) { BootClock().now() }
        running[order.uuid] = Guest(
            name: order.name,
            state: .running,
            memoryMiB: order.memoryMiB,
            orderID: order.orderID,
            incarnation: order.incarnation,
            detail: ""
        )
        running[order.uuid]?.uuid = order.uuid
    }

    func adopt(_ order: GuestSpec) { running[order.uuid]?.orderID = order.orderID }
    func disown(_ uuid: String) { running[uuid]?.orderID = nil }
    func stop(_ uuid: String, grace: TimeSpan) { kill(uuid) }
    func withdrawStart(_ uuid: String) {}

    func kill(_ uuid: String) {
        guard let guest = running.removeValue(forKey: uuid) else { return }
        ends.append(GuestEnd(name: guest.name, orderID: guest.orderID, cause: .stopped, ran: .zero, text: ""))
    }

    var domains: [String: KnownDomain]? {
        Set(stored.keys).union(running.keys).reduce(into: [:]) { known, uuid in
            var domain = KnownDomain(name: uuid, uuid: uuid, memoryMiB: 1)
            (domain.isRunning, domain.isDefined) = (running[uuid] != nil, stored[uuid] != nil)
            domain.digest = stored[uuid].map { "\($0.hashValue)" }
            known[uuid] = domain
        }
    }

    func hasListed(since instant: MonotonicInstant) -> Bool { true }
    func definition(_ query: DefinitionQuery) -> LiveDefinition? {
        stored[query.uuid].map { LiveDefinition(text: $0, needs: needs(of: $0)) }
    }
    func define(_ vm: TrackedVM, token: String, onlyHistory: Bool) { stored[vm.uuid] = vm.definition }
    func undefine(_ uuid: String) { stored[uuid] = nil }
    func obstacle(to definition: String) -> String? {
        BootClock().sleep(until: BootClock().now() + exchange(&nextCheckTime, with: .zero))
        return nil
    }

    // MARK: What no test asks for

    func prepareIncoming(_ order: GuestSpec) throws(HypervisorError) { throw .unusable(summary) }
    func migrateOut(_ uuid: String, to address: String) throws(HypervisorError) { throw .unusable(summary) }
    func resume(_ uuid: String, permit: () throws(StartRefusal) -> MonotonicInstant) {}
    func failedMigrations() -> [FailedMigration] { [] }
    func mayHaveLeft(_ uuid: String, named name: String, since: Int64, isThisBoot: Bool) -> Bool { false }
    func save(_ vm: TrackedVM) -> Bool { true }
    func setAutostart(_ uuid: String, _ isOn: Bool) {}
    func startByHand(_ uuid: String) -> Bool { false }
    func guardStarts(of uuids: Set<String>, disks: GuardedDisks) {}
    func consumeNews() -> [StoreNews] { [] }
    func watchPeers(_ addresses: Set<String>, polling: Set<String>) {}
    func liveDefinition(of guest: PeerGuest, recorded: String) -> LiveDefinition? { nil }

    func track(counters: [String: Int64]) {}
    func track(segments: SegmentPlan) {}
    var volumes: [String: VolumePlace] { [:] }
    var hasInspectedAll: Bool { true }

    func track(_ vms: [TrackedVM], disks: PoolDisks) {}
    func track(processors: [String: String]) {}
    func checkDisks(of definition: String, request: String, isIncoming: Bool) -> DiskVerdict {
        .checked(shared: [:], local: [:])
    }
    func checkSource(of uuid: String, at address: String, request: String) -> SourceVerdict { .unreachable }
    func unpause(_ uuid: String, permit: () throws(StartRefusal) -> MonotonicInstant) {}
    func cancelMigration(_ uuid: String, to address: String?) {}
    func askGuestAgent(_ uuid: String) -> MonotonicInstant? { nil }

    var isTrying: Bool { false }
    var lastTestFailover: TestFailoverOutcome { TestFailoverOutcome(.notTried, "has no test VMs") }

    func dueTestFailover(after delay: TimeSpan) -> String? { nil }
    func refusal(ofTestFailover uuid: String) -> TestFailoverOutcome? { lastTestFailover }
    func beginTestFailover(of uuid: String, isAwaited: Bool) {
        preconditionFailure("every test failover is refused")
    }
    func abortTestFailover() {}
    func advance(_ moves: [DiskMove], on host: String) -> [DiskMoveStep] {
        preconditionFailure("its VMs have no disks")
    }
}
