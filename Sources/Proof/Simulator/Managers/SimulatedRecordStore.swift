import ManagerAPI
import ManagerCore
import PoolChange
import PoolModel
import RecordStorage
import RuntimeFakes

/// The storage thread of one manager run: one I/O at a time, over its host's storage path.
///
/// The store runs the shipped `RecordAreas` over the bytes of `RecordPages`.
final class SimulatedRecordStore: RecordPort {
    private enum Job {
        case open
        /// Rows are read one after the other. The scope has those that were not read at the beginning.
        case read(UInt64, ReadingScope)
        case write(RecordPayload)
    }

    private unowned let world: World
    private unowned let host: SimulatedHost
    private let run: UInt32
    private var job: Job?
    private var deadline: Int64 = 0
    private var nextWrite: RecordPayload?
    private var nextReading: (UInt64, ReadingScope)?
    private var events: [RecordEvent] = []
    private let device: SimulatedRecordDevice
    private var areas: RecordAreas<SumAuthenticator>
    private var isStarted = false
    /// The path worked when the job began; a write reads its area first.
    private var hasIssuedWrite = false
    /// The `formatCount` of the statefile whose areas it has opened; nil before that.
    private var opened: Int?
    private var formatCount: Int { world.pool?.formatCount ?? 0 }
    /// The portals at which it has logged in.
    private var logins: UInt8 = 0

    init(of host: SimulatedHost, in world: World) {
        (self.host, self.world, run) = (host, world, host.managerRun)
        device = SimulatedRecordDevice(of: host, in: world)
        areas = world.recordAreas(of: host, over: device)
    }

    func start() {
        guard !isStarted else { return }
        isStarted = true
        begin(.open)
    }

    func read(_ number: UInt64, _ scope: ReadingScope) {
        nextReading = (number, scope)
        beginNext()
    }

    func write(_ payload: RecordPayload) {
        nextWrite = payload
        beginNext()
    }

    /// A world has only one statefile address, at which a recovery makes a new statefile.
    func move(to address: String) -> Bool {
        guard let opened, opened != formatCount else { return false }
        (nextWrite, nextReading, self.opened) = (nil, nil, nil)
        begin(.open)
        return true
    }

    func consumeEvents() -> [RecordEvent] {
        defer { events = [] }
        return events
    }

    /// Gives up the I/O in flight.
    ///
    /// A write either tears, or lands later.
    func abandon() {
        guard case .write(let payload) = job.take(), opened == formatCount, hasIssuedWrite else { return }
        device.job = (payload, fails: true)
        _ = try? areas.write(payload)
        world.checkArea(of: host)
    }

    /// Completes the I/O in flight.
    ///
    /// Returns false when it has to wait.
    func complete() -> Bool {
        guard let job else { return false }
        let manners = world.settings.storage
        var waits = host.managersPath == .stalled && (!manners.givesUp || world.time < deadline)
        // The late-write wait of [VIEW-3].
        if case .open = job {
            world.blocklistFormerManagers(of: host)
            waits =
                !world.logIn(host, done: &logins) || host.managersPath != .healthy
                || (world.hosts + world.clones).contains {
                    $0.index == host.index && !$0.lateRecordWrites.isEmpty
                }
        }
        guard !waits else {
            schedule(after: .milliseconds(500))
            return false
        }
        let fails =
            host.managersPath != .healthy || opened != nil && opened != formatCount
            || world.managerRandom.oneIn(manners.failsOneIn)
        switch job {
        case .open:
            (opened, nextWrite, nextReading) = (formatCount, nil, nil)
            areas = world.recordAreas(of: host, over: device)
            events.append(
                .opened(
                    OpenedAreas(
                        hostNames: world.hostNames(on: host),
                        own: host.index.row,
                        areas: read(ReadingScope()),
                        budget: areas.budget,
                        generation: PoolGeneration(UInt128(1 + formatCount))
                    )
                )
            )
        case .read where fails: events.append(.readingFailed("simulated read error"))
        case .read(let number, let scope):
            events.append(.reading(AreaReading(number: number, areas: read(scope))))
        case .write where fails || world.managerRandom.oneIn(world.recordWritesFailOneIn):
            abandon()
            events.append(.writingFailed("simulated write error"))
        case .write(let payload):
            device.job = (payload, fails: false)
            do throws(RecordError) {
                events.append(.written(sequence: try areas.write(payload), areas.budget))
            } catch {
                events.append(.writingFailed(error.description))
            }
            if world.managerRandom.oneIn(32) { world.checkArea(of: host) }
        }
        self.job = nil
        beginNext()
        return true
    }

    /// The rows that this host's configuration has.
    private var rowCount: Int { min(world.hostNames.count, host.changes?.inUse.rowsUsed ?? .max) }

    private func read(_ scope: ReadingScope) -> [AreaContent] {
        do throws(RecordError) { return try areas.read(scope, rowCount: rowCount) } catch {
            preconditionFailure("a reading that takes no time cannot fail: \(error)")
        }
    }

    private func beginNext() {
        guard job == nil else { return }
        if let payload = nextWrite.take() {
            hasIssuedWrite = host.managersPath == .healthy
            begin(.write(payload))
        } else if case (let number, var scope)? = nextReading.take() {
            let isOpen = host.managersPath == .healthy && opened == formatCount
            let count = isOpen ? world.managerRandom.below(rowCount + 1) : 0
            let rows = scope.rows ?? Set(0..<HostIndex.limit)
            scope.rows = rows.filter { $0 >= count }
            if scope.rows != rows { _ = read(ReadingScope(rows: rows.filter { $0 < count })) }
            begin(.read(number, scope))
        }
    }

    private func begin(_ next: Job) {
        (job, deadline) = (next, world.time + TimeSpan.seconds(10).nanoseconds)
        let latency = world.settings.storage.latency
        schedule(after: world.managerRandom.span(latency.lowerBound, latency.upperBound))
    }

    private func schedule(after delay: TimeSpan) {
        world.queue.schedule(
            .recordIOCompletes,
            at: world.time + delay.nanoseconds,
            host: host.place,
            run: run
        )
    }
}
