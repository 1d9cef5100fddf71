package import LinuxPlatform
package import ManagerCore
import PoolModel
package import Statefile
import StatefileLayout
import Synchronization

/// The storage thread of the manager: one reading and one write at a time, each on demand.
///
/// It may hang as long as the storage does; the loop continues without it. The first thing it does is to make
/// sure that no write of a former run or boot can land any more ([VIEW-3]).
package final class RecordStore: RecordPort, Sendable {
    private struct Jobs {
        var reading: (number: UInt64, scope: ReadingScope)?
        var write: RecordPayload?
        var events: [RecordEvent] = []
        /// Where the areas are now, when the pool has moved.
        var place: StatefileAddress?
    }

    private let jobs = Mutex(Jobs())
    private let ownWaker: Waker
    private let loopWaker: Waker

    /// How long the storage thread waits before it tries to open the statefile again.
    private static let pause = TimeSpan.milliseconds(500)

    /// A store that wakes `loopWaker` at each event; nothing is opened before `start`.
    package init(loopWaker: Waker) throws(SystemError) {
        self.loopWaker = loopWaker
        ownWaker = try Waker()
    }

    /// Starts the thread, which lives as long as the process.
    package func start(
        source: StatefileSource,
        hostName: String,
        keys: RecordKeys,
        lockPath: String
    ) throws(SystemError) {
        _ = try PlatformThread.start(name: "hf-record", stackByteCount: 4 << 20) {
            var source = source
            while true {
                if let place = self.jobs.withLock({ $0.place.take() }) { source.address = place }
                // Release the medium before opening the next, because it holds this host's lock.
                if let medium = self.open(source, hostName, keys, lockPath) { self.work(over: medium) }
            }
        }
    }

    /// Reopens the record areas on another statefile, which sends a new `opened` event.
    package func move(to address: String) -> Bool {
        guard let place = try? StatefileAddress(address) else { return false }
        jobs.withLock { $0.place = place }
        ownWaker.wake()
        return true
    }

    /// Works until the areas are to be opened elsewhere.
    private func work(over medium: RecordMedium) {
        while jobs.withLock({ $0.place == nil }) {
            work(medium)
            _ = ownWaker.wait(until: BootClock().now() + .seconds(60))
        }
        jobs.withLock {
            $0.write = nil
            $0.reading = nil
        }
    }

    /// Asks for a reading; its event carries `number`.
    package func read(_ number: UInt64, _ scope: ReadingScope) {
        jobs.withLock { $0.reading = (number, scope) }
        ownWaker.wake()
    }

    /// Asks for a write of this host's area; there is at most one at a time.
    package func write(_ payload: RecordPayload) {
        jobs.withLock { jobs in
            precondition(jobs.write == nil, "one write of the record at a time")
            jobs.write = payload
        }
        ownWaker.wake()
    }

    /// What happened since the last call, in order.
    package func consumeEvents() -> [RecordEvent] {
        jobs.withLock { jobs in
            defer { jobs.events = [] }
            return jobs.events
        }
    }

    private func log(_ event: RecordEvent) {
        jobs.withLock { $0.events.append(event) }
        loopWaker.wake()
    }

    /// Takes over the areas, retrying as long as needed; nil if the statefile moves meanwhile.
    private func open(
        _ source: StatefileSource,
        _ hostName: String,
        _ keys: RecordKeys,
        _ lockPath: String
    ) -> RecordMedium? {
        var reported = ""
        var opening = RecordOpening(source: source, hostName: hostName, keys: keys, lockPath: lockPath)
        while jobs.withLock({ $0.place == nil }) {
            switch opening.attempt() {
            case .opened(let medium, let areas):
                let opened = OpenedAreas(
                    hostNames: medium.hostNames,
                    own: medium.own,
                    areas: areas,
                    budget: medium.budget,
                    generation: medium.session.header.generation
                )
                // Drop the jobs for the previous areas.
                jobs.withLock {
                    $0.write = nil
                    $0.reading = nil
                }
                log(.opened(opened))
                return medium
            case .waiting(let error):
                if error != reported { log(.waiting(error)) }
                reported = error
            }
            BootClock().sleep(until: BootClock().now() + RecordStore.pause)
        }
        return nil
    }

    /// Carries out the waiting jobs, the write first, so that the reading shows what was written.
    private func work(_ medium: RecordMedium) {
        while true {
            let (write, reading) = jobs.withLock { jobs in
                defer {
                    jobs.write = nil
                    jobs.reading = nil
                }
                return (jobs.write, jobs.reading)
            }
            guard write != nil || reading != nil else { return }
            if let write {
                do throws(RecordError) {
                    log(.written(sequence: try medium.write(write), medium.budget))
                } catch {
                    log(.writingFailed(error.description))
                }
            }
            if let reading {
                do throws(RecordError) {
                    log(
                        .reading(
                            AreaReading(number: reading.number, areas: try medium.readAreas(reading.scope))
                        )
                    )
                } catch {
                    log(.readingFailed(error.description))
                }
            }
        }
    }
}
