import ManagerAPI
import ManagerCore
import PoolChange
import PoolModel

/// The storage thread of one manager run: one I/O at a time, over its host's storage path.
///
/// Areas hold values instead of bytes. An area has several copies, so a torn write leaves the previous copy
/// in force, and a late write counts only while its sequence is the highest. RecordMediumTests checks the
/// bytes.
final class SimulatedRecordStore: RecordPort {
    struct Write {
        let sequence: UInt64
        let payload: RecordPayload
    }

    private enum Job {
        case open
        /// Rows are read one after the other. `first` has those that were read at the beginning.
        case read(UInt64, first: [AreaContent])
        case write(Write)
    }

    private unowned let world: World
    private unowned let host: SimulatedHost
    private let run: UInt32
    private var job: Job?
    private var deadline: Int64 = 0
    private var nextWrite: RecordPayload?
    private var nextReading: UInt64?
    private var events: [RecordEvent] = []
    private var sequence: UInt64 = 0
    private var isStarted = false
    /// The `formatCount` of the statefile whose areas it has opened; nil before that.
    private var opened: Int?
    private var formatCount: Int { world.pool?.formatCount ?? 0 }
    /// The portals at which it has logged in.
    private var logins: UInt8 = 0

    init(of host: SimulatedHost, in world: World) {
        (self.host, self.world, run) = (host, world, host.managerRun)
    }

    func start() {
        guard !isStarted else { return }
        isStarted = true
        begin(.open)
    }

    func read(_ number: UInt64) {
        nextReading = number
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

    func takeEvents() -> [RecordEvent] {
        defer { events = [] }
        return events
    }

    /// Gives up the I/O in flight.
    ///
    /// A write either tears, or lands later.
    func abandon() {
        guard case .write(let write) = job.take(), opened == formatCount,
            world.managerRandom.oneIn(world.settings.storage.lateWriteLandsOneIn)
        else { return }
        let at =
            world.time + world.managerRandom.span(.zero, world.settings.storage.latestLanding).nanoseconds
        host.lateRecordWrites[at, default: []].append(write)
        world.queue.schedule(.recordWriteLands, at: at, host: host.place)
    }

    /// Completes the I/O in flight.
    ///
    /// Returns false when it has to wait.
    func complete() -> Bool {
        guard let job else { return false }
        let manners = world.settings.storage
        var waits = host.path == .stalled && (!manners.givesUp || world.time < deadline)
        // The quarantine of [VIEW-3].
        if case .open = job {
            waits =
                !world.logIn(host, done: &logins) || host.path != .healthy || !host.lateRecordWrites.isEmpty
        }
        guard !waits else {
            schedule(after: .milliseconds(500))
            return false
        }
        let fails =
            host.path != .healthy || opened != nil && opened != formatCount
            || world.managerRandom.oneIn(manners.failsOneIn)
        switch job {
        case .open:
            (opened, nextWrite, nextReading) = (formatCount, nil, nil)
            events.append(
                .opened(
                    OpenedAreas(
                        hostNames: world.hostNames(on: host),
                        own: host.index.row,
                        areas: areas(),
                        payloadLimit: 1 << 20,
                        generation: PoolGeneration(UInt128(1 + formatCount))
                    )
                )
            )
        case .read where fails: events.append(.readingFailed("simulated read error"))
        case .read(let number, let first):
            events.append(
                .reading(AreaReading(number: number, areas: first + areas().dropFirst(first.count)))
            )
        case .write where fails:
            abandon()
            events.append(.writingFailed("simulated write error"))
        case .write(let write):
            world.land(write, of: host)
            events.append(.written)
        }
        self.job = nil
        beginNext()
        return true
    }

    /// The areas of the rows that this host's configuration has.
    private var knownAreas: [AreaContent] {
        Array(world.disk(of: host).areas.prefix(host.changes?.inUse.rowsUsed ?? .max))
    }

    /// The areas as they are now.
    ///
    /// Like `RecordMedium`, the store continues from the sequence that it reads.
    private func areas() -> [AreaContent] {
        let areas = knownAreas
        switch areas[host.index.row] {
        case .blank: break
        case .payload(let found, _): sequence = max(sequence, found)
        case .damaged: sequence = max(sequence, UInt64(world.time))
        }
        return areas
    }

    private func beginNext() {
        guard job == nil else { return }
        if let payload = nextWrite.take() {
            sequence += 1
            begin(.write(Write(sequence: sequence, payload: payload)))
        } else if let number = nextReading.take() {
            let count = host.path == .healthy ? world.managerRandom.below(world.hosts.count + 1) : 0
            begin(.read(number, first: Array(knownAreas.prefix(count))))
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

extension World {
    func land(_ write: SimulatedRecordStore.Write, of host: SimulatedHost) {
        var isNews = true
        if case .payload(let sequence, let old) = disk(of: host).areas[host.index.row] {
            guard write.sequence > sequence else { return }
            isNews = !write.payload.saysTheSame(as: old)
        }
        disk(of: host).areas[host.index.row] = .payload(sequence: write.sequence, write.payload)
        guard isNews else { return }
        checkWritten(write.payload, by: host)
        wakeManagers()
    }

    func landLateRecordWrites(of host: SimulatedHost) {
        for write in host.lateRecordWrites.removeValue(forKey: time) ?? [] { land(write, of: host) }
    }
}
