import Control
import DaemonAPI
import FlightFormat
import LinuxPlatform
import NodeRuntime
import PoolModel
import Synchronization

/// Saves the flight recording when this host fences itself, and when an operator asks.
///
/// One ordinary thread does all disk access, so a hung file system blocks only that thread. A request waits
/// at most `timeout`. A fence does not wait at all, so the reset can interrupt the save. The thread
/// therefore writes the newest segment first, which takes milliseconds. Then it writes the whole recording
/// under the same name.
final class FlightStore: Sendable {
    private struct State {
        var lastTicket: UInt64 = 0
        /// The pending or current request; nil when the thread is idle.
        var wanted: UInt64?
        var answer: (ticket: UInt64, result: Result<FlightSaved, AdminFailure>)?
    }

    /// How long an operator's request waits for the disk.
    private let timeout: TimeSpan
    private let ring: FlightRing
    private let directory: FlightDirectory
    private let own: HostIndex
    private let hostNames: [String]
    private let log: DaemonLog
    private let waker: Waker
    private let answered: Waker
    private let state = Mutex(State())

    /// Creates the store for `ring`; `waker` is woken when a fence begins.
    init(
        ring: FlightRing,
        directory: FlightDirectory,
        own: HostIndex,
        hostNames: [String],
        log: DaemonLog,
        waker: Waker,
        timeout: TimeSpan = .seconds(3)
    ) throws(SystemError) {
        self.timeout = timeout
        self.ring = ring
        self.directory = directory
        self.own = own
        self.hostNames = hostNames
        self.log = log
        self.waker = waker
        answered = try Waker()
    }

    /// Starts the thread; `isFencing` says whether this host is fencing itself.
    ///
    /// The thread also polls for a fence, because a hung engine cannot wake it. It waits for `delay` before
    /// it saves a fence.
    func start(
        pollingEvery interval: TimeSpan = .milliseconds(100),
        delay: @escaping @Sendable () -> TimeSpan,
        isFencing: @escaping @Sendable () -> Bool
    ) throws(SystemError) {
        _ = try PlatformThread.start(name: "hf-flight") {
            var isSaved = false
            while true {
                let fences = isFencing()
                if fences && !isSaved {
                    BootClock().sleep(until: BootClock().now() + delay())
                    self.saveFence()
                }
                isSaved = fences
                self.answerRequest()
                _ = self.waker.wait(until: BootClock().now() + interval)
            }
        }
    }

    // MARK: requests

    /// Asks the thread to save the recording, and waits for the result.
    func save() throws(AdminFailure) -> FlightSaved {
        let ticket = state.withLock { state -> UInt64? in
            guard state.wanted == nil else { return nil }
            state.lastTicket += 1
            state.wanted = state.lastTicket
            return state.lastTicket
        }
        guard let ticket else {
            throw AdminFailure(
                .timedOut,
                "an earlier save is not done yet: \(directory.directory) does not answer, or is slow"
            )
        }
        waker.wake()
        let deadline = BootClock().now() + timeout
        while true {
            let answer = state.withLock { $0.answer }
            if let answer, answer.ticket == ticket { return try answer.result.get() }
            guard BootClock().now() < deadline else { break }
            _ = answered.wait(until: deadline)
        }
        throw AdminFailure(
            .timedOut,
            "the recording was not on the disk within \(timeout); it will be written to"
                + " \(directory.directory) when the disk responds"
        )
    }

    private func answerRequest() {
        guard let ticket = state.withLock({ $0.wanted }) else { return }
        let result: Result<FlightSaved, AdminFailure>
        do throws(AdminFailure) {
            result = .success(try saveAll(.asked))
        } catch {
            result = .failure(error)
        }
        state.withLock { state in
            state.wanted = nil
            state.answer = (ticket, result)
        }
        answered.wake()
    }

    // MARK: saving

    private func saveFence() {
        let wall = WallClock.nanosecondsSince1970
        let name = FlightDirectory.name(.selfFence, wallNanoseconds: wall)
        let head = head(.selfFence, wall)
        do throws(SystemError) {
            // The list is oldest first, so the last segment contains the fence.
            if let newest = ring.contents().last {
                _ = try directory.save(head, copies(of: [newest]), as: name)
            }
            let saved = try directory.save(head, copies(of: ring.contents()), as: name)
            log.write(.flightRecording, .notice, "the flight recording is saved: \(saved.path)")
            directory.prune(.selfFence)
        } catch {
            log.write(.flightRecording, .error, "the flight recording could not be saved: \(error)")
        }
    }

    private func saveAll(_ reason: FlightReason) throws(AdminFailure) -> FlightSaved {
        let wall = WallClock.nanosecondsSince1970
        let head = head(reason, wall)
        let stretches = copies(of: ring.contents())
        do throws(SystemError) {
            let name = FlightDirectory.name(reason, wallNanoseconds: wall)
            let saved = try directory.save(head, stretches, as: name)
            directory.prune(reason)
            let reach = stretches.first.map { (head.savedAt - $0.begunAt).inMilliseconds } ?? 0
            return FlightSaved(path: saved.path, byteCount: saved.byteCount, reachMilliseconds: reach)
        } catch {
            throw AdminFailure(
                .failed,
                "the flight recording could not be saved: \(error); no former recording was touched"
            )
        }
    }

    private func head(_ reason: FlightReason, _ wallNanoseconds: Int64) -> FlightHead {
        FlightHead(
            reason: reason,
            own: own,
            hostNames: hostNames,
            product: HoldfastVersion.text,
            savedAtUnixNanoseconds: wallNanoseconds,
            savedAt: BootClock().now()
        )
    }

    /// Copies the segments, and skips any that were overwritten in the meantime.
    private func copies(of contents: [FlightStretch]) -> [FlightStretch] {
        contents.compactMap { content in
            var stretch = content
            return ring.copy(&stretch) ? stretch : nil
        }
    }
}

/// The flight recorder's ring buffer and the store that saves it.
struct FlightParts: Sendable {
    let ring: FlightRing
    let store: FlightStore
}

/// Wakes two threads with one call.
final class WakerPair: LoopWaker {
    private let first: any LoopWaker
    private let second: any LoopWaker

    init(_ first: any LoopWaker, _ second: any LoopWaker) {
        self.first = first
        self.second = second
    }

    func wake() {
        first.wake()
        second.wake()
    }
}
